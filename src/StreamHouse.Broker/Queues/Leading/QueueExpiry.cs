using StreamHouse.Broker.Queues.State;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>Lets unfinished records expire before retention deletes them, so that their letters get copies.</summary>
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
        }
        catch (BrokerException)
        {
            // The cursor has stopped before the records that cannot be read. The next pass of retention tries again.
        }

        long needed;
        Task<BrokerException?> commit;
        using (queue.Enter())
        {
            queue.Refresh();
            queue.State.ExpireReady(end, getsLetters: true);
            needed = FirstNeeded(queue.State, end);
            commit = queue.CommitAnyway();
        }
        _ = queue.Flush();
        return await commit is null ? needed : 0;
    }

    // A redriven record has its letter already.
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
