using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Remote;

/// <summary>Consecutive batches of a lane on their way into a shared object, and then to their leader.</summary>
internal sealed class LaneSlice(ForwardLane lane, List<Forwarded> batches, long committedEnd)
{
    private readonly TaskCompletionSource<bool> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ForwardLane Lane => lane;

    public TopicPartition Partition { get; } = batches[0].Request.Partition;

    public IReadOnlyList<Forwarded> Batches => batches;

    /// <summary>An offset below which the partition's log was committed when the slice was made.</summary>
    public long CommittedEnd => committedEnd;

    public int Bytes { get; } = batches.Sum(static b => b.Request.Batch.Length);

    /// <summary>Number of records. <see cref="Copy"/> counts them.</summary>
    public int Records { get; private set; }

    /// <summary>The batches with offsets from 0. The uploader releases them.</summary>
    public BufferSlice Content { get; private set; }

    /// <summary>When the uploader took the slice, as a timestamp of the clock.</summary>
    public long TakenAt { get; set; }

    /// <summary>When the upload ended, as a timestamp of the clock. Null until then.</summary>
    public long? UploadedAt { get; set; }

    /// <summary>Where the batches are stored. Null until the upload has succeeded.</summary>
    public SliceReference? Reference { get; set; }

    /// <summary>Completes with false once it is certain that no leader will commit the slice, or with true once one may have.</summary>
    public Task<bool> Ended => _ended.Task;

    public void End(bool mayBeCommitted) => _ended.TrySetResult(mayBeCommitted);

    /// <summary>Fills <see cref="Content"/>. The batches stay unchanged, because the lane may have to forward them, even during the upload.</summary>
    public void Copy(BufferPool pool)
    {
        Content = new BufferSlice(pool.Rent(Bytes), 0, Bytes);
        Span<byte> rest = Content.Span;
        foreach (Forwarded batch in batches)
        {
            batch.Request.Batch.Span.CopyTo(rest);
            RecordBatchStamp.SetOffset(rest, Records, partitionLeaderEpoch: 0);
            Records += new RecordBatchView(rest).RecordCount;
            rest = rest[batch.Request.Batch.Length..];
        }
    }

    /// <summary>Copies the headers of the batches into a buffer, which the caller must release.</summary>
    public BufferSlice CopyHeaders(BufferPool pool)
    {
        int length = batches.Count * RecordBatchLayout.Records;
        BufferSlice headers = new(pool.Rent(length), 0, length);
        for (int i = 0; i < batches.Count; i++)
        {
            batches[i].Request.Batch.Span[..RecordBatchLayout.Records].CopyTo(headers.Span[(i * RecordBatchLayout.Records)..]);
        }
        return headers;
    }
}
