using System.Diagnostics;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Kafka;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>
/// Clients write and read while a test kills their servers. At the end the log is compared with all acknowledgements and all records read. A topic
/// is written either by .NET producers or by Kafka clients.
/// </summary>
/// <param name="seed">Seeds all random choices.</param>
/// <param name="servers">How the audit's own client reaches the servers. The addresses must outlive a restart.</param>
internal sealed class KillAudit(int seed, StreamHouseClientOptions servers) : IAsyncDisposable
{
    /// <summary>One topic is durable in the node log, and the other in the object store.</summary>
    public static readonly NewTopic[] LoggedAndStored =
    [
        new("logged") { Partitions = 4, Durability = RecordDurability.Local }, new("stored") { Partitions = 2, Durability = RecordDurability.Object },
    ];

    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly StreamHouseClient _client = new(servers);
    private readonly CancellationTokenSource _stopWriting = new();
    private readonly CancellationTokenSource _stopReading = new();
    private readonly Dictionary<AuditPartition, List<AuditRecord>> _seen = [];
    private readonly List<string> _kafkaTopics = [];
    private readonly List<Task> _producers = [];
    private readonly List<Flood> _floods = [];
    private readonly HashSet<int> _givingUp = [];
    private Task _reading = Task.CompletedTask;

    public AuditLedger Ledger { get; } = new();

    public Random Random { get; } = new(seed);

    /// <summary>Further checks. They get the values of the Kafka clients' topics.</summary>
    public Func<Dictionary<AuditPartition, List<string>>, Task>? CheckFurther { get; set; }

    private IEnumerable<string> DotnetTopics => _seen.Keys.Select(at => at.Topic).Distinct();

    /// <summary>Creates the topics. A consumer follows those of the .NET producers from now on.</summary>
    public async Task CreateTopicsAsync(NewTopic[] ofDotnet, NewTopic[] ofKafka)
    {
        foreach (NewTopic topic in ofKafka.Concat(ofDotnet))
        {
            await _client.Admin.CreateTopicAsync(topic);
        }
        _kafkaTopics.AddRange(ofKafka.Select(topic => topic.Name));
        foreach (AuditPartition at in ofDotnet.SelectMany(t => Enumerable.Range(0, t.Partitions!.Value).Select(p => new AuditPartition(t.Name, p))))
        {
            _seen.Add(at, []);
        }
        _reading = _seen.Count > 0 ? LogReader.FollowAsync(_client, DotnetTopics, _seen, Ledger, _stopReading.Token) : Task.CompletedTask;
    }

    /// <summary>Starts a .NET producer that writes until the end, and never gives up a record.</summary>
    public void StartProducer(int pauseMsMax) => StartProducer(pauseMsMax, deliveryTimeout: null, _stopWriting.Token);

    /// <summary>Starts a .NET producer. With a timeout it may give up records, so the log gets some with an unknown outcome.</summary>
    public void StartProducer(int pauseMsMax, TimeSpan? deliveryTimeout, CancellationToken stop)
    {
        int number = _producers.Count;
        _givingUp.UnionWith(deliveryTimeout is null ? [] : [number]);
        _producers.Add(AuditProducer.RunAsync(number, servers.Addresses[0], _seen.Keys, Ledger, seed, deliveryTimeout, pauseMsMax, stop));
    }

    /// <summary>Starts a Kafka client's producer that writes until the end, and never gives up a record.</summary>
    public async Task StartFloodAsync(ClientProcess client, NewTopic topic) =>
        _floods.Add(await Flood.StartAsync(client, Ledger, _floods.Count, topic.Name, topic.Partitions!.Value, Flood.Never));

    /// <summary>Starts a Kafka client's producer that gives up records after a second. The caller stops it.</summary>
    public Task<Flood> StartBriefFloodAsync(ClientProcess client, NewTopic topic)
    {
        int number = _floods.Count + _givingUp.Count;
        _givingUp.Add(number);
        return Flood.StartAsync(client, Ledger, number, topic.Name, topic.Partitions!.Value, TimeSpan.FromSeconds(1));
    }

    /// <summary>Lets the faults happen, stops the producers, and checks the log.</summary>
    /// <param name="rounds">The number of faults.</param>
    /// <param name="disturb">Gets the round, and causes its fault. The servers are healthy again when its task completes.</param>
    /// <param name="restart">Restarts the servers once more with nothing in flight, before a second check. Null for one check.</param>
    /// <param name="logs">Returns the servers' logs for the message of a failure.</param>
    /// <returns>A summary with figures.</returns>
    public async Task<string> RunAsync(int rounds, Func<int, Task> disturb, Func<Task>? restart, Func<string> logs)
    {
        for (int round = 0; round < rounds; round++)
        {
            await disturb(round);
        }
        await _stopWriting.CancelAsync();
        await Task.WhenAll([.. _producers, .. _floods.Select(flood => flood.StopAsync())]);
        await CheckAsync();
        if (restart is not null)
        {
            await restart();
            await CheckAsync();
        }
        await _stopReading.CancelAsync();
        await _reading;
        Ledger.Faults.ShouldBeEmpty($"seed {seed}, {logs()}");
        Dictionary<string, long> acknowledged = DotnetTopics.Concat(_kafkaTopics).ToDictionary(topic => topic, Ledger.AcknowledgedOf);
        acknowledged.ShouldAllBe(topic => topic.Value > 0);
        return $"seed {seed}: {rounds} rounds under load, acknowledged: {string.Join(", ", acknowledged)}, {Ledger.Unacknowledged} given up, "
            + $"{Stopwatch.GetElapsedTime(_began).TotalSeconds:F0} s, 0 faults";
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_stopWriting.CancelAsync(), _stopReading.CancelAsync());
        await Task.WhenAll(_floods.Select(flood => flood.DisposeAsync().AsTask()));
        await _client.DisposeAsync();
        _stopWriting.Dispose();
        _stopReading.Dispose();
    }

    private bool IsOrdered(int producer) => !_givingUp.Contains(producer);

    private async Task CheckAsync()
    {
        using CancellationTokenSource limit = new(_kafkaTopics.Count > 0 ? TimeSpan.FromMinutes(10) : Eventually.Limit);

        // The topics share objects, so reading them at the same time loads each object once.
        Task<Dictionary<AuditPartition, List<string>>> reading = LogReader.ReadValuesAsync(_client, _kafkaTopics, limit.Token);
        foreach ((AuditPartition at, List<AuditRecord> log) in await LogReader.ReadAllAsync(_client, DotnetTopics, limit.Token))
        {
            Ledger.Check(at, log, IsOrdered);
            CheckFollower(at, log);
        }
        Dictionary<AuditPartition, List<string>> values = await reading;

        // A Kafka client takes a new identity after it has given up records.
        Dictionary<AuditPartition, List<AuditIdentity>> identities =
            await LogReader.ReadIdentitiesAsync(_client, _givingUp.Count > 0 ? _kafkaTopics : [], limit.Token);
        foreach ((AuditPartition at, List<string> log) in values)
        {
            Ledger.Check(at, [.. log.Select(Flood.Identify)], IsOrdered, _givingUp.Count > 0 ? identities[at] : null);
        }
        await (CheckFurther?.Invoke(values) ?? Task.CompletedTask);
    }

    // The follower may lag behind, so its records are a prefix of the log.
    private void CheckFollower(AuditPartition at, List<AuditRecord> log)
    {
        lock (_seen[at])
        {
            foreach ((int offset, (AuditRecord read, AuditRecord stored)) in _seen[at].Zip(log).Index().Where(r => r.Item.First != r.Item.Second))
            {
                Ledger.Fault($"{at}@{offset}: a reader saw {read}, now {stored} is there.");
            }
        }
    }
}
