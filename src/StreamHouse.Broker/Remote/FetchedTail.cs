using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Reading;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Remote;

/// <summary>A quorum partition as one response of its leader shows it, for one read.</summary>
/// <param name="followed">The partition.</param>
/// <param name="answer">The response. Without one, the read is refused.</param>
/// <param name="buffers">Holds the batches that the read returns.</param>
internal sealed class FetchedTail(FollowedPartition followed, TailAnswer? answer, BufferPool buffers) : IFetchSource
{
    private PartitionStatus _status = answer?.Status ?? followed.Describe();

    public TopicPartition Partition => followed.Partition;

    public string Topic => followed.Topic;

    /// <summary>Whether a refused fetch waits for the leader to return.</summary>
    public bool MayPass { get; init; }

    public PartitionStatus Describe() => _status;

    public PartitionFetch Read(in FetchPartition request, int bytesMax, bool wholeFirst, FetchHold? hold, out bool belowTail)
    {
        LogMarks marks = LogMarks.Of(_status);
        belowTail = false;
        if (answer is null)
        {
            return marks.Answer(BrokerErrorCode.NotLeader, QuorumLeaders.NoLeaderMessage, mayPass: MayPass && request.Offset >= marks.Start);
        }
        (BrokerErrorCode error, string? message) = marks.Check(request with { LeaderEpoch = -1 });
        PartitionFetch fetch = marks.Answer(error, message, hold, isolation: request.Isolation);
        if (error == BrokerErrorCode.None)
        {
            belowTail = !TryReadOn(fetch, request.Offset, bytesMax);
            AddBatches(fetch, answer.Batches.Span, request.Offset, bytesMax, wholeFirst);
        }
        return fetch;
    }

    public bool TryReadOn(PartitionFetch fetch, long offset, int bytesMax) => offset >= Math.Min(_status.TieredEndOffset, fetch.ReadEnd);

    public List<AbortedTransaction>? ListAborted(long fromOffset, long toOffset, out long knownFrom)
    {
        knownFrom = answer!.AbortedKnownFrom;
        return answer.Aborted.Count == 0 ? null : [.. answer.Aborted.Where(a => a.FirstOffset < toOffset)];
    }

    // The row was read after the response. So no other leader had begun when this one sent it.
    public bool Confirm(Lease row) => row.Epoch == _status.LeaderEpoch;

    public void SetLogStart(long logStart) => _status = _status with { LogStartOffset = Math.Max(logStart, _status.LogStartOffset) };

    private void AddBatches(PartitionFetch fetch, ReadOnlySpan<byte> batches, long offset, int bytesMax, bool wholeFirst)
    {
        (int length, long end) = (0, offset);
        while (length < batches.Length)
        {
            RecordBatchView batch = new(batches[length..]);
            int next = length + (int)batch.SizeBytes;
            if (!(wholeFirst && length == 0) && (next > bytesMax || (fetch.Hold is { } hold && length >= hold.Room && !hold.Cut())))
            {
                break;
            }
            (length, end) = (next, batch.NextOffset);
        }
        if (length > 0)
        {
            BufferSlice copy = new(buffers.Rent(length), 0, length);
            batches[..length].CopyTo(copy.Span);
            fetch.Add(copy);
            fetch.Count(end - offset);
        }
    }
}
