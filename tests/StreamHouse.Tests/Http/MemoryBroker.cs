using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Groups;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Insight;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Records;
using StreamHouse.Storage.Files;
using StreamHouse.Tests.Groups;
using ReadConsistency = StreamHouse.Contracts.Partitions.ReadConsistency;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Tests.Http;

/// <summary>
/// A broker that keeps everything in memory. It lets tests check the HTTP API alone, including errors that a healthy engine never returns.
/// Its fetches can return batches in small pieces, as the interface allows.
/// </summary>
internal sealed class MemoryBroker : IBroker, ITopicCatalog, ITopicAdmin, IPartitions, IHistoryMarks, ICluster, IServerInfo
{
    private readonly ConcurrentDictionary<string, TopicDescription> _topics = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<TopicPartition, MemoryLog> _logs = new();

    public MemoryBroker() => Groups = new GroupCoordinator(
        new MemoryGroupStore(), this, new GroupOptions(), TimeProvider.System, new SystemRandomSource(), new BrokerMetrics(),
        NullLogger<GroupCoordinator>.Instance);

    /// <summary>If set, every append fails with this error.</summary>
    public BrokerErrorCode AppendError { get; set; }

    /// <summary>If set, answers the appends instead of the log.</summary>
    public Func<Task<AppendResult>>? OnAppend { get; set; }

    /// <summary>Appends to this partition fail with <see cref="BrokerErrorCode.NoSpace"/>.</summary>
    public int? FullPartition { get; set; }

    /// <summary>Runs as the health check.</summary>
    public Func<CancellationToken, Task<HealthReport>> Health { get; set; } =
        _ => Task.FromResult(new HealthReport(HealthState.Ready, [new HealthCheck("metadata", null, null)]));

    public int HealthChecks { get; private set; }

    /// <summary>Number of fetches now waiting for data.</summary>
    public int WaitingFetches;

    /// <summary>Maximum size of a piece of a fetch, in bytes. Pieces split batches.</summary>
    public int PieceBytesMax { get; set; } = int.MaxValue;

    /// <summary>Requested consistency of each read and offset search, in order.</summary>
    public ConcurrentQueue<ReadConsistency> Asked { get; } = [];

    /// <summary>Drops returned buffers at once, so that its size is that of the rented ones.</summary>
    public BufferPool Buffers { get; } = new(0);

    /// <summary>The engine's own coordinator.</summary>
    public IGroupCoordinator Groups { get; }

    public ITransactionCoordinator Transactions => throw new NotSupportedException();

    public ITopicCatalog Topics => this;

    public ITopicAdmin TopicAdmin => this;

    public IPartitions Partitions => this;

    public ICluster Cluster => this;

    public IServerInfo Server => this;

    public Durability DurabilityDefault => Durability.Local;

    public ServerLimits Limits => new BrokerOptions().Limits;

    public IClusterView? View => null;

    public bool HasOlderServers { get; set; }

    public IZoneTraffic Zones { get; } = new ZoneTraffic("", new BrokerMetrics());

    public IClusterAdmin Admin { get => field ?? throw new NotSupportedException(); init; }

    public ClusterSettings Settings => ClusterSettings.None;

    public Task ChangeGroupSettingsAsync(string group, IReadOnlyDictionary<string, string?> changes, CancellationToken ct) =>
        throw new NotSupportedException();

    public Task ChangeSettingsAsync(IEnumerable<KeyValuePair<string, string?>> changes, CancellationToken ct) => throw new NotSupportedException();

    public Guid Incarnation => Guid.Empty;

    public bool ForwardsAll => false;

    public BrokerStatus Status => new(Guid.Empty, _topics.Count, _logs.Count, 7, 100, 42, "memory");

    public ServerActivity ReadActivity(long afterStep) => throw new NotSupportedException();

    public Task<IClusterView?> ReadAsync(bool isFresh = false) => Task.FromResult(View);

    public bool Withdraw(TopicPartition partition, Task<AppendResult> append) => false;

    public Task<AppendResult> Append(in AppendRequest request)
    {
        if (OnAppend is { } answer)
        {
            return answer();
        }
        if (AppendError != BrokerErrorCode.None)
        {
            return Task.FromResult(AppendResult.Refused(AppendError, "As the test wishes."));
        }
        if (request.Partition.Partition == FullPartition)
        {
            return Task.FromResult(AppendResult.Refused(BrokerErrorCode.NoSpace, "No space left."));
        }
        TopicDescription topic = Find(request.Partition.Topic)!;
        RecordBatchError error = RecordBatchValidator.Validate(request.Batch.Span);
        if (error != RecordBatchError.None)
        {
            return Task.FromResult(AppendResult.Refused(BrokerErrorCode.CorruptBatch, error.ToString()));
        }
        if (request.Batch.Length > topic.Config.MaxMessageBytes)
        {
            return Task.FromResult(AppendResult.Refused(BrokerErrorCode.BatchTooLarge, "The batch is larger than max.message.bytes."));
        }
        int count = new RecordBatchView(request.Batch.Span).RecordCount;
        long offset = _logs[request.Partition].Append(request.Batch.Span);
        AckDurability durability = request.Acks == Acks.Leader ? AckDurability.Eventual : AckDurability.Local;
        return Task.FromResult(new AppendResult(BrokerErrorCode.None, null, offset, count, -1, 0, 0, durability));
    }

    public async ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(request.WaitMax);
        Asked.Enqueue(request.Consistency);
        while (true)
        {
            Task changed = Task.WhenAny(request.Partitions.Select(p => _logs.TryGetValue(p.Partition, out MemoryLog? log) ? log.Changed : Task.CompletedTask));
            FetchResult result = new([.. request.Partitions.Select(Read)]);
            if (request.WaitMax == TimeSpan.Zero || timeout.IsCancellationRequested
                || result.Partitions.Any(p => p.Bytes > 0 || p.Error != BrokerErrorCode.None))
            {
                ct.ThrowIfCancellationRequested();
                return result;
            }
            Interlocked.Increment(ref WaitingFetches);
            try
            {
                await changed.WaitAsync(timeout.Token);
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
            }
            finally
            {
                Interlocked.Decrement(ref WaitingFetches);
            }
        }
    }

    public Task<OffsetResult> FindOffsetAsync(
        TopicPartition partition, OffsetQuery query, long timestampMs, ReadConsistency consistency, OffsetPatience patience, CancellationToken ct)
    {
        Asked.Enqueue(consistency);
        return Task.FromResult(_logs[partition].Find(query, timestampMs));
    }

    public Task<long> NewProducerIdAsync(CancellationToken ct) => Task.FromResult(1L);

    public TopicDescription? Find(string name) => _topics.GetValueOrDefault(name);

    public TopicDescription? Find(TopicId id) => _topics.Values.FirstOrDefault(t => t.Id == id);

    long ITopicCatalog.Version => _topics.Values.Sum(t => (long)HashCode.Combine(t.Id, t.Partitions));

    public TopicDescription? FindDeleted(string name) => null;

    public IReadOnlyList<TopicDescription> List() => [.. _topics.Values.OrderBy(t => t.Name, StringComparer.Ordinal)];

    public TopicDescription CheckNew(string name, int? partitions, Durability? durability, TopicConfig config)
    {
        if (partitions is < 1)
        {
            throw new BrokerException(BrokerErrorCode.InvalidPartitions, $"A topic needs at least one partition, not {partitions}.");
        }
        if (_topics.ContainsKey(name))
        {
            throw new BrokerException(BrokerErrorCode.TopicAlreadyExists, $"There is a topic '{name}' already.");
        }
        return new TopicDescription(default, name, partitions ?? 1, durability ?? Durability.Local, config, default);
    }

    public Task<TopicDescription> CreateAsync(string name, int? partitions, Durability? durability, TopicConfig config, CancellationToken ct)
    {
        TopicDescription topic = CheckNew(name, partitions, durability, config) with
        {
            Id = new TopicId(Guid.NewGuid()), CreatedAt = DateTimeOffset.UnixEpoch,
        };
        _topics[name] = topic;
        AddLogs(topic);
        return Task.FromResult(topic);
    }

    public Task DeleteAsync(TopicId topic, CancellationToken ct)
    {
        TopicDescription deleted = Find(topic)!;
        _topics.TryRemove(deleted.Name, out _);
        for (int p = 0; p < deleted.Partitions; p++)
        {
            _logs.TryRemove(new TopicPartition(topic, p), out MemoryLog? log);
            log?.Wake();
        }
        return Task.CompletedTask;
    }

    public Task<TopicDescription> SetConfigAsync(TopicId topic, TopicConfig config, CancellationToken ct) =>
        Task.FromResult(Replace(Find(topic)! with { Config = config }));

    public Task<TopicDescription> AddPartitionsAsync(TopicId topic, int partitions, CancellationToken ct)
    {
        TopicDescription found = Find(topic)!;
        return partitions > found.Partitions
            ? Task.FromResult(Replace(found with { Partitions = partitions }))
            : throw new BrokerException(BrokerErrorCode.InvalidPartitions, $"The topic has {found.Partitions} partitions; it can only get more.");
    }

    public IReadOnlyList<PartitionStatus> Describe(TopicId topic) =>
    [
        .. Enumerable.Range(0, Find(topic)!.Partitions).Select(p =>
        {
            MemoryLog log = _logs[new TopicPartition(topic, p)];
            return new PartitionStatus(new TopicPartition(topic, p), 0, log.Start, 0, log.End, log.End, 0, true);
        }),
    ];

    public Task WriteMarkerAsync(TopicPartition partition, TransactionMarker marker, CancellationToken ct) => throw new NotSupportedException();

    public Task<IReadOnlyList<ProducerEntry>> ListProducersAsync(TopicPartition partition, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<ProducerEntry>>([]);

    public Task<IReadOnlyList<PartitionStatus>> ReadAsync(TopicId topic, CancellationToken ct, bool needsOffsets = true) => Task.FromResult(Describe(topic));

    public Task<IReadOnlyList<PartitionStatus>> ReadAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<PartitionStatus>>([.. partitions.Select(Describe)]);

    public Task<long> FindTimeAsync(PartitionStatus partition, long timestampMs, CancellationToken ct) => throw new NotSupportedException();

    public LagSamples ReadLagHistory(string group, IReadOnlyList<TopicPartition> partitions, Predicate<TopicId> counts) =>
        new([], [], [.. partitions.Select(_ => Array.Empty<long>())]);

    public PartitionStatus Describe(TopicPartition partition) => Describe(partition.Topic)[partition.Partition];

    public IHistoryMarks Marks => this;

    public ValueTask<bool> HasEarlierLogAsync(TopicId topic, CancellationToken ct) => default;

    public ValueTask<string?> MarkAsync(IReadOnlyList<(TopicPartition Partition, long Epoch)> seen, string? known, CancellationToken ct) => new("1:a-1:1");

    public ValueTask<bool> IsLostAsync(string mark, CancellationToken ct) => new(false);

    public Task<EpochEnd> FindEpochEndAsync(TopicPartition partition, long epoch, CancellationToken ct) =>
        Task.FromResult(new EpochEnd(0, _logs[partition].End));

    public Task<TopicDescription> ChangeConfigAsync(TopicId topic, IReadOnlyList<TopicConfigChange> changes, CancellationToken ct) =>
        SetConfigAsync(topic, Find(topic)!.Config.Apply(changes), ct);

    public void CheckAddedPartitions(TopicId topic, int partitions)
    {
        if (partitions <= Find(topic)!.Partitions)
        {
            throw new BrokerException(BrokerErrorCode.InvalidPartitions, "Only more.");
        }
    }

    public Task<IReadOnlyDictionary<TopicPartition, long>> ReadTieredBytesAsync(CancellationToken ct) =>
        Task.FromResult<IReadOnlyDictionary<TopicPartition, long>>(new Dictionary<TopicPartition, long>());

    public Task<long> DeleteRecordsAsync(TopicPartition partition, long offset, CancellationToken ct) =>
        Task.FromResult(_logs[partition].Trim(offset));

    public Task<IReadOnlyList<SegmentRow>> ListSegmentsAsync(TopicPartition partition, long fromOffset, int limit, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<SegmentRow>>([]);

    public Task<int> ReadObjectAsync(string key, long position, Memory<byte> destination, CancellationToken ct) => Task.FromResult(0);

    public Task<BrokerUsage> MeasureUsageAsync(CancellationToken ct) => Task.FromResult(new BrokerUsage(0, 0, 0, default));

    public Task<CostInfo> MeasureCostAsync(int hours, CancellationToken ct) => Task.FromResult(new CostInfo(default, default, "USD", []));

    public Task<HealthReport> CheckHealthAsync(CancellationToken ct)
    {
        HealthChecks++;
        return Health(ct);
    }

    private PartitionFetch Read(FetchPartition wanted)
    {
        if (!_logs.TryGetValue(wanted.Partition, out MemoryLog? log))
        {
            return new PartitionFetch { Partition = wanted.Partition, Error = BrokerErrorCode.UnknownTopic, Message = "The topic was deleted." };
        }
        return log.Read(wanted, Buffers, PieceBytesMax);
    }

    private TopicDescription Replace(TopicDescription topic)
    {
        _topics[topic.Name] = topic;
        AddLogs(topic);
        return topic;
    }

    private void AddLogs(TopicDescription topic)
    {
        for (int p = 0; p < topic.Partitions; p++)
        {
            _logs.GetOrAdd(new TopicPartition(topic.Id, p), _ => new MemoryLog());
        }
    }
}
