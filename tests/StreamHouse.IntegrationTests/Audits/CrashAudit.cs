using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Segments;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>
/// Kills the server with SIGKILL at random moments, also during the start, while idempotent producers write. Some producers retry until they succeed,
/// and one in each round gives up early. A consumer follows throughout. At the end the log is compared with all acknowledgements and all records read.
/// </summary>
internal sealed class CrashAudit(int seed, IReadOnlyDictionary<string, string> environment, Func<ServerProcess, Task>? beforeKill = null)
{
    private const int LastingProducers = 4;

    private static readonly (string Name, int Partitions, RecordDurability Durability)[] Topics =
        [("logged", 4, RecordDurability.Local), ("stored", 2, RecordDurability.Object)];

    private readonly AuditLedger _ledger = new();
    private readonly Random _random = new(seed);
    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-audit-").FullName;
    private readonly int _port = FreePorts.Next();

    /// <summary>The bucket that the environment names, if any. The summary counts its objects.</summary>
    public IBucketSettings? Bucket { get; init; }

    /// <summary>If set, a kill comes after so many acknowledgements of each topic. No producer pauses or gives up, so time plays no part.</summary>
    public int? AcknowledgementsPerRound { get; init; }

    private string Address => $"http://127.0.0.1:{_port}";

    private TestSite Site => TestSite.Busy.In(_folder).With($"GrpcPort={_port}", "ShutdownTimeout=5m");

    /// <summary>Runs the audit. Deletes its data if no violation was found.</summary>
    /// <returns>A summary with figures.</returns>
    public async Task<string> RunAsync(int rounds)
    {
        long began = Stopwatch.GetTimestamp();
        AuditPartition[] all = [.. Topics.SelectMany(t => Enumerable.Range(0, t.Partitions).Select(p => new AuditPartition(t.Name, p)))];
        Dictionary<AuditPartition, List<AuditRecord>> seen = all.ToDictionary(p => p, _ => new List<AuditRecord>());
        using CancellationTokenSource stop = new();
        using CancellationTokenSource stopReading = new();
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = [Address], CallTimeout = Eventually.Limit });
        List<Task> producers = [];
        Task reader;

        ServerProcess server = await StartAsync();
        int killsWhileStarting = 0;
        try
        {
            foreach ((string name, int partitions, RecordDurability durability) in Topics)
            {
                await client.Admin.CreateTopicAsync(new NewTopic(name) { Partitions = partitions, Durability = durability });
            }
            reader = LogReader.FollowAsync(client, Topics.Select(t => t.Name), seen, _ledger, stopReading.Token);
            int pauseMsMax = AcknowledgementsPerRound is null ? 8 : 0;
            for (int i = 0; i < LastingProducers; i++)
            {
                producers.Add(AuditProducer.RunAsync(i, Address, all, _ledger, seed, deliveryTimeout: null, pauseMsMax, stop.Token));
            }
            for (int round = 0; round < rounds; round++)
            {
                using CancellationTokenSource endOfRound = new();
                if (AcknowledgementsPerRound is { } count)
                {
                    long[] before = [.. Topics.Select(t => _ledger.AcknowledgedOf(t.Name))];
                    await Eventually.TrueAsync(() => Topics.Index().All(t => _ledger.AcknowledgedOf(t.Item.Name) >= before[t.Index] + count));
                }
                else
                {
                    // On a slow machine, a new process would be killed before its first acknowledgement.
                    long acknowledged = _ledger.Acknowledged;
                    await Eventually.TrueAsync(() => _ledger.Acknowledged > acknowledged);
                    producers.Add(AuditProducer.RunAsync(
                        LastingProducers + round, Address, all, _ledger, seed, TimeSpan.FromMilliseconds(300), pauseMsMax, endOfRound.Token));
                    await RealTime.PassAsync(_random.Next(30, 900));
                }
                await (beforeKill?.Invoke(server) ?? Task.CompletedTask);
                await server.DisposeAsync();
                await endOfRound.CancelAsync();
                // One time in four the server is killed again during recovery.
                while (AcknowledgementsPerRound is null && _random.Next(4) == 0)
                {
                    await using ServerProcess starting = Site.LaunchProcess(environment);
                    await RealTime.PassAsync(_random.Next(50, 700));
                    killsWhileStarting++;
                }
                server = await StartAsync();
            }
            await stop.CancelAsync();
            await Task.WhenAll(producers);
            await CheckAsync(client, seen);
            if (AcknowledgementsPerRound is null)
            {
                // Restart once more, with nothing in flight.
                await server.DisposeAsync();
                server = await StartAsync();
                await CheckAsync(client, seen);
            }
            await stopReading.CancelAsync();
            await reader;
        }
        finally
        {
            await server.DisposeAsync();
        }
        _ledger.Faults.ShouldBeEmpty($"seed {seed}, data in {_folder}, the last server's log:\n{server.Log}");
        (long segments, long bytes) = Bucket is null ? Objects() : await ObjectsAsync(Bucket);
        Directory.Delete(_folder, recursive: true);
        return $"seed {seed}: {rounds} kills under load and {killsWhileStarting} while starting, {_ledger.Acknowledged} records acknowledged, "
            + $"{_ledger.Unacknowledged} given up, {segments} objects of {bytes} bytes, {Stopwatch.GetElapsedTime(began).TotalSeconds:F0} s, 0 faults";
    }

    private async Task CheckAsync(StreamHouseClient client, Dictionary<AuditPartition, List<AuditRecord>> seen)
    {
        using CancellationTokenSource limit = new(Eventually.Limit);
        Dictionary<AuditPartition, List<AuditRecord>> logs = await LogReader.ReadAllAsync(client, Topics.Select(t => t.Name), limit.Token);
        foreach ((AuditPartition at, List<AuditRecord> log) in logs)
        {
            _ledger.Check(at, log, producer => producer < LastingProducers);
            // The follower may lag behind, so its records are a prefix of the log.
            List<AuditRecord> read = seen[at];
            int known;
            lock (read)
            {
                known = Math.Min(read.Count, log.Count);
            }
            for (int offset = 0; offset < known; offset++)
            {
                if (read[offset] != log[offset])
                {
                    _ledger.Fault($"{at}@{offset}: a reader saw {read[offset]}, now {log[offset]} is there.");
                }
            }
        }
    }

    private async Task<ServerProcess> StartAsync()
    {
        ServerProcess server = Site.LaunchProcess(environment);
        try
        {
            await server.WaitUntilReadyAsync();
            return server;
        }
        catch (Exception e)
        {
            await server.DisposeAsync();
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
