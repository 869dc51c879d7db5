using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Segments;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>
/// Kills the server with SIGKILL at random moments, also during the start, while idempotent producers write. Some producers retry until they succeed,
/// and one in each round gives up early.
/// </summary>
internal sealed class CrashAudit(int seed, IReadOnlyDictionary<string, string> environment, Func<ServerProcess, Task>? beforeKill = null)
{
    private const int LastingProducers = 4;

    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-audit-").FullName;
    private readonly int _port = FreePorts.Next();
    private ServerProcess _server = null!;
    private int _killsWhileStarting;

    /// <summary>The bucket that the environment names, if any. The summary counts its objects.</summary>
    public IBucketSettings? Bucket { get; init; }

    /// <summary>If set, a kill comes after so many acknowledgements of each topic. No producer pauses or gives up, so time plays no part.</summary>
    public int? AcknowledgementsPerRound { get; init; }

    private int PauseMsMax => AcknowledgementsPerRound is null ? 8 : 0;

    private TestSite Site => TestSite.Busy.In(_folder).With($"GrpcPort={_port}", "ShutdownTimeout=5m");

    /// <summary>Runs the audit. Deletes its data if no violation was found.</summary>
    /// <returns>A summary with figures.</returns>
    public async Task<string> RunAsync(int rounds)
    {
        await using KillAudit audit = new(seed, new() { Addresses = [$"http://127.0.0.1:{_port}"], CallTimeout = Eventually.Limit });
        string summary;
        await StartAsync();
        try
        {
            await audit.CreateTopicsAsync(KillAudit.LoggedAndStored, ofKafka: []);
            for (int i = 0; i < LastingProducers; i++)
            {
                audit.StartProducer(PauseMsMax);
            }
            summary = await audit.RunAsync(
                rounds, _ => KillAsync(audit), AcknowledgementsPerRound is null ? RestartAsync : null,
                () => $"data in {_folder}, the last server's log:\n{_server.Log}");
        }
        finally
        {
            await _server.DisposeAsync();
        }
        (long segments, long bytes) = Bucket is null ? Objects() : await ObjectsAsync(Bucket);
        Directory.Delete(_folder, recursive: true);
        return $"{summary}, {_killsWhileStarting} kills while starting, {segments} objects of {bytes} bytes";
    }

    private async Task KillAsync(KillAudit audit)
    {
        using CancellationTokenSource endOfRound = new();
        if (AcknowledgementsPerRound is { } count)
        {
            Dictionary<string, long> before = KillAudit.LoggedAndStored.ToDictionary(t => t.Name, t => audit.Ledger.AcknowledgedOf(t.Name));
            await Eventually.TrueAsync(() => before.All(topic => audit.Ledger.AcknowledgedOf(topic.Key) >= topic.Value + count));
        }
        else
        {
            // On a slow machine, a new process would be killed before its first acknowledgement.
            long acknowledged = audit.Ledger.Acknowledged;
            await Eventually.TrueAsync(() => audit.Ledger.Acknowledged > acknowledged);
            audit.StartProducer(PauseMsMax, TimeSpan.FromMilliseconds(300), endOfRound.Token);
            await RealTime.PassAsync(audit.Random.Next(30, 900));
        }
        await (beforeKill?.Invoke(_server) ?? Task.CompletedTask);
        await _server.DisposeAsync();
        await endOfRound.CancelAsync();
        // One time in four the server is killed again during recovery.
        while (AcknowledgementsPerRound is null && audit.Random.Next(4) == 0)
        {
            await using ServerProcess starting = Site.LaunchProcess(environment);
            await RealTime.PassAsync(audit.Random.Next(50, 700));
            _killsWhileStarting++;
        }
        await StartAsync();
    }

    private async Task RestartAsync()
    {
        await _server.DisposeAsync();
        await StartAsync();
    }

    private async Task StartAsync()
    {
        try
        {
            _server = await Site.StartProcessAsync(environment);
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"Seed {seed}, data in {_folder}: the server did not start again. {e.Message}", e);
        }
    }

    private static async Task<(long Count, long Bytes)> ObjectsAsync(IBucketSettings settings)
    {
        using IBucket bucket = settings.Open(TimeProvider.System, NullLoggerFactory.Instance);
        List<StoredObject> all = [];
        while (await bucket.ListAsync("", all.Count == 0 ? null : all[^1].Key, 1000, TestContext.Current.CancellationToken) is [_, ..] page)
        {
            all.AddRange(page);
        }
        all.RemoveAll(o => !SegmentKeys.TryParseObjectId(o.Key, out _));
        return (all.Count, all.Sum(o => o.Bytes));
    }

    private (long Count, long Bytes) Objects()
    {
        FileInfo[] files = new DirectoryInfo(Path.Combine(_folder, "objects")).GetFiles("*.seg", SearchOption.AllDirectories);
        return (files.Length, files.Sum(f => f.Length));
    }
}
