using StreamHouse.Broker.Queues.State;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;
using StreamHouse.Records;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>
/// One take from one partition. It reads a batch first, and then takes offsets of that batch under the lock. So the response has a record for each
/// taken offset. Due records come first, oldest first, and then the cursor moves.
/// </summary>
/// <remarks>
/// If scattered due records take too long to read, the following takes continue that sweep up to the present cursor. Otherwise each would begin
/// with the oldest again, and the newest would wait until the backlog is gone.
/// </remarks>
internal sealed class PartitionTake(QueuePartition queue, QueueReader reader, TakeRoom room)
{
    private const int ReadBytesMin = 4096;
    private const int ReadBytesMax = 1 << 20;

    // A take pauses after it has passed this many offsets, so that its commit stays small.
    private const int PassedMax = 32 * 1024;

    // The locks of the first records already run while later ones are read.
    private const int GatherMaxMs = 250;

    private const int LetterRetryMs = 2000;

    private readonly QueueState _state = queue.State;
    private readonly TakenBatches _batches = new();
    private readonly List<TakenRange> _held = new(1);
    private QueueRules _rules = queue.State.Rules;
    private long _at;
    private long _sweptTo;
    private long _sweepEnd;
    private long _passed;
    private bool _isFresh;
    private bool _isDone;

    private TimeSpan LockTime => room.Terms.Lock ?? _rules.Lock;

    private bool FetchesAhead => room.Terms.FetchesAhead == true;

    private bool GoesOn => !_isDone && !room.IsComplete && _passed < PassedMax && !queue.IsClosed;

    /// <summary>Returns the records or an error, or null if there are neither. The caller must wait for the partition's commit.</summary>
    public async ValueTask<TakenRecords?> RunAsync()
    {
        await queue.Takes.EnterAsync();
        try
        {
            long began = Begin();
            while (GoesOn && FindUnhashed() is { } unhashed)
            {
                (_at, _isFresh) = (unhashed, false);
                await CurrentWork.MayBeLongAsync();
                await reader.ReadAsync(queue, _at, ReadBytesMax / 16, IsolationLevel.ReadUncommitted, Hash);
            }

            // A failed read ends the sweep, so that it holds up no older records.
            (_at, _sweepEnd) = queue.Sweep;
            (_sweptTo, queue.Sweep) = (_at, default);
            while (GoesOn && FindWanted(began) is var (offset, count))
            {
                _at = offset;
                if (count != int.MaxValue && offset < queue.Writer.Describe().LogStartOffset)
                {
                    await VisitLetterAsync(offset);
                    continue;
                }

                DecodedBatch? known = count == int.MaxValue ? null : reader.Decoded.Find(queue, offset);
                bool isLong = room.VisitedBytes + (known?.Bytes ?? 0) > QueueReader.ShortBytesMax;
                _isFresh &= known is not null && !isLong;
                if (isLong)
                {
                    await CurrentWork.MayBeLongAsync();
                }

                if (known is not null)
                {
                    Visit(known.Original, isHidden: false, known);
                }
                else
                {
                    long bytes = Math.Min(count, Math.Max(room.Records, _passed)) * queue.RecordBytes;
                    await reader.ReadAsync(queue, offset, (int)Math.Clamp(bytes, ReadBytesMin, ReadBytesMax), _rules.Isolation, Visit);
                }
            }
            queue.Sweep = _sweepEnd > 0 ? new(_sweptTo, _sweepEnd) : default;
            room.HasPaused |= _passed >= PassedMax || HasLeftDue();
            return _batches.ToResult(queue.Writer.Partition, LockTime);
        }
        catch (BrokerException e)
        {
            return _batches.ToResult(queue.Writer.Partition, LockTime) ?? new(queue.Writer.Partition) { Error = e.Code, Message = e.Message };
        }
        finally
        {
            queue.Takes.Leave();
        }
    }

    // Only a read or a change of threads takes long enough to outdate the state.
    private void Refresh()
    {
        if (!_isFresh)
        {
            _isFresh = true;
            queue.Refresh();
        }
    }

    // The cursor's move can let a scheduled record join whose batch this take has passed.
    private bool HasLeftDue()
    {
        if (!_rules.IsOrdered || !_batches.IsEmpty || _passed == 0)
        {
            return false;
        }
        using (queue.Enter())
        {
            return queue.HasDue(0, _at);
        }
    }

    private long Begin()
    {
        using (queue.Enter())
        {
            Refresh();
            _rules = _state.Rules;
            return _state.Now.Monotonic;
        }
    }

    // After order is switched on, the open records get their hashes before anything is taken.
    private long? FindUnhashed()
    {
        using (queue.Enter())
        {
            if (_state.IsOrdered != _rules.IsOrdered)
            {
                _state.SetKey(0, queue.Writer.Describe().LogStartOffset, QueueRange.NoKey);
            }
            return _state.TryOrder(_rules.IsOrdered) ? null : _state.Pages.Find(RangeKind.Unhashed)?.First;
        }
    }

    private bool Hash(ReadOnlySpan<byte> batch, bool isHidden)
    {
        DecodedBatch? decoded = isHidden ? null : reader.Decoded.Decode(queue, batch);
        using (queue.Enter())
        {
            for (RecordReader records = decoded is null ? default : decoded.Records; decoded is not null && records.MoveNext(); _passed++)
            {
                _state.SetKey(records.Current.Offset, records.Current.Offset + 1, RecordAdmission.KeyOf(records.Current));
            }
            _state.SetKey(_at, new RecordBatchView(batch).NextOffset, QueueRange.NoKey);
        }
        return GoesOn;
    }

    private (long Offset, int Count)? FindWanted(long began)
    {
        using (queue.Enter())
        {
            Refresh();
            if (_sweepEnd > 0 && !queue.HasDue(_at, _sweepEnd))
            {
                // Older records may be due by now. They come before new ones, but cannot follow others in one response.
                (_at, _sweepEnd) = (0, 0);
                if (!_batches.IsEmpty)
                {
                    return null;
                }
            }

            if (room.HasRecords && _state.Now.Monotonic - began > GatherMaxMs)
            {
                room.IsComplete = true;
                if (_sweepEnd <= 0)
                {
                    _sweepEnd = _state.Cursor;
                }
            }

            return room.IsComplete ? null : queue.FindWanted(_at);
        }
    }

    // The log has lost a record that is due. If it was redriven, its letter stands in for it. Otherwise the next refresh lets it expire.
    private async Task VisitLetterAsync(long offset)
    {
        await CurrentWork.MayBeLongAsync();
        _isFresh = false;
        try
        {
            if (await reader.Letters.ReadAsync(queue, offset) is { } copy)
            {
                Visit(copy, isHidden: false);
                return;
            }
            using (queue.Enter())
            {
                _state.Dead.UndoRedrive(offset);
                _passed++;
            }
        }
        catch (BrokerException)
        {
            // The letters' topic must not hold up the records of the log.
            using (queue.Enter())
            {
                Refresh();
                _state.Postpone(queue.Writer.Describe().LogStartOffset, LetterRetryMs);
            }
        }
    }

    private bool Visit(ReadOnlySpan<byte> batch, bool isHidden) => Visit(batch, isHidden, decoded: null);

    private bool Visit(ReadOnlySpan<byte> batch, bool isHidden, DecodedBatch? decoded)
    {
        RecordBatchView view = new(batch);
        if (room.HasRecords && _batches.Between + batch.Length > room.Bytes)
        {
            room.IsComplete = true;
            return false;
        }
        room.VisitedBytes += batch.Length;
        isHidden |= view.RecordCount == 0;

        // The cursor only grows, so it can be read without the lock.
        bool isNew = view.NextOffset > _state.Cursor;
        bool needsRecords = !isHidden && (view.RecordCount < view.OffsetCount || (isNew && (_rules.IsOrdered || _rules.DelayMaxMs > 0)));
        decoded ??= needsRecords ? reader.Decoded.Decode(queue, batch) : null;
        long taken;
        using (queue.Enter())
        {
            Refresh();
            long cursor = _state.Cursor;
            _state.Skip(_at, isHidden ? view.NextOffset : view.BaseOffset);
            Admit(view, needsRecords, decoded);
            if (_state.IsOrdered)
            {
                _state.JoinDue();
            }
            _passed += _state.Cursor - cursor;
            taken = Hold(Math.Max(_at, view.BaseOffset), view.NextOffset);
            _isDone |= _state.Cursor < view.NextOffset || _state.FreeLocks <= 0;
        }
        _at = Math.Max(_at, view.NextOffset);
        if (taken == 0)
        {
            _batches.Pass(batch);
        }
        else
        {
            queue.RecordBytes = (batch.Length / view.RecordCount) + 1;
            room.Bytes -= _batches.Add(batch, _held, 4 * taken < view.RecordCount ? decoded ?? reader.Decoded.DecodeIfSmall(queue, batch) : null);
        }
        return GoesOn;
    }

    // Makes the state agree with a batch: its new records open, and those that compaction has removed are finished.
    private void Admit(RecordBatchView batch, bool needsRecords, DecodedBatch? decoded)
    {
        if (!needsRecords)
        {
            if (_state.Cursor < batch.NextOffset && !queue.IsFull)
            {
                _state.Admit(batch.NextOffset);
            }
        }
        else if (decoded is null)
        {
            _state.Admit(batch.NextOffset, QueueRange.NoKey);
            foreach (QueueRange range in _state.Pages.All(RangeKind.Takeable, batch.BaseOffset, batch.NextOffset))
            {
                _state.Reject(range, RejectCause.UnreadableBatch);
            }
        }
        else
        {
            for (int i = 0; decoded.Count < batch.OffsetCount && i <= decoded.Count; i++)
            {
                _state.Skip(i == 0 ? decoded.First : decoded.OffsetAt(i - 1) + 1, i == decoded.Count ? decoded.End : decoded.OffsetAt(i));
            }
            if (_state.Cursor < decoded.End && !queue.IsFull)
            {
                RecordAdmission.Admit(queue, decoded, _rules);
            }
        }
    }

    // Takes the records between two offsets that may go out, and returns their number.
    private long Hold(long first, long end)
    {
        _held.Clear();
        long allowed = room.Terms.IsStrict ? Math.Min(room.Records, _state.FreeLocks) : int.MaxValue;
        long taken = 0;
        for (QueuePages.Walk due = _state.Pages.All(RangeKind.Takeable, first, end); taken < allowed && due.MoveNext();)
        {
            QueueRange range = due.Current;
            int deliveriesLeft = _state.Rules.DeliveryLimit - range.Deliveries;
            if (deliveriesLeft <= 0)
            {
                _state.Reject(range, RejectCause.DeliveryLimit);
                continue;
            }

            if (range.Crashes > 0 && FetchesAhead && !room.HasRecords && _state.TryPutOff(range, queue.Writer.Name))
            {
                continue;
            }

            // A last delivery is alone in its response. Otherwise a record that kills its worker would take others along.
            if (deliveriesLeft == 1)
            {
                _isDone = true;
                if (room.HasRecords)
                {
                    break;
                }
                (allowed, room.IsComplete) = (1, true);
            }
            range = range.Within(range.First, range.First + (allowed - taken));
            _held.Add(_state.Hold(range, room.Terms.Holder, (int)LockTime.TotalMilliseconds, room.EndsWithLeader, FetchesAhead));
            taken += range.Count;
            _sweptTo = range.End;
            room.HasRecords = true;
        }
        room.Records -= taken;
        return taken;
    }
}
