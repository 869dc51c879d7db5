using StreamHouse.Client;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>Servers and buckets: a bucket belongs to one server, and another server refuses it.</summary>
[Long("It waits for real timeouts.")]
public sealed class BucketTests(S3Server s3) : IClassFixture<S3Server>
{
    [Fact]
    public async Task Second_server_on_a_bucket_is_refused_and_the_first_loses_nothing()
    {
        using TempFolder folder = new();
        await using (ServerProcess first = await TestSite.Busy.In(folder.Path)
            .With("LocalUploads:FlushInterval=200ms")
            .StartProcessAsync(s3.Environment))
        {
            await Traffic.CreateAsync(first, "logged");
            await Traffic.CreateAsync(first, "stored", RecordDurability.Object);
            await Traffic.ProduceAsync(first, "logged", "l", 50);
            await Traffic.ProduceAsync(first, "stored", "s", 10);
            await TieredAsync(first, "logged");
            await Traffic.ProduceAsync(first, "logged", "tail", 5);
            await first.KillAsync();
        }
        Directory.Exists(Path.Combine(folder.Path, "objects")).ShouldBeFalse();

        await using (ServerProcess second = await TestSite.Busy.In(folder.Path).StartProcessAsync(s3.Environment))
        {
            (await Traffic.ReadAsync(second, "logged")).ShouldBe([.. Traffic.Values("l", 50), .. Traffic.Values("tail", 5)]);
            (await Traffic.ReadAsync(second, "stored")).ShouldBe(Traffic.Values("s", 10));
        }

        await using (ServerProcess stranger = TestSite.Busy.LaunchProcess(s3.Environment))
        {
            (await stranger.WaitForExitAsync()).ShouldBe(ExitCode.DataRefused, stranger.Log);
        }
        await using ServerProcess third = await TestSite.Busy.In(folder.Path).StartProcessAsync(s3.Environment);
        (await Traffic.ReadAsync(third, "stored")).ShouldBe(Traffic.Values("s", 10));
    }

    private static async Task TieredAsync(ServerProcess server, string topic)
    {
        await using StreamHouseClient client = new(server.Grpc.ToString());
        await Eventually.ValueAsync(async () => (await client.Admin.GetTopicAsync(topic)).Partitions[0], p => p.TieredEndOffset >= p.HighWatermark);
    }
}
