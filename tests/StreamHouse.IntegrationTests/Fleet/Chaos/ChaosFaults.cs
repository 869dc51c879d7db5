using System.Diagnostics;
using System.Globalization;
using StreamHouse.IntegrationTests.Audits;
using StreamHouse.Services.Starting;

namespace StreamHouse.IntegrationTests.Fleet.Chaos;

/// <summary>The faults of <see cref="ChaosTests"/>. After each of them, the test starts the processes that the fault has ended.</summary>
/// <param name="fleet">The servers.</param>
/// <param name="untilFlowing">Waits until all clients write and read new records.</param>
/// <param name="hold">How long a fault lasts after it has taken effect.</param>
/// <param name="random">Picks the servers.</param>
/// <param name="report">Takes the observations.</param>
internal sealed class ChaosFaults(ChaosFleet fleet, Func<Task> untilFlowing, TimeSpan hold, Random random, ChaosReport report)
{
    /// <summary>The capacity of an agent in the overload. A limit of bandwidth is the same on every machine, unlike the processor's.</summary>
    private const int UplinkBytesPerSecond = 1 << 20;

    // A record's framing, key and header take about 16 bytes.
    private static readonly double RecordBytes = 16 + Enumerable.Range(0, 1024).Average(i => new AuditRecord(0, i).Value().Length);

    private int _loads;

    public (string Name, Func<Task> Run)[] All =>
    [
        ("an agent is killed", () => KillAsync(Pick(fleet.Agents))),
        ("an API server is killed", () => KillAsync(Pick(fleet.ApiServers))),
        ("PostgreSQL restarts", KillDatabaseAsync),
        ("PostgreSQL fails over to its synchronous standby", FailOverAsync),
        ("an agent has no disk", RemoveDiskAsync),
        ("an agent has no memory", RemoveMemoryAsync),
        ("an agent has no descriptors", RemoveDescriptorsAsync),
        ("one of three agents is killed at 80 % load", OverloadAsync),
    ];

    private async Task KillAsync(FleetNode node)
    {
        await node.KillAsync();
        await untilFlowing();
        await RealTime.PassAsync(hold);
    }

    private async Task KillDatabaseAsync()
    {
        await fleet.Database.KillPrimaryAsync();
        await RealTime.PassAsync(hold);
    }

    private async Task FailOverAsync()
    {
        await fleet.Database.KillPrimaryAsync();
        await fleet.Database.PromoteAsync();
    }

    // Each write to the log fails too. Only the folder for the file with its addresses is writable.
    private async Task RemoveDiskAsync()
    {
        FleetNode node = Pick(fleet.Agents);
        await node.StopAsync();
        await fleet.UntilLedByAsync(fleet.Agents.Except([node]));
        string prelude = node.Prelude;
        node.Prelude = $"mount --bind \"$2\" \"$2\" && mount -o remount,bind,ro / && {prelude} && exec >/dev/full 2>&1";
        node.Launch();
        node.Prelude = prelude;
        await fleet.UntilLedByAsync(fleet.Agents);
        await untilFlowing();
        await RealTime.PassAsync(hold);
        await node.StopAsync();
    }

    // Large requests use up the memory that the process has already. They are invalid, so they write nothing.
    private Task RemoveMemoryAsync() => StarveAsync("--data=4096", async node =>
    {
        using HttpClient http = new() { Timeout = TimeSpan.FromSeconds(5) };
        using StringContent content = new(new string('x', 15 << 20), null, "application/json");
        Task request = http.PostAsync(new Uri(node.Http, $"/v1/topics/{ChaosTopic.Prefix}dotnet/records"), content);
        await request.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    });

    // Open connections need no new descriptors, so PostgreSQL closes them.
    private Task RemoveDescriptorsAsync() => StarveAsync("--nofile=3", node =>
        fleet.Database.CountAsync($"SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE application_name = '{node.Name}'"));

    // Lowers a limit of a running agent, which must then end. The runtime may abort it first, so the exit code varies.
    private async Task StarveAsync(string limit, Func<FleetNode, Task> demand)
    {
        FleetNode node = Pick(fleet.Agents);
        (await Tool.RunAsync("prlimit", [$"--pid={node.Process.Id}", "--core=0", limit], "")).ExitCode.ShouldBe(0);
        try
        {
            await ChaosFleet.UntilAsync($"{node.Name} ends", async () =>
            {
                await demand(node);
                return node.Process.HasEnded;
            });
            int code = await node.Process.WaitForExitAsync();
            report.Say($"  it has ended with code {code}");
            code.ShouldNotBe(ExitCode.Success, "A supervisor would not start it again.");
        }
        finally
        {
            await KillAsync(node);
        }
    }

    // The other two get 120 % of what they can store. Then the load ends, and they work off the backlog.
    private async Task OverloadAsync()
    {
        FleetNode node = Pick(fleet.Agents);
        await using ChaosTopic load = new($"load-{++_loads}", new DotnetChaosClient(fleet.Agents), fleet, report);
        double fullest = 0;
        fleet.LimitUplinks(UplinkBytesPerSecond);
        try
        {
            await load.WriteAsync((int)(0.8 * fleet.Agents.Count * UplinkBytesPerSecond / RecordBytes));
            await untilFlowing();
            await node.KillAsync();
            for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < hold * 4; await RealTime.PassAsync(hold / 2))
            {
                fullest = Math.Max(fullest, (await Task.WhenAll(fleet.Agents.Except([node]).Select(TailShareAsync))).Max());
            }
            await load.StopWritingAsync();
            await untilFlowing();
        }
        finally
        {
            fleet.LimitUplinks(0);
        }
        await node.StartAsync();
        await load.AuditAsync();
        report.Say($"  the fullest tail had {fullest:P0} of its limit; longest wait: {load.TakeLongestWait()}");
        await load.DeleteAsync();
        fullest.ShouldBeLessThan(1.1, "An agent has taken more than its limit and one batch.");
    }

    private static async Task<double> TailShareAsync(FleetNode node)
    {
        using HttpClient http = new();
        string[] lines = (await http.GetStringAsync(new Uri(node.Http, "/metrics"))).Split('\n');
        return Read("streamhouse_tail_size_bytes") / Read("streamhouse_tail_limit_bytes");

        double Read(string metric) =>
            double.Parse(lines.First(l => l.StartsWith(metric, StringComparison.Ordinal)).Split(' ')[^1], CultureInfo.InvariantCulture);
    }

    private FleetNode Pick(IReadOnlyList<FleetNode> nodes)
    {
        FleetNode node = nodes[random.Next(nodes.Count)];
        report.Say($"  it is {node.Name}");
        return node;
    }
}
