using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Elasticity;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Elasticity.Splitting;

/// <summary>See <see cref="ISplits.AppendLateAsync"/>. Thread-safe.</summary>
internal sealed class LateAppends(
    IPartitions partitions, ITopicCatalog topics, SplitClients clients, BufferPool buffers, int decompressedBytesMax, FailureLatch latch)
{
    private const long PartIdMin = 1L << 62;

    private readonly Lock _lock = new();
    private int _attempt;

    /// <summary>The leaders of the children. Null if this process leads all partitions, or forwards all appends.</summary>
    public ClusterFollower? Cluster { get; init; }

    public IPeerCalls? Peers { get; init; }

    public async Task<AppendResult> AppendAsync(AppendRequest request)
    {
        request.Batch.Owner.Retain();
        try
        {
            AppendResult whole = await partitions.Append(request with { IsLate = true });
            AppendResult result = whole.Error == BrokerErrorCode.KeyMoved ? await PassOnAsync(request, whole.LogStartOffset) : whole;
            if (result.Error.IsRetriable() && ProducerOf(request) is { } producerId)
            {
                await clients.AwaitRetryAsync(request.Partition, producerId, isPassedOn: true);
            }
            return result;
        }
        finally
        {
            request.Batch.Owner.Release();
        }
    }

    private static long? ProducerOf(in AppendRequest request) =>
        request.Batch.Length >= RecordBatchLayout.Records && new RecordBatchView(request.Batch.Span) is { HasProducerId: true } batch
            ? batch.ProducerId : null;

    private static AppendResult Retry(TopicPartition parent) =>
        AppendResult.Refused(BrokerErrorCode.Overloaded, $"Partition {parent.Partition} is being split. Retry.");

    // Each part is the only batch of a producer whose id follows from the late batch. So its partition recognizes a retry, under any leader.
    private static RecordBatchOptions OptionsOfPart(in RecordBatchView late, int parent, int partitions)
    {
        ulong hash = StableHash.Of(FormattableString.Invariant($"{late.ProducerId} {late.ProducerEpoch} {late.BaseSequence} {parent} {partitions}"));
        RecordBatchOptions options = new() { Codec = late.Codec };
        return late.HasProducerId ? options with { ProducerId = PartIdMin + (long)(hash >> 3), ProducerEpoch = 0, BaseSequence = 0 } : options;
    }

    private async Task<AppendResult> PassOnAsync(AppendRequest request, long logStart)
    {
        // This process may know less of the splits than the parent's writer does.
        if (topics.Find(request.Partition.Topic) is not { Splits: { } splits } topic)
        {
            return Retry(request.Partition);
        }
        List<(int Home, byte[] Batch)> parts = Divide(request.Batch.Span, request.Partition.Partition, splits);
        if (parts.TrueForAll(part => part.Home == request.Partition.Partition) || parts.Exists(part => splits.Of(part.Home) is { IsOpen: false }))
        {
            return Retry(request.Partition);
        }

        // The parent's own part comes last, because a child may refuse the batch for ever.
        int parent = request.Partition.Partition;
        List<Task<AppendResult>> appends =
            [.. parts.Where(part => part.Home != parent).Select(part => AppendPartAsync(request, part.Home, part.Batch))];
        AppendResult result = default;
        foreach (Task<AppendResult> append in appends)
        {
            AppendResult next = await append;
            result = result.Error == BrokerErrorCode.None ? next : result;
        }
        if (result.Error == BrokerErrorCode.None && parts[0].Home == parent)
        {
            result = await AppendPartAsync(request, parent, parts[0].Batch);
        }
        return result.Error switch
        {
            BrokerErrorCode.None => result with
            {
                BaseOffset = -1,
                RecordCount = new RecordBatchView(request.Batch.Span).RecordCount,
                LogStartOffset = logStart,
            },
            BrokerErrorCode.KeyMoved or BrokerErrorCode.UnknownPartition => Retry(request.Partition),
            _ => result,
        };
    }

    // The parent has validated the batch.
    private List<(int Home, byte[] Batch)> Divide(ReadOnlySpan<byte> batch, int parent, TopicSplits splits)
    {
        using RecordBatchReader reader = ServerReaders.OfLogs(decompressedBytesMax);
        SortedDictionary<int, RecordBatchBuilder> builders = [];
        RecordReader records = reader.Open(batch);
        while (records.Read())
        {
            int home = splits.HomeOf(records.Current, parent);
            if (!builders.TryGetValue(home, out RecordBatchBuilder? builder))
            {
                builders[home] = builder = new RecordBatchBuilder(initialBytes: 0);
            }
            builder.Add(records.Current);
        }
        RecordBatchView late = new(batch);
        Invariant.Check(builders.Values.Sum(builder => builder.Count) == late.RecordCount, "The parts of a late batch have all its records.", latch);
        RecordBatchOptions options = OptionsOfPart(late, parent, splits.Children[^1].Partitions);
        List<(int Home, byte[] Batch)> parts = [];
        foreach ((int home, RecordBatchBuilder builder) in builders)
        {
            parts.Add((home, builder.Build(options).ToArray()));
            builder.Dispose();
        }
        return parts;
    }

    private async Task<AppendResult> AppendPartAsync(AppendRequest late, int partition, byte[] batch)
    {
        TopicPartition home = new(late.Partition.Topic, partition);
        SharedBuffer buffer = buffers.Rent(batch.Length);
        try
        {
            batch.CopyTo(buffer.Span);
            AppendRequest request = new(home, new BufferSlice(buffer, 0, batch.Length), late.Acks)
            {
                LateProducerId = home == late.Partition ? null : ProducerOf(late),
            };
            if (Peers is null || Cluster?.View.LeaderOf(home) is not { Node: { } leader } lead || partitions.Describe(home).Online)
            {
                return await partitions.Append(request);
            }
            Task<PeerAnswer> answer;
            lock (_lock)
            {
                // A leader refuses an attempt that comes after a later one.
                answer = Peers.AppendAsync(leader, new PeerAppend(request, ++_attempt, Position: 0, Missing: null) { Epoch = lead.Epoch });
            }
            return (await answer).Result;
        }
        finally
        {
            buffer.Release();
        }
    }
}
