using StreamHouse.Broker.Async;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Segments;
using StreamHouse.Broker.Topics;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Remote;

/// <summary>
/// Stores the batches of an API server's lanes in shared objects, one slice for each lane. It never retries: if a PUT fails, the lanes forward their
/// batches, and the leaders store them. See docs/internals/decisions/0013. Thread-safe.
/// </summary>
internal sealed class SharedUploader
{
    // Limits the memory of the copies, and keeps an object below the size that leaders accept.
    private const int ObjectBytesMax = 64 << 20;

    /// <summary>A PUT has failed after this time without progress.</summary>
    private static readonly TimeSpan PutTimeout = TimeSpan.FromSeconds(2);

    /// <summary>After a failed PUT, all batches are forwarded for this time.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    // Marked as partial, so that no reader mistakes it for an empty state. The real state is in the manifest.
    private static readonly ProducerSnapshot NoProducers = new([], isPartial: true);

    private readonly UploadServices _services;
    private readonly BatchIntake _intake;
    private readonly ClusterFollower _cluster;
    private readonly TopicCatalog _catalog;
    private readonly Guid _incarnation;
    private readonly int _bytesMax;
    private readonly PutTimes _times = new(stallTimeMin: TimeSpan.Zero);
    private readonly UploadQueue<ForwardLane> _queue;
    private readonly AsyncSignal _wake;
    private int _inFlight;
    private long _failedAt = long.MinValue;

    public SharedUploader(
        UploadOptions options, UploadServices services, BufferPool buffers, ClusterFollower cluster, TopicCatalog catalog, Guid incarnation)
    {
        (_services, Buffers, _cluster, _catalog, _incarnation) = (services, buffers, cluster, catalog, incarnation);
        _intake = new BatchIntake(new BatchValidator(services.Clock, services.DecompressedBytesMax), buffers, services.DecompressedBytesMax);
        _bytesMax = (int)Math.Min(2L * options.FlushBytes, ObjectBytesMax);
        _queue = new UploadQueue<ForwardLane>(options, _times, services.Clock);
        _wake = new AsyncSignal(services.Clock);
    }

    public BufferPool Buffers { get; }

    private bool IsPaused => Interlocked.Read(ref _failedAt) is var at and not long.MinValue && _services.Clock.GetElapsedTime(at) < Pause;

    /// <summary>Checks a batch as its leader would. Returns null if it must be forwarded, also for the leader to refuse it.</summary>
    public AppendRequest? Prepare(in AppendRequest request, TopicDescription topic)
    {
        // An early answer must not wait for the PUT. The append time and the codec lie inside the batch's checksum.
        // The leader must check a transactional batch before the batch gets an offset.
        RecordBatchView batch = new(request.Batch.Span);
        CompressionCodec codec = batch.Codec;
        DurabilityRules rules = DurabilityRules.Of(topic.Durability);
        bool isEligible = rules.WaitsForUpload && !rules.AnswersEarly(request.Acks, topic.Config)
            && topic.Config.TimestampType == TimestampType.CreateTime && (topic.Config.Compression ?? codec) == codec
            && !IsPaused && !batch.IsTransactional;

        // A reference would hide the keys from the leader of a split topic, and the payloads from a leader that checks schemas.
        return isEligible && topic.Splits is null && !topic.Config.DemandsSchemas
            && _intake.Prepare(request, topic.Config, out AppendRequest prepared) is null
            ? request with { UncompressedBytes = prepared.UncompressedBytes } : null;
    }

    /// <summary>Notes that a lane has batches to store.</summary>
    public void NoteReady(ForwardLane lane, int bytes)
    {
        if (_queue.Add(lane, bytes))
        {
            _wake.Set();
        }
    }

    /// <summary>Starts uploads when they are due. It needs no stop, because it holds nothing while no batch waits.</summary>
    public async Task RunAsync()
    {
        while (true)
        {
            TimeSpan wait = _queue.UntilDue(Volatile.Read(ref _inFlight));
            if (wait != TimeSpan.Zero)
            {
                await _wake.WaitAsync(wait);
            }
            else if (TakeSlices() is { Count: > 0 } slices)
            {
                Interlocked.Increment(ref _inFlight);
                _ = UploadAsync(slices);
            }
        }
    }

    private List<LaneSlice> TakeSlices()
    {
        DueData<ForwardLane> due = _queue.Take();
        List<LaneSlice> slices = new(due.Partitions.Count);
        List<ForwardLane> left = [];
        int bytes = 0;
        foreach (ForwardLane lane in due.Partitions)
        {
            bool hasMore = bytes >= _bytesMax;
            if (!hasMore && lane.TakeSlice(_bytesMax - bytes, out hasMore) is { } slice)
            {
                slices.Add(slice);
                bytes += slice.Bytes;
            }
            if (hasMore)
            {
                left.Add(lane);
            }
        }
        if (left.Count > 0)
        {
            _queue.PutBack(due, left, bytes);
        }

        // In this order, a merge finds neighbouring partitions in one range of the object.
        slices.Sort(static (a, b) => TopicPartition.KeyOrder.Compare(a.Partition, b.Partition));
        return slices;
    }

    // Never fails: the lanes must get their batches back.
    private async Task UploadAsync(List<LaneSlice> slices)
    {
        SegmentObject? segment = null;
        bool isStored = false;
        long started = _services.Clock.GetTimestamp();
        long startedAtMs = _services.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        try
        {
            segment = Build(slices);
            await PutAsync(segment);
            isStored = true;
            _times.Note(_services.Clock.GetElapsedTime(started));
            _services.Metrics.UploadSucceeded(_services.Clock.GetElapsedTime(started), segment.Bytes);
        }
        catch (Exception e)
        {
            Interlocked.Exchange(ref _failedAt, _services.Clock.GetTimestamp());
            _services.Metrics.UploadFailed(_services.Clock.GetElapsedTime(started));
            UploadLog.SharedUploadFailed(
                _services.Logger, Pause.TotalSeconds,
                e is OperationCanceledException ? $"{_services.Objects.Location} made no progress for {PutTimeout.TotalSeconds} s." : e.Message);
        }
        List<Task<bool>> ends = slices.ConvertAll(static s => s.Ended);
        for (int i = 0; i < slices.Count; i++)
        {
            LaneSlice slice = slices[i];
            slice.Content.Owner.Release();
            slice.Lane.OnUploaded(slice, !isStored ? null : new SliceReference(
                segment!.Id, segment.Bytes, segment.Slices[i].Position, slice.Batches.Sum(static b => (long)b.Request.UncompressedBytes))
            {
                StoredAtMs = startedAtMs,
            });
        }
        _queue.NoteEnd();
        Interlocked.Decrement(ref _inFlight);
        _wake.Set();
        if (segment is not null)
        {
            await CollectIfUnusedAsync(segment.Id, segment.Key, segment.Bytes, isStored ? ends : []);
        }
    }

    private SegmentObject Build(List<LaneSlice> slices)
    {
        Guid id = _services.Random.NextGuid();
        SegmentBuilder builder = new(id, _services.ClusterId, _incarnation, _services.Clock.GetUtcNow());
        foreach (LaneSlice slice in slices)
        {
            builder.AddSlice(new SliceInput
            {
                Partition = slice.Partition,
                TopicName = _catalog.Find(slice.Partition.Topic)?.Name ?? "",
                Epoch = Math.Max(0, _cluster.View.LeaderOf(slice.Partition).Epoch),
                BaseOffset = 0,
                EndOffset = slice.Records,
                LogStartOffset = slice.CommittedEnd,
                Batches = [slice.Content],
                Producers = NoProducers,
            });
        }
        return builder.Build() with { Key = SegmentKeys.Shared(_services.ClusterId, id) };
    }

    private async Task PutAsync(SegmentObject segment)
    {
        using ProgressLimit limit = new(PutTimeout, _services.Clock, next: null, CancellationToken.None);
        await _services.Objects.PutAsync(segment.Key, segment.Content, limit, limit.Token);
        _services.Metrics.Usage.CountPut(
            segment.Slices.Select(static s => (s.Partition.Topic, s.Length)), _services.Objects.RequestsToPut(segment.Bytes));
    }

    private async Task CollectIfUnusedAsync(Guid id, string key, long bytes, List<Task<bool>> ends)
    {
        foreach (Task<bool> mayBeCommitted in ends)
        {
            if (await mayBeCommitted)
            {
                return;
            }
        }
        _services.Unused.Add(id, key, bytes);
    }
}
