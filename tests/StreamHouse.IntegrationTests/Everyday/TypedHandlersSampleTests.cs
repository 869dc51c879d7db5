using System.Diagnostics;
using System.Globalization;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Everyday;

public sealed class TypedHandlersSampleTests
{
    private const int Keys = 40, OrdersOfRound = 400;

    private static readonly string Folder = Path.Combine(GuidePages.Root, "samples", "TypedHandlers");

    [Fact]
    [Long("It starts many processes, and a shorter crash audit runs in CI.")]
    public async Task Sample_is_killed_20_times_and_handles_each_record_in_the_order_of_its_key()
    {
        (await File.ReadAllLinesAsync(Path.Combine(Folder, "Program.cs"))).Length.ShouldBeLessThan(40);
        DirectoryInfo framework = new(AppContext.BaseDirectory);

        await RunAsync(Path.Combine(Folder, "bin", framework.Parent!.Name, framework.Name, "TypedHandlers"), kills: 20);
    }

    [Theory]
    [InlineData("trimmed")]
    [InlineData("native")]
    [Long("Publishing takes minutes.")]
    public async Task Sample_is_published_without_a_warning_and_runs(string shape)
    {
        using TempFolder work = new();
        ToolRun published = await Tool.RunAsync(
            "dotnet",
            ["publish", "--use-current-runtime", $"-p:Shape={shape}", "-p:RunAnalyzers=false", "--artifacts-path", $"{work.Path}", "--output",
                $"{work.Path}/out"],
            "", Folder, TimeSpan.FromMinutes(15));

        published.ExitCode.ShouldBe(0, published.Output);
        published.Output.ShouldNotContain("warning");
        await RunAsync($"{work.Path}/out/TypedHandlers", kills: 2);
    }

    private static async Task RunAsync(string program, int kills)
    {
        using CancellationTokenSource patience = new(TimeSpan.FromMinutes(8));
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        await using StreamHouseClient client = new($"{server.Grpc}");
        await using Producer producer = client.CreateProducer();
        await client.Admin.CreateTopicAsync(new NewTopic("orders") { Partitions = 3 });
        await client.Admin.CreateTopicAsync(new NewTopic("invoices"));
        HashSet<int> handled = [];
        int sent = 0, calls = 0;
        for (int round = 0; round <= kills; round++)
        {
            for (int end = sent + OrdersOfRound; sent < end; sent++)
            {
                await producer.EnqueueAsync("orders", $"customer-{sent % Keys}", new { Id = sent, Total = 10 });
            }
            await producer.FlushAsync();
            int killAt = round == kills ? sent : handled.Count + Random.Shared.Next(1, OrdersOfRound);
            calls += await RunUntilKillAsync(new(program, ["--address", $"{server.Grpc}", "--instance", "one"]), handled, killAt, patience.Token);
        }

        handled.Count.ShouldBe(sent);
        (await client.Admin.FetchGroupOffsetsAsync("billing")).Sum(offset => offset.Offset).ShouldBeInRange(kills > 2 ? 1 : 0, sent);
        TestContext.Current.TestOutputHelper?.WriteLine($"{kills} kills, {sent} orders, {calls - sent} repeated, none lost or out of order");
    }

    // After a kill, a key may go back. From there it must continue without a gap.
    private static async Task<int> RunUntilKillAsync(ProcessStartInfo start, HashSet<int> handled, int killAt, CancellationToken ct)
    {
        (start.RedirectStandardOutput, start.WorkingDirectory) = (true, Path.GetDirectoryName(start.FileName));
        start.Environment["Logging__LogLevel__Default"] = "None";
        using Process sample = Process.Start(start)!;
        Dictionary<string, int> last = [];
        int calls = 0;
        try
        {
            for (; (await sample.StandardOutput.ReadLineAsync(ct))?.Split(' ') is ["Billed", var key, _, _, var number]; calls++)
            {
                int id = int.Parse(number, CultureInfo.InvariantCulture);
                (last.TryGetValue(key, out int before) ? id == before + Keys : id < Keys || handled.Contains(id - Keys))
                    .ShouldBeTrue($"{key}: {id} after {before}");
                if (handled.Add(last[key] = id) && handled.Count == killAt)
                {
                    sample.Kill();
                }
            }
            handled.Count.ShouldBeGreaterThanOrEqualTo(killAt, "The sample has ended by itself.");
            return calls;
        }
        finally
        {
            sample.Kill();
            await sample.WaitForExitAsync(CancellationToken.None);
        }
    }
}
