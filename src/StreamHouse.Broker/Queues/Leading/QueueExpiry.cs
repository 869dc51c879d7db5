using StreamHouse.Broker.Queues.State;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>
/// Lets unfinished records expire before retention deletes them, so that their letters get copies. Dead records get the letters that they lack.
/// </summary>
internal sealed class QueueExpiry(LedQueues queues, QueueReader reader)
{
    private const int ReadBytes = 1 << 20;

    /// <summary>Lets a queue's records below an offset expire. Returns the first offset that it still needs, at most that one.</summary>
    public async Task<long> ExpireAsync(string group, TopicPartition partition, long end)
    {
        OpenedQueue opened = await queues.OpenAsync(group, partition);
        if (opened.Queue is not { } queue)
        {
            return opened.Failure!.Code == BrokerErrorCode.UnknownQueue ? end : 0;
        }
        if (!queue.WritesExpired)
        {
            return end;
        }
        try
        {
            while (await TryPassAsync(queue, end) && await queue.Flush() is null)
            {
            }
            await EnsureLettersAsync(queue, end);
        }
        catch (BrokerException)
        {
            // Records or letters cannot be read, so the log keeps those records. The next pass of retention tries again.
        }

        long needed;
        Task<BrokerException?> commit;
        using (queue.Enter())
        {
            queue.Refresh();
            queue.State.ExpireReady(end, getsLetters: true);
            needed = FirstNeeded(queue.State, end);
            needed = ListUnlettered(queue, needed).Select(range => range.First).DefaultIfEmpty(needed).Min();
            commit = queue.CommitAnyway();
        }
        _ = queue.Flush();
        return await commit is null ? needed : 0;
    }

    private static List<QueueRange> ListUnlettered(QueuePartition queue, long end)
    {
        long start = queue.Writer.Describe().LogStartOffset;
        return start < end ? queue.State.ListUnlettered(start, end) : [];
    }

    // A redriven record does not expire, because its letter stands in for it.
    private static long FirstNeeded(QueueState state, long end)
    {
        foreach (QueueRange range in state.Pages.All(RangeKind.Open, 0, end))
        {
            if (!range.IsRedriven)
            {
                return range.First;
            }
        }
        return Math.Min(end, state.Cursor);
    }

    // Only the records of a batch expire. Markers, aborted batches and the gaps of compaction are finished.
    private static void Pass(QueueState state, RecordBatchView batch, bool isHidden, DecodedBatch? compacted)
    {
        for (int i = 0; i < compacted?.Count; i++)
        {
            state.Skip(state.Cursor, compacted.OffsetAt(i));
            state.Admit(compacted.OffsetAt(i) + 1, QueueRange.NoKey, cause: RejectCause.Expired);
        }
        state.Skip(state.Cursor, isHidden || compacted is not null ? batch.NextOffset : batch.BaseOffset);
        state.Admit(batch.NextOffset, QueueRange.NoKey, cause: RejectCause.Expired);
    }

    // A record may have died before its group had letters. Release 0.6.0 and mirrors do not tell, so only a search shows that.
    private async Task EnsureLettersAsync(QueuePartition queue, long end)
    {
        List<QueueRange> ranges;
        using (queue.Enter())
        {
            ranges = ListUnlettered(queue, end);
        }
        long[] offsets =
        [
            .. ranges.Where(range => range.State is RangeState.Dead or RangeState.Ready).OrderBy(range => range.First)
                .SelectMany(range => Enumerable.Sequence(range.First, range.End - 1, 1)).Take(LetterCopies.SearchedMax),
        ];
        if (offsets.Length == 0)
        {
            return;
        }
        HashSet<long> lettered = await reader.Letters.FindLetteredAsync(queue, offsets);
        foreach (long[] some in offsets.Chunk(QueuePage.Offsets))
        {
            using (queue.Enter())
            {
                Array.ForEach(some, offset => queue.State.EnsureLetter(offset, lettered.Contains(offset)));
                queue.State.Pages.TidyChanged();
            }
        }
    }

    // Moves the cursor over some batches. Returns false if it cannot move.
    private async Task<bool> TryPassAsync(QueuePartition queue, long end)
    {
        await queue.Takes.EnterAsync();
        try
        {
            using (queue.Enter())
            {
                queue.Refresh();
                if (queue.State.Cursor >= Math.Min(end, queue.VisibleEnd) || queue.IsFull)
                {
                    return false;
                }
            }
            await reader.ReadAsync(queue, queue.State.Cursor, ReadBytes, queue.State.Rules.Isolation, Visit);
            return true;
        }
        finally
        {
            queue.Takes.Leave();
        }

        bool Visit(ReadOnlySpan<byte> batch, bool isHidden)
        {
            RecordBatchView view = new(batch);
            isHidden |= view.RecordCount == 0;
            DecodedBatch? compacted = !isHidden && view.RecordCount < view.OffsetCount ? reader.Decoded.Decode(queue, batch) : null;
            using (queue.Enter())
            {
                if (view.BaseOffset >= end)
                {
                    queue.State.Skip(queue.State.Cursor, end);
                    return false;
                }
                Pass(queue.State, view, isHidden, compacted);
                return true;
            }
        }
    }
}
