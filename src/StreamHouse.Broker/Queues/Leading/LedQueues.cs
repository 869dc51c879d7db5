using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Queues.State;
using StreamHouse.Broker.Reading;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>A loaded partition of a queue, or why it is not loaded.</summary>
internal readonly record struct OpenedQueue(QueuePartition? Queue, BrokerException? Failure);

/// <summary>The partitions of queues that this server has loaded. Each is loaded when it is first needed. Thread-safe.</summary>
internal sealed class LedQueues(QueueServices services, LedPartitions led, EpochHistory epochs, ClusterFollower? cluster, QueueCommitter committer)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<Key, Task<OpenedQueue>> _queues = [];

    /// <summary>Is raised for each partition that was loaded.</summary>
    public event Action<QueuePartition>? Loaded;

    /// <summary>See <see cref="QueuePartition.HasRejected"/>.</summary>
    public event Action<QueuePartition>? HasRejected;

    /// <summary>Returns the counters of a queue.</summary>
    public required Func<string, TopicId, QueueTally> TallyOf { get; init; }

    /// <summary>Returns the writer of a partition that this server surely leads.</summary>
    public PartitionWriter? FindWriter(TopicPartition partition) => led.Find(partition) is { IsOpen: true, ReadRefusal: null } writer ? writer : null;

    /// <summary>
    /// Returns the partitions of a call's settlements, and then those of its take, if they are few, small and up to date. An event loop may then
    /// serve the call itself.
    /// </summary>
    public OpenedQueue[]? FindSmall(QueueCall call, long resets)
    {
        int settlements = call.Settlements.Count;
        if (settlements + call.Partitions.Count > TakeRequest.FewPartitions || services.Stopping.IsCancellationRequested)
        {
            return null;
        }

        var found = new OpenedQueue[settlements + call.Partitions.Count];
        lock (_lock)
        {
            for (int i = 0; i < found.Length; i++)
            {
                TopicPartition partition = i < settlements ? call.Settlements[i].Partition : call.Partitions[i - settlements];
                QueuePartition? queue = _queues.TryGetValue(new(call.Group, partition), out Task<OpenedQueue>? known) ? LoadedOf(known) : null;
                if (queue is not { IsSmall: true } || !queue.IsConfirmed(resets) || FindWriter(partition) != queue.Writer)
                {
                    return null;
                }

                found[i] = new OpenedQueue(queue, null);
            }
        }

        return found;
    }

    public Task<OpenedQueue> OpenAsync(string group, TopicPartition partition)
    {
        if (FindWriter(partition) is not { } writer || services.Stopping.IsCancellationRequested)
        {
            BrokerException refusal = new(BrokerErrorCode.NotLeader, "This server does not lead the partition now. Retry.");
            return Task.FromResult(new OpenedQueue(null, refusal));
        }
        TaskCompletionSource<OpenedQueue> loading;
        lock (_lock)
        {
            if (_queues.TryGetValue(new(group, partition), out Task<OpenedQueue>? known) && !TryRetire(known))
            {
                return known;
            }
            loading = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _queues[new(group, partition)] = loading.Task;
        }
        _ = CompleteAsync(group, writer, loading);
        return loading.Task;
    }

    /// <summary>Forgets the partitions that are closed or have moved, and returns the others.</summary>
    public List<QueuePartition> Sweep()
    {
        lock (_lock)
        {
            foreach ((Key key, Task<OpenedQueue> known) in _queues)
            {
                if (TryRetire(known))
                {
                    _queues.Remove(key);
                }
            }
            return [.. _queues.Values.Select(LoadedOf).OfType<QueuePartition>()];
        }
    }

    /// <summary>Whether a partition is the child of a split, and an ancestor's queue has not passed its split offset.</summary>
    public bool WaitsForAncestors(TopicPartition partition, IEnumerable<QueueRow> rows) =>
        services.Topics.Find(partition.Topic) is not { } topic || partition.Partition >= topic.Partitions
        || (topic.Splits?.Ancestry(partition.Partition) ?? []).Any(
            split => !((rows.FirstOrDefault(row => row.Partition.Partition == split.Parent)?.StartOffset ?? 0) >= split.SplitOffset));

    private static QueuePartition? LoadedOf(Task<OpenedQueue> known) =>
        known is { IsCompletedSuccessfully: true, Result.Queue: { } queue } ? queue : null;

    private static bool TryRetire(Task<OpenedQueue> known)
    {
        if (LoadedOf(known) is not { } queue || queue is { IsClosed: false, Writer.IsOpen: true })
        {
            return false;
        }
        queue.Close();
        return true;
    }

    private async Task CompleteAsync(string group, PartitionWriter writer, TaskCompletionSource<OpenedQueue> loading)
    {
        QueuePartition queue;
        try
        {
            queue = await StorageFaults.TranslateAsync(() => LoadAsync(group, writer));
        }
        catch (Exception e)
        {
            if (e is not BrokerException && !services.Stopping.IsCancellationRequested)
            {
                services.Loops.Report(BackgroundLoop.Queues, e);
            }
            lock (_lock)
            {
                _queues.Remove(new(group, writer.Partition));
            }
            loading.SetResult(new OpenedQueue(null, e as BrokerException ?? QueuePartition.Superseded()));
            return;
        }
        loading.SetResult(new OpenedQueue(queue, null));
        if (services.Stopping.IsCancellationRequested)
        {
            queue.Close();
        }
        Loaded?.Invoke(queue);
    }

    private async Task<QueuePartition> LoadAsync(string group, PartitionWriter writer)
    {
        (TopicPartition partition, long resets, CancellationToken ct) = (writer.Partition, services.Resets, services.Stopping);
        QueueClaim claim = new(services.StoredIdOf(group), partition, writer.Epoch, writer.Holder, services.NewVersion());
        (QueueRow row, IReadOnlyList<StoredPage> pages, long version) = await services.Store.LoadQueueAsync(claim, ct);

        // The former leader may have known newer settings, such as key order.
        if (cluster?.View.Version < version)
        {
            await cluster.ReadAsync();
        }
        long end = await FindEndAsync(writer, row.Epoch, ct);
        bool waits = WaitsForAncestors(partition, [])
            && WaitsForAncestors(partition, await services.Store.ListQueuesAsync(claim.Group, partition.Topic, ct));
        QueueState state = new(row, pages, services.RulesOf(group), services.LoadTime, services.Loops.Latch)
        {
            Tally = TallyOf(group, partition.Topic),
        };
        state.Cut(end);
        if (row.Epoch != writer.Epoch)
        {
            state.FollowLeader();
        }
        state.TryOrder(state.Rules.IsOrdered);
        QueuePartition queue = new(group, writer, row, state, resets, services, committer)
        {
            HasRejected = rejecting => HasRejected?.Invoke(rejecting),
            WaitsForAncestors = waits,
        };
        queue.Tend();
        return queue;
    }

    // A recovery may have shortened the log since the row's epoch. The offsets after that end belong to other records now.
    private async Task<long> FindEndAsync(PartitionWriter writer, long epoch, CancellationToken ct)
    {
        // A mirror that was reset copies the same records again.
        if (epoch == writer.Epoch || (epoch == 0 && writer.Gate.IsCopying))
        {
            return long.MaxValue;
        }
        EpochEnd end = epoch > 0 ? await epochs.FindEndAsync(writer, epoch, ct) : EpochEnd.Unknown;
        return end == EpochEnd.Unknown ? writer.Describe().HighWatermark : end.EndOffset;
    }

    private readonly record struct Key(string Group, TopicPartition Partition);
}
