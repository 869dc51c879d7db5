using System.Text.Json;
using StreamHouse.IntegrationTests.Cli;

namespace StreamHouse.IntegrationTests.Elasticity;

/// <summary>Loads and the balancer through streamctl and HTTP.</summary>
public sealed class LoadCommandTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly SkewedCluster _cluster = new();

    public ValueTask InitializeAsync() => new(_cluster.StartAsync());

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task Skewed_load_is_found_planned_for_and_evened_out()
    {
        int[] busy = _cluster.Busy;
        await UntilAsync(
            "partition list --hot", $"clicks/{busy[0]}: One key has 100 % of its bytes", "No key dominates", "topic split clicks --dry-run");
        await UntilAsync("partition list --topic clicks", "LOAD", "hot, ");
        await UntilAsync("partition list --hot --agent b", "No such partition is hot.");
        await Eventually.TrueAsync(async () => PartitionsOf((await RunAsync("partition list --hot -o json")).Json).SequenceEqual(busy));
        await Eventually.TrueAsync(
            async () => PartitionsOf((await GetAsync("loads?hot=true&topic=clicks")).GetProperty("partitions")).SequenceEqual(busy));
        (await CliRun.RunAsync(_cluster.Grpc, "partition", "list", "--hot", "--topic", "clcks")).ExitCode.ShouldBe(3);

        await UntilAsync("cluster balance --dry-run", "The balancer would do this:", "move-partition", "The balancer is off.");
        (await GetAsync("balance")).GetProperty("made").GetArrayLength().ShouldBe(0);

        await RunAsync("cluster config set balance=load");
        await Eventually.TrueAsync(async () => await _cluster.Client.Admin.ListAssignmentsAsync(SkewedCluster.Topic)
            .Where(a => busy.Contains(a.Partition.Partition) && a.Leader is not null).DistinctBy(a => a.Leader).CountAsync() == 3);
        (await RunAsync("partition list -o json")).Json.EnumerateArray().Select(p => p.GetProperty("balancedTo").GetString()).ShouldContain("b");
        await UntilAsync("cluster balance", "Its last steps:", "move-partition");
        foreach (JsonElement report in new[] { await GetAsync("balance"), (await RunAsync("cluster balance -o json")).Json })
        {
            JsonElement first = report.GetProperty("made").EnumerateArray().Last();
            (report.GetProperty("on").GetBoolean(), first.GetProperty("from").GetString()).ShouldBe((true, "a"));
            first.GetProperty("reason").GetString().ShouldNotBeNullOrEmpty();
        }
    }

    private static IEnumerable<int> PartitionsOf(JsonElement list) =>
        list.EnumerateArray().Select(p => p.GetProperty("partition").GetInt32()).Order();

    // On a busy machine, one report of the short interval can miss a partition.
    private async Task UntilAsync(string line, params string[] phrases)
    {
        string text = "";
        try
        {
            await Eventually.TrueAsync(async () =>
            {
                CliRun run = await RunAsync(line);
                text = run.Output + run.Error;
                return Array.TrueForAll(phrases, phrase => text.Contains(phrase, StringComparison.Ordinal));
            });
        }
        finally
        {
            output.WriteLine($"$ {line}\n{text}");
        }
    }

    private Task<CliRun> RunAsync(string line) => CliRun.CheckAsync(_cluster.Grpc, line);

    private async Task<JsonElement> GetAsync(string path)
    {
        using HttpClient http = new();
        return JsonElement.Parse(await http.GetStringAsync(new Uri(_cluster.Http, $"/v1/cluster/{path}"), TestContext.Current.CancellationToken));
    }
}
