using System.Collections.Concurrent;
using StreamHouse.IntegrationTests.Support;

namespace StreamHouse.IntegrationTests.Fleet.Chaos;

/// <summary>Upgrades a fleet under load, causes one fault after the other, and audits the records.</summary>
/// <param name="fleet">The servers, not yet started.</param>
/// <param name="duration">No fault repeats after this time. With zero, each fault happens once, briefly.</param>
/// <param name="random">Picks the order of the faults, and the servers.</param>
/// <param name="report">Takes the progress and the problems.</param>
internal sealed class ChaosRun(ChaosFleet fleet, TimeSpan duration, Random random, ChaosReport report) : IAsyncDisposable
{
    private const int RecordsPerSecond = 48;
    private const int RowsLimit = 500;

    /// <summary>Merging gets this time after the upgrade for the small objects of the previous version.</summary>
    private static readonly TimeSpan MergeTime = TimeSpan.FromMinutes(5);

    private readonly ConcurrentQueue<ChaosTopic> _topics = new();
    private TimeSpan _mergedFrom = TimeSpan.MaxValue;

    /// <param name="firstVersion">The program that the agents run before the upgrade.</param>
    public async Task RunAsync(string firstVersion)
    {
        UseVersion(firstVersion);
        await fleet.StartAsync();
        await AddAsync("dotnet", new DotnetChaosClient(fleet.Agents));
        await AddAsync("librdkafka", new KafkaChaosClient(fleet.Agents, isIdempotent: false));
        await AddAsync("librdkafka-idempotent", new KafkaChaosClient(fleet.Agents, isIdempotent: true));
        await StepAsync("the clients start", UntilFlowingAsync);
        Task watching;
        using (PeriodicTimer minutes = new(TimeSpan.FromMinutes(1)))
        {
            watching = WatchAsync(minutes);
            await UpgradeAsync();
            await DisturbAsync();
        }
        await watching;
        report.Say("the audit");
        await Task.WhenAll(_topics.Select(topic => report.TryAsync("the audit", topic.AuditAsync)));
        report.Say($"the end: {report.Problems.Count} problems");
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_topics.Select(topic => topic.DisposeAsync().AsTask()));

    private async Task UpgradeAsync()
    {
        UseVersion(ServerProcess.Executable);
        foreach (FleetNode agent in fleet.Agents)
        {
            await StepAsync($"{agent.Name} restarts with this version", agent.StopAsync);
        }
        _mergedFrom = report.Elapsed + MergeTime;
        fleet.HasApiServers = true;
        await StepAsync("the API servers join", fleet.StartAsync);
        await StepAsync("their client starts", async () =>
        {
            await AddAsync("dotnet-api", new DotnetChaosClient(fleet.ApiServers));
            await fleet.CheckClocksAsync();
        });
    }

    private async Task DisturbAsync()
    {
        // The long faults outlast a session.
        TimeSpan hold = TimeSpan.FromSeconds(duration > TimeSpan.Zero ? 15 : 1);
        (string Name, Func<Task> Run)[] faults = new ChaosFaults(fleet, UntilFlowingAsync, hold, random, report).All;
        for (int i = 0; i < faults.Length || report.Elapsed < duration; i++)
        {
            if (i % faults.Length == 0)
            {
                random.Shuffle(faults);
            }
            (string name, Func<Task> run) = faults[i % faults.Length];
            await StepAsync(name, run);
        }
    }

    private async Task StepAsync(string name, Func<Task> step)
    {
        report.Say(name);
        await report.TryAsync(name, step);
        await report.TryAsync($"the recovery after '{name}'", async () =>
        {
            await fleet.StartAsync();
            await fleet.UntilLedByAsync(fleet.Agents);
            await UntilFlowingAsync();
        });
        report.Say($"  longest waits: {string.Join(", ", _topics.Select(topic => topic.TakeLongestWait()))}");
        fleet.KeepLogs();
        if (duration == TimeSpan.Zero)
        {
            // In a broken fleet each further step would wait for minutes, and the suite would run out of time.
            report.Problems.ShouldBeEmpty($"The logs are in {report.Folder}.");
        }

        // In an hour, the fleet is healthy for half a minute between two faults.
        await RealTime.PassAsync(duration / 120);
    }

    private async Task WatchAsync(PeriodicTimer minutes)
    {
        while (await minutes.WaitForNextTickAsync())
        {
            await report.TryAsync("the manifest", () => ChaosFleet.UntilAsync("PostgreSQL responds", CountRowsAsync));
        }
    }

    private async Task<bool> CountRowsAsync()
    {
        long rows = await fleet.Database.CountAsync(
            """
            SELECT coalesce(max(n), 0) FROM (
                SELECT count(*) AS n FROM segments s JOIN topics t ON t.id = s.topic_id AND t.deleted_at IS NULL GROUP BY s.topic_id, s.partition) p
            """);
        report.Say($"-- at most {rows} segments rows a partition; {string.Join("; ", _topics)}");
        if (duration > TimeSpan.Zero && report.Elapsed > _mergedFrom && rows >= RowsLimit)
        {
            report.Problem($"A partition has {rows} segments rows. Merging must keep them below {RowsLimit}.");
        }
        return true;
    }

    private async Task AddAsync(string name, IChaosClient client)
    {
        ChaosTopic topic = new(name, client, fleet, report);
        _topics.Enqueue(topic);
        await topic.WriteAsync(RecordsPerSecond);

        // A Kafka consumer reports an error if it asks an agent that does not know the new topic yet.
        await fleet.UntilLedByAsync(fleet.Agents);

        // The same goes for a coordinator that moves while the consumer starts.
        await fleet.UntilSettledAsync();
        topic.Read();
    }

    private Task UntilFlowingAsync() => Task.WhenAll(_topics.Select(topic => topic.UntilFlowingAsync()));

    private void UseVersion(string executable)
    {
        foreach (FleetNode agent in fleet.Agents)
        {
            agent.Executable = executable;
        }
    }
}
