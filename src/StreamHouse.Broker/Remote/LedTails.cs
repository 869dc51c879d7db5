using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Reading;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Remote;

/// <summary>Serves <see cref="ILeaderCalls"/> for the partitions that this process leads. Thread-safe.</summary>
public sealed class LedTails
{
    /// <summary>The limit for the batches of one response.</summary>
    private const int BytesMax = 4 << 20;

    private readonly LedPartitions _led;
    private readonly ReadBarrier _barrier;
    private readonly OffsetFinder _offsets;
    private readonly EpochHistory _epochs;

    internal LedTails(LedPartitions led, ReadBarrier barrier, OffsetFinder offsets, EpochHistory epochs) =>
        (_led, _barrier, _offsets, _epochs) = (led, barrier, offsets, epochs);

    /// <summary>See <see cref="ILeaderCalls.ReadTailsAsync"/>.</summary>
    public async Task<IReadOnlyList<TailAnswer>> ReadAsync(TailRequest request, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(request);
        IReadOnlyDictionary<TopicPartition, Lease>? rows =
            request.IsLinearizable ? await _barrier.ReadAsync([.. request.Partitions.Select(static p => p.Partition)], ct) : null;
        List<TailAnswer> answers = new(request.Partitions.Count);
        int total = 0;
        foreach (FetchPartition wanted in request.Partitions)
        {
            if (_led.Find(wanted.Partition) is not { } writer || (rows is not null && ReadBarrier.FindRefusal(writer, rows) is not null))
            {
                answers.Add(new TailAnswer(PartitionStatus.Offline(wanted.Partition)));
            }
            else if (request.BytesMax is { } bytesMax)
            {
                int limit = Math.Min(wanted.BytesMax, Math.Clamp(bytesMax, 0, BytesMax) - total);
                answers.Add(Read(writer, new(wanted.Partition, wanted.Offset, limit) { Isolation = request.Isolation }, wholeFirst: total == 0));
                total += answers[^1].Batches.Length;
            }
            else
            {
                answers.Add(new TailAnswer(writer.Describe()));
            }
        }
        return answers;
    }

    /// <summary>See <see cref="ILeaderCalls.FindOffsetAsync"/>.</summary>
    public Task<OffsetAnswer> FindAsync(OffsetQuestion question, CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
    {
        PartitionWriter writer = _led.Find(question.Partition) ?? throw QuorumLeaders.NoLeader(question.Partition);
        if (question.IsLinearizable && await _barrier.FindRefusalAsync(writer, ct) is { } refusal)
        {
            throw new BrokerException(refusal.Error, refusal.Message);
        }
        writer.ThrowIfNotLed();
        OffsetResult found;
        if (question.Query is { } query)
        {
            found = await _offsets.FindAsync(writer, query, question.Argument, new OffsetPatience(), ct);
        }
        else
        {
            EpochEnd end = await _epochs.FindEndAsync(writer, question.Argument, ct);
            found = new OffsetResult(end.EndOffset, -1, end.Epoch);
        }
        // A writer that has closed during the search has dropped its tail.
        writer.ThrowIfNotLed();
        return new OffsetAnswer(found, writer.Describe());
    });

    // Takes the marks first, and the aborted transactions last. So the list has every marker that the last stable offset depends on.
    private static TailAnswer Read(PartitionWriter writer, in FetchPartition wanted, bool wholeFirst)
    {
        PartitionStatus status = writer.Describe();
        bool isCommitted = wanted.Isolation == IsolationLevel.ReadCommitted;
        long visibleEnd = isCommitted ? status.LastStableOffset : status.HighWatermark;
        if (!status.Online || wanted.Offset < status.LogStartOffset || wanted.Offset >= visibleEnd)
        {
            return new TailAnswer(status);
        }
        (ReadOnlyMemory<byte> batches, long end) = (default, status.TieredEndOffset);
        if (wanted.Offset >= end)
        {
            PartitionFetch fetch = writer.Read(wanted, wanted.BytesMax, wholeFirst, hold: null, out bool belowTail);
            if ((belowTail || fetch.Error != BrokerErrorCode.None) && writer.Describe() != status)
            {
                // The batches have just left the memory.
                return Read(writer, wanted, wholeFirst);
            }
            batches = Copy(fetch, visibleEnd);
            end = wanted.Offset + fetch.Records;
            fetch.Release();
        }
        long knownFrom = 0;
        List<AbortedTransaction>? aborted = isCommitted ? writer.ListAborted(wanted.Offset, end, out knownFrom) : null;
        return new TailAnswer(status) { Batches = batches, Aborted = aborted ?? [], AbortedKnownFrom = knownFrom };
    }

    // Each slice of a tail is one batch.
    private static ReadOnlyMemory<byte> Copy(PartitionFetch fetch, long end)
    {
        byte[] bytes = GC.AllocateUninitializedArray<byte>(fetch.Bytes);
        int length = 0;
        foreach (BufferSlice batch in fetch.Slices)
        {
            if (new RecordBatchView(batch.Span).BaseOffset < end)
            {
                batch.Span.CopyTo(bytes.AsSpan(length));
                length += batch.Length;
            }
        }
        return bytes.AsMemory(0, length);
    }
}
