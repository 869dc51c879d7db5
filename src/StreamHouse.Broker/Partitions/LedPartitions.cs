using System.Collections.Concurrent;
using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Producers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Partitions;

/// <summary>The partitions that this process leads, with their writers. Safe for concurrent use.</summary>
/// <param name="services">The services that all partitions share.</param>
/// <param name="readyForUpload">See <see cref="PartitionWriter.ReadyForUpload"/>.</param>
/// <param name="readyForCommit">See <see cref="PartitionWriter.ReadyForCommit"/>.</param>
/// <param name="finishCut">Called with a new writer whose lease has verdicts. Its appends wait for <see cref="PartitionWriter.EndCut"/>.</param>
internal sealed class LedPartitions(
    PartitionServices services, Action<PartitionWriter, int> readyForUpload, Action<SealedSlice> readyForCommit,
    Action<PartitionWriter, IReadOnlyList<CommitVerdict>> finishCut)
{
    private readonly ConcurrentDictionary<TopicPartition, PartitionWriter> _writers = new();

    // A cluster has few of these among many quorum partitions, and walks them after each change.
    private readonly ConcurrentDictionary<TopicPartition, PartitionWriter> _unreplicated = new();

    // Kept apart from the writers, because batches are also refused before this process leads the partition, and afterwards.
    private readonly ConcurrentDictionary<TopicPartition, RefusedSequences> _refused = new();

    // The groups of local partitions in the node log. A deletion must free them, even if a refused commit has just closed their writers.
    private readonly ConcurrentDictionary<TopicPartition, long> _logGroups = new();

    private readonly ConcurrentQueue<TopicPartition> _closed = [];

    /// <summary>This process ceases to lead a partition. <see cref="Find"/> still returns it.</summary>
    public event Action<PartitionWriter>? Leaving;

    /// <summary>A writer has opened or has new settings, and <see cref="PartitionWriter.IsPlain"/> is false. Handlers must be short.</summary>
    public event Action? NeedsKeeper;

    /// <summary>A writer of a split topic has opened, or the topic has changed. Handlers must be short.</summary>
    public event Action? SplitsChanged;

    /// <summary>All writers, those of hidden topics too.</summary>
    public IEnumerable<PartitionWriter> All => _writers.Select(static w => w.Value);

    /// <summary>The writers that <see cref="Open(TopicDescription, Lease)"/> has opened.</summary>
    public IEnumerable<PartitionWriter> Unreplicated => _unreplicated.Select(static w => w.Value);

    /// <summary>The writers that clients use.</summary>
    public IEnumerable<PartitionWriter> Visible => All.Where(static w => !w.IsHidden);

    /// <summary>The number of partitions for which it can remember refusals.</summary>
    public int RefusingCount => _refused.Count;

    /// <summary>Id of the node log that stores their tails.</summary>
    public Guid NodeLogId => services.NodeLog.Id;

    /// <summary>The writer of a partition. Null if this process does not lead it.</summary>
    public PartitionWriter? Find(TopicPartition partition) => _writers.GetValueOrDefault(partition);

    /// <summary>Returns the partitions of <see cref="Unreplicated"/> that have closed since the last call. Their keeper may have to open them again.</summary>
    public IEnumerable<TopicPartition> TakeClosed()
    {
        while (_closed.TryDequeue(out TopicPartition partition))
        {
            yield return partition;
        }
    }

    /// <summary>The state of a partition.</summary>
    public PartitionStatus Describe(TopicPartition partition) => Find(partition)?.Describe() ?? PartitionStatus.Offline(partition);

    /// <summary>Opens those partitions of a topic that are not open yet. For a process that leads all of them.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="leases">Its leases.</param>
    /// <param name="recovered">Batches recovered from the node log, by group.</param>
    /// <exception cref="BrokerException">The lease of a partition is missing.</exception>
    public void OpenAll(TopicDescription topic, IEnumerable<Lease> leases, IReadOnlyDictionary<long, IReadOnlyList<RecoveredBatch>>? recovered = null)
    {
        foreach (Lease lease in leases.Where(l => l.Partition.Partition < topic.Partitions && Find(l.Partition) is null))
        {
            Announce(_writers[lease.Partition] = Create(topic, lease, DropCommitted(lease, recovered?.GetValueOrDefault(lease.GroupId) ?? [])));
        }
        foreach (TopicPartition partition in PartitionsOf(topic).Where(p => Find(p) is null))
        {
            throw new BrokerException(
                BrokerErrorCode.NotLeader,
                $"Another process holds the lease of {topic.Name}/{partition.Partition}. Check whether another server uses the same metadata.");
        }
    }

    /// <summary>Opens a partition whose lease this process has just taken. A former writer passes on the appends that it holds.</summary>
    public void Open(TopicDescription topic, Lease lease) => Replace(topic, lease, [], durability: null);

    /// <summary>Opens a quorum partition with a copy of its committed tail.</summary>
    public PartitionWriter Open(
        TopicDescription topic, Lease lease, IEnumerable<(long Epoch, ReadOnlyMemory<byte> Batch)> tail, DurabilityRules durability)
    {
        List<RecoveredBatch> recovered = [];
        foreach ((long epoch, ReadOnlyMemory<byte> batch) in tail)
        {
            RecordBatchView view = new(batch.Span);
            recovered.Add(new RecoveredBatch(epoch, view.BaseOffset, view.OffsetCount, services.Slabs.Copy(batch.Span)));
        }
        return Replace(topic, lease, recovered, durability);
    }

    private PartitionWriter Replace(TopicDescription topic, Lease lease, List<RecoveredBatch> recovered, DurabilityRules? durability)
    {
        PartitionWriter next = Create(topic, lease, recovered, durability);
        if (Find(lease.Partition) is { } before)
        {
            before.PassHeldTo(next);
            before.Close(BrokerErrorCode.Fenced, "The partition's lease has a new epoch. Retry.");
        }
        if (!next.Durability.IsReplicated)
        {
            _unreplicated[lease.Partition] = next;
        }
        Announce(_writers[lease.Partition] = next);
        return next;
    }

    private void Announce(PartitionWriter writer)
    {
        if (!writer.IsPlain)
        {
            NeedsKeeper?.Invoke();
        }
        if (writer.Splits.IsSplit)
        {
            SplitsChanged?.Invoke();
        }
    }

    /// <summary>Applies the settings of a topic.</summary>
    public void Configure(TopicDescription topic)
    {
        foreach (TopicPartition partition in PartitionsOf(topic))
        {
            if (Find(partition) is { } writer)
            {
                writer.Config = topic.Config;
                writer.Splits.Follow(topic.Splits);
                Announce(writer);
            }
        }
    }

    /// <summary>Tells the partitions of a topic that its deletion has begun, or has failed.</summary>
    public void SetBeingDeleted(TopicDescription topic, bool isBeingDeleted)
    {
        foreach (TopicPartition partition in PartitionsOf(topic))
        {
            Find(partition)?.IsBeingDeleted = isBeingDeleted;
        }
    }

    /// <summary>Closes the partitions of a deleted topic.</summary>
    public void CloseDeleted(TopicDescription topic)
    {
        SetBeingDeleted(topic, true);
        foreach (TopicPartition partition in PartitionsOf(topic))
        {
            Find(partition)?.Close(BrokerErrorCode.UnknownTopic, $"Topic '{topic.Name}' was deleted.");
            if (_logGroups.TryGetValue(partition, out long group))
            {
                // In this order, FilterAbsentFromLog always finds a group with waiting batches.
                services.NodeLog.MarkTiered(group, long.MaxValue);
                _logGroups.TryRemove(partition, out _);
            }
            _refused.TryRemove(partition, out _);
        }
        services.Memory.WakeWaiters();
    }

    /// <summary>Returns those groups of deleted topics that have no batch in the node log, and will get none.</summary>
    public List<long> FilterAbsentFromLog(IEnumerable<long> deleted)
    {
        HashSet<long> open = [.. _logGroups.Values];
        return [.. deleted.Where(group => !open.Contains(group) && !services.NodeLog.MayHold(group))];
    }

    /// <summary>Refuses a batch for a partition that this process does not lead, and remembers it for the batches that follow.</summary>
    public Task<AppendResult> Refuse(in AppendRequest request, in AppendResult refusal)
    {
        RefusedOf(request.Partition).Add(request.Batch.Span, refusal);
        return Task.FromResult(refusal);
    }

    /// <summary>Forgets old refusals for unknown topics. A batch can arrive after <see cref="CloseDeleted"/>.</summary>
    public void ForgetRefusals(ITopicCatalog topics)
    {
        foreach ((TopicPartition partition, RefusedSequences refused) in _refused)
        {
            if (refused.IsOutdated && Find(partition) is null && topics.Find(partition.Topic) is null)
            {
                _refused.TryRemove(partition, out _);
            }
        }
    }

    /// <summary>Notes that another process has refused an earlier batch of a producer.</summary>
    public void NoteRefused(in AppendRequest next, in RefusedBatch earlier)
    {
        if (ProducerStamp.TryRead(new RecordBatchView(next.Batch.Span), out ProducerStamp stamp))
        {
            RefusedOf(next.Partition).Add(stamp with { FirstSequence = earlier.Sequence, LastSequence = earlier.Sequence }, earlier.Refusal);
        }
    }

    // All writers share one delegate.
    private Action<PartitionWriter, bool> OnClosed => field ??= (writer, endsReads) =>
    {
        if (_unreplicated.ContainsKey(writer.Partition))
        {
            _closed.Enqueue(writer.Partition);
        }
        if (endsReads)
        {
            Leaving?.Invoke(writer);
            _writers.TryRemove(new KeyValuePair<TopicPartition, PartitionWriter>(writer.Partition, writer));
            _unreplicated.TryRemove(new KeyValuePair<TopicPartition, PartitionWriter>(writer.Partition, writer));
        }
    };

    private static IEnumerable<TopicPartition> PartitionsOf(TopicDescription topic) =>
        Enumerable.Range(0, topic.Partitions).Select(p => new TopicPartition(topic.Id, p));

    private RefusedSequences RefusedOf(TopicPartition partition) => _refused.GetOrAdd(
        partition, static (_, s) => new RefusedSequences(s.Memory.Options.ProducersPerPartitionMax, s.Clock), services);

    // The recovery reads the metadata before the leases are taken. The last commit of a killed process can take effect in between.
    private IReadOnlyList<RecoveredBatch> DropCommitted(Lease lease, IReadOnlyList<RecoveredBatch> recovered)
    {
        int committed = 0;
        while (committed < recovered.Count && recovered[committed].BaseOffset + recovered[committed].Count <= lease.EndOffset)
        {
            recovered[committed++].Batch.Owner.Release();
        }
        if (committed == 0)
        {
            return recovered;
        }
        services.NodeLog.MarkTiered(lease.GroupId, lease.EndOffset);
        return [.. recovered.Skip(committed)];
    }

    private PartitionWriter Create(TopicDescription topic, Lease lease, IReadOnlyList<RecoveredBatch> recovered, DurabilityRules? durability = null)
    {
        PartitionWriter partition = new(topic, lease, recovered, RefusedOf(lease.Partition), services, durability)
        {
            ReadyForUpload = readyForUpload,
            ReadyForCommit = readyForCommit,
            Closed = OnClosed,
        };
        if (partition.Durability.UsesNodeLog)
        {
            _logGroups[lease.Partition] = partition.Group;
        }
        if (recovered.Count > 0)
        {
            readyForUpload(partition, (int)Math.Min(int.MaxValue, partition.Describe().TailBytes));
        }
        if (lease.Verdicts is { } verdicts)
        {
            partition.BeginCut();
            finishCut(partition, verdicts);
        }
        return partition;
    }
}
