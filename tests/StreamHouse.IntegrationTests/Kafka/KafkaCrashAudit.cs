using System.Diagnostics;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Audits;
using StreamHouse.IntegrationTests.Objects;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>
/// The crash audit over the Kafka protocol. Idempotent producers of an old and a new librdkafka write to two topics: one durable in the node log, the
/// other in the object store. A group of librdkafka consumers reads and commits. Meanwhile requests to the object store fail in many ways, and the
/// server is killed at random moments. At the end the log is compared with the acknowledgements, and the committed offsets with the acknowledged
/// commits.
/// </summary>
/// <param name="s3">The object store.</param>
/// <param name="seed">Seeds the random faults and moments.</param>
internal sealed class KafkaCrashAudit(S3Server s3, int seed)
{
    private const string Group = "audit";
    private const int LastingProducers = 6;
    private const string NewLibrary = "librdkafka-2.16";

    // With short timeouts, even a short outage makes the server refuse batches and leave others unanswered.
    private static readonly string[] Settings =
    [
        "Tail:WaitTimeout=500ms", "S3:AttemptTimeout=5s", "S3:AttemptsMax=2", "LocalUploads:FlushInterval=1s", "ObjectUploads:RetryDelayMax=500ms",
        "NodeLog:BypassBytes=4096",
    ];

    private static readonly (string Name, int Partitions, RecordDurability Durability)[] Topics =
        [("logged", 4, RecordDurability.Local), ("stored", 2, RecordDurability.Object)];

    private readonly Random _random = new(seed);
    private readonly AuditLedger _log = new();
    private readonly GroupLedger _group = new();
    private readonly List<Flood> _producers = [];
    private readonly List<GroupMember> _members = [];

    /// <summary>Runs the audit.</summary>
    /// <returns>A summary with figures.</returns>
    public async Task<string> RunAsync(int rounds)
    {
        long began = Stopwatch.GetTimestamp();
        using FaultyProxy store = new(s3.Endpoint);
        Dictionary<string, string> environment = new(s3.Environment) { ["AWS_ENDPOINT_URL"] = store.Endpoint };
        await using KafkaServer server = await KafkaServer.StartAsync(isRecorded: false, environment, Settings);
        await using (DotnetClient dotnet = new(server.Process.Grpc.ToString()))
        {
            foreach ((string name, int partitions, RecordDurability durability) in Topics)
            {
                await dotnet.CreateTopicAsync(name, partitions, durability);
            }
        }
        try
        {
            for (int i = 0; i < LastingProducers; i++)
            {
                _producers.Add(await StartAsync(server, i, Flood.Never));
            }
            string topics = string.Join(',', Topics.Select(t => t.Name));
            foreach ((string name, string? library) in new[] { ("old", null), ("new", NewLibrary) })
            {
                _members.Add(await GroupMember.JoinAsync(
                    name, ClientProcess.StartConfluent(server.Bootstrap, library), _group, Group, topics, "cooperative-sticky"));
            }
            StoreFault[] faults = Enum.GetValues<StoreFault>();
            for (int round = 0; round < rounds; round++)
            {
                // This producer gives up early, so the log gets records with an unknown outcome.
                await using Flood brief = await StartAsync(server, LastingProducers + round, TimeSpan.FromSeconds(1));
                await DisturbAsync(server, store, faults[round % faults.Length]);
                await brief.StopAsync();
            }
            foreach (Flood producer in _producers)
            {
                await producer.StopAsync();
            }
            await CheckAsync(server);
            // Restart once more, with nothing in flight.
            await server.RestartAsync(kill: true);
            await CheckAsync(server);
        }
        finally
        {
            foreach (IAsyncDisposable client in _producers.Cast<IAsyncDisposable>().Concat(_members))
            {
                await client.DisposeAsync();
            }
        }
        server.Process.HasEnded.ShouldBeFalse(server.Process.Log);
        _log.Faults.ShouldBeEmpty($"seed {seed}, the last server's log:\n{server.Process.Log}");
        (long logged, long stored) = (_log.AcknowledgedOf(Topics[0].Name), _log.AcknowledgedOf(Topics[1].Name));
        logged.ShouldBeGreaterThan(0);
        stored.ShouldBeGreaterThan(0);
        return $"seed {seed}: {rounds} kills under load, {logged} records acknowledged in the node log and {stored} in the object store, {_log.Unacknowledged} given up, "
            + $"{_group.Delivered.Count} delivered to the group, broken requests: {string.Join(", ", store.Broken)}, "
            + $"{Stopwatch.GetElapsedTime(began).TotalSeconds:F0} s, 0 faults";
    }

    // Every third producer writes to the topic in the object store, and every second has the new library.
    private Task<Flood> StartAsync(KafkaServer server, int number, TimeSpan timeout)
    {
        (string topic, int partitions, _) = Topics[number % 3 == 2 ? 1 : 0];
        return Flood.StartAsync(ClientProcess.StartConfluent(server.Bootstrap, number % 2 == 0 ? NewLibrary : null), _log, number, topic, partitions, timeout);
    }

    /// <summary>Breaks a few requests to the object store, or all for a while. Kills the server meanwhile or afterwards.</summary>
    private async Task DisturbAsync(KafkaServer server, FaultyProxy store, StoreFault fault)
    {
        await RealTime.PassAsync(_random.Next(100, 500));
        store.Break(fault, _random.Next(3) == 0 ? _random.Next(1, 10) : int.MaxValue);
        await RealTime.PassAsync(_random.Next(50, 1500));
        if (_random.Next(2) == 0)
        {
            store.Heal();
            await RealTime.PassAsync(_random.Next(500));
        }
        Task restart = server.RestartAsync(kill: true);
        store.Heal();
        await restart;
    }

    private async Task CheckAsync(KafkaServer server)
    {
        await using DotnetClient dotnet = new(server.Process.Grpc.ToString());
        Dictionary<AuditPartition, List<string>> logs = [];
        Dictionary<AuditPartition, List<AuditIdentity>> identities = [];
        foreach ((string topic, _, _) in Topics)
        {
            foreach ((int partition, List<string> log) in await dotnet.ReadAllAsync(topic))
            {
                logs.Add(new AuditPartition(topic, partition), log);
            }
            foreach ((int partition, List<AuditIdentity> writers) in await dotnet.ReadProducersAsync(topic))
            {
                identities.Add(new AuditPartition(topic, partition), writers);
            }
        }
        await DeliveredAsync(logs);
        foreach ((AuditPartition at, List<string> log) in logs)
        {
            _log.Check(at, [.. log.Select(Flood.Identify)], producer => producer < LastingProducers, identities[at]);
        }
        foreach (Delivered delivered in _group.Delivered)
        {
            List<string> log = logs[new AuditPartition(delivered.Topic, delivered.Partition)];
            if (delivered.Offset >= log.Count || log[(int)delivered.Offset] != delivered.Value)
            {
                _log.Fault($"{delivered.Topic}/{delivered.Partition}@{delivered.Offset}: a member of the group saw other bytes than are there.");
            }
        }
        using HttpApiClient http = new(server.Process.Http);
        Dictionary<(string, int), long> acknowledged = _group.Committed.ToDictionary(); // Copied first, because the members still commit.
        var stored = (await http.CommittedAsync(Group)).ToDictionary(c => (c.Topic, c.Partition), c => c.Offset);
        foreach (((string Topic, int Partition) partition, long committed) in acknowledged)
        {
            long offset = stored.GetValueOrDefault(partition, -1);
            int end = logs[new AuditPartition(partition.Topic, partition.Partition)].Count;
            if (offset < committed || offset > end)
            {
                _log.Fault($"{partition}: the commit of {committed} was acknowledged, {offset} is stored, the log ends at {end}.");
            }
        }
    }

    /// <summary>Waits until every record of the log was delivered to the group.</summary>
    private async Task DeliveredAsync(Dictionary<AuditPartition, List<string>> logs)
    {
        int all = logs.Values.Sum(l => l.Count);
        await Eventually.ValueAsync(
            () => Task.FromResult(_group.Delivered.DistinctBy(d => (d.Topic, d.Partition, d.Offset)).Count()),
            seen => seen >= all,
            explain: seen => $"Seed {seed}: {seen} of {all} records. {string.Join("; ", _members.Select(m => $"{m.Name}: {m.Trouble}"))}");
    }
}
