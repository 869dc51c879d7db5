using System.Net;
using System.Text;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>The data folder is on its own small file system, which fills up while the server runs.</summary>
public sealed class FullDiskTests
{
    private static readonly TestSite Site =
        TestSite.Busy.With("NodeLog:FileBytes=1060864", "LocalUploads:FlushBytes=1048576", "Tail:WaitTimeout=500ms");

    [Fact]
    public async Task Full_disk_refuses_producers_retriably_serves_readers_and_recovers_with_space()
    {
        await OnSmallDiskAsync(async folder =>
        {
            await using ServerProcess server = await Site.In(folder).With("NodeLog:SpaceRetryDelay=100ms").StartProcessAsync();
            await Traffic.CreateAsync(server, "a");
            await Traffic.CreateAsync(server, "o", RecordDurability.Object);
            await Traffic.ProduceAsync(server, "a", "early", 5);
            await Traffic.ProduceAsync(server, "o", "early", 5);
            string ballast = Path.Combine(folder, "ballast");
            SmallDisk.Fill(ballast);

            (int acknowledged, StreamHouseException error) = await FillAsync(server, "a");
            (_, StreamHouseException objectError) = await FillAsync(server, "o");

            Cause(error).Code.ShouldBe(StreamHouseErrorCode.NoSpace, error.ToString());
            error.IsRetriable.ShouldBeTrue(error.ToString());
            Cause(objectError).Code.ShouldBeOneOf([StreamHouseErrorCode.NoSpace, StreamHouseErrorCode.TimedOut], objectError.ToString());
            objectError.Message.ShouldContain("space", Case.Insensitive);
            (HttpStatusCode status, string reason) = await ReadyAsync(server);
            status.ShouldBe(HttpStatusCode.ServiceUnavailable, reason + server.Log);
            reason.ShouldContain("space", Case.Insensitive);
            List<string> read = await Traffic.ReadAsync(server, "a");
            read.Take(5).ShouldBe(Traffic.Values("early", 5));
            read.Count.ShouldBeGreaterThanOrEqualTo(5 + acknowledged);

            File.Delete(ballast);
            await Traffic.ProduceAsync(server, "a", "late", 5);
            await Traffic.ProduceAsync(server, "o", "late", 5);

            read = await Traffic.ReadAsync(server, "a");
            read.TakeLast(5).ShouldBe(Traffic.Values("late", 5));
            read.Count(v => v.StartsWith("fill", StringComparison.Ordinal)).ShouldBeGreaterThanOrEqualTo(acknowledged);
            List<string> objects = await Traffic.ReadAsync(server, "o");
            objects.Take(5).ShouldBe(Traffic.Values("early", 5));
            objects.TakeLast(5).ShouldBe(Traffic.Values("late", 5));
            await BecomesReadyAsync(server);
            await server.KillAsync();
            await using ServerProcess again = await Site.In(folder).StartProcessAsync();
            (await Traffic.ReadAsync(again, "a")).ShouldBe(read);
            (await Traffic.ReadAsync(again, "o")).ShouldBe(objects);
        });
    }

    [Fact]
    [Long("It restarts a process and waits for its clients. CI tests this feature with fewer starts.")]
    public async Task Topics_can_be_deleted_and_the_server_restarted_on_a_full_disk()
    {
        await OnSmallDiskAsync(async folder =>
        {
            await using (ServerProcess server = await Site.In(folder).StartProcessAsync())
            {
                for (int i = 0; i < 5; i++)
                {
                    await Traffic.CreateAsync(server, $"t{i}");
                }
                await Traffic.ProduceAsync(server, "t0", "kept", 5);
                SmallDisk.Fill(Path.Combine(folder, "ballast"));

                await DeleteTopicsAsync(server, "t1", "t2");
                await server.KillAsync();
            }
            SmallDisk.Fill(Path.Combine(folder, "more-ballast"));

            await using ServerProcess again = await Site.In(folder).StartProcessAsync();
            await DeleteTopicsAsync(again, "t3", "t4");

            (await Traffic.ReadAsync(again, "t0")).ShouldBe(Traffic.Values("kept", 5));
        });
    }

    [Fact]
    public async Task Checkpoints_stay_out_of_the_reserve_and_resume_with_space()
    {
        await OnSmallDiskAsync(async folder =>
        {
            await using ServerProcess server = await Site.In(folder).StartProcessAsync();
            await using StreamHouseClient client = new(server.Grpc.ToString());
            await Traffic.CreateAsync(server, "a");
            await client.Recovery.CreateCheckpointAsync();
            string ballast = Path.Combine(folder, "ballast");
            SmallDisk.Fill(ballast);

            // The deletion frees a mebibyte of the reserve, which would be enough for a checkpoint.
            await client.Admin.DeleteTopicAsync("a");
            (await Should.ThrowAsync<StreamHouseException>(client.Recovery.CreateCheckpointAsync())).Message.ShouldMatch("space|is full");

            // The server measures the room every two seconds. If it has seen the full disk, it refuses until it has measured again.
            File.Delete(ballast);
            await Eventually.TrueAsync(async () =>
            {
                try
                {
                    await client.Recovery.CreateCheckpointAsync();
                    return true;
                }
                catch (StreamHouseException e) when (e.Message.Contains("is full", StringComparison.Ordinal))
                {
                    return false;
                }
            });
            new FileInfo(Path.Combine(folder, "metadata.db-reserve")).Length.ShouldBe(8 << 20);
        });
    }

    [Fact]
    public async Task Start_on_a_full_disk_waits_for_space()
    {
        await OnSmallDiskAsync(async folder =>
        {
            string ballast = Path.Combine(folder, "ballast");
            SmallDisk.Fill(ballast);
            await using ServerProcess hopeless = Site.In(folder).With("StartTimeout=2s").LaunchProcess();
            (await hopeless.WaitForExitAsync()).ShouldBe(ExitCode.DataFolderUnusable, hopeless.Log);
            hopeless.Log.ShouldContain("space", Case.Insensitive);

            await using ServerProcess server = Site.In(folder).LaunchProcess();
            await server.WaitForLogAsync("Cannot start yet");
            File.Delete(ballast);

            await server.WaitUntilReadyAsync();
            await Traffic.CreateAsync(server, "a");
            await Traffic.ProduceAsync(server, "a", "late", 5);
        });
    }

    /// <summary>Runs a test on a new file system of 24 MiB.</summary>
    private static async Task OnSmallDiskAsync(Func<string, Task> test)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "Mounting a small file system needs root.");
        string folder = Directory.CreateTempSubdirectory("streamhouse-test-").FullName;
        ToolRun mount = await Tool.RunAsync("mount", ["-t", "tmpfs", "-o", "size=24m", "tmpfs", folder], "");
        Assert.SkipUnless(mount.ExitCode == 0, "Mounting is not permitted here.");
        try
        {
            await test(folder);
        }
        finally
        {
            await Tool.RunAsync("umount", [folder], "");
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task DeleteTopicsAsync(ServerProcess server, params string[] topics)
    {
        await using StreamHouseClient client = new(server.Grpc.ToString());
        foreach (string topic in topics)
        {
            await client.Admin.DeleteTopicAsync(topic);
        }
    }

    /// <summary>Writes until a record fails.</summary>
    private static async Task<(int Acknowledged, StreamHouseException Error)> FillAsync(ServerProcess server, string topic)
    {
        await using StreamHouseClient client = new(server.Grpc.ToString());
        await using Producer producer = client.CreateProducer(new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(5) });
        string padding = new('.', 50_000);
        for (int i = 0; i < 5000; i++)
        {
            try
            {
                await producer.SendAsync(topic, default, Encoding.UTF8.GetBytes($"fill-{i}{padding}"));
            }
            catch (StreamHouseException e)
            {
                return (i, e);
            }
        }
        throw new InvalidOperationException("250 MB went into a file system of 24 MiB.");
    }

    /// <summary>The server's error inside the client's error.</summary>
    private static StreamHouseException Cause(StreamHouseException error) => error.InnerException as StreamHouseException ?? error;

    private static async Task<(HttpStatusCode Status, string Reason)> ReadyAsync(ServerProcess server)
    {
        using HttpClient http = new();
        using HttpResponseMessage response = await http.GetAsync(new Uri(server.Http, "/health/ready"));
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private static async Task BecomesReadyAsync(ServerProcess server) =>
        await Eventually.ValueAsync(() => ReadyAsync(server), ready => ready.Status == HttpStatusCode.OK);
}
