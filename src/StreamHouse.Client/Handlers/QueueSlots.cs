using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Handlers;

/// <summary>A settlement that waits for the worker's next call. Its result is null after a success.</summary>
internal sealed class PendingSettlement(ReceiptSettlement message)
    : TaskCompletionSource<StreamHouseException?>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public ReceiptSettlement Message => message;
}

/// <summary>Records of one response for one slot. Their locks began no earlier than the timestamp <paramref name="LockedAt"/>.</summary>
internal readonly record struct SlotWork(ReceivedRecord[] Records, ReceiveResponse Terms, long LockedAt);

/// <summary>
/// What a worker's records tell its loop: free slots, and settlements to send. It reports neither while work waits for a slot. Thread-safe.
/// </summary>
/// <param name="count">The number of slots.</param>
/// <param name="unsettledMax">How much work may be running or unconfirmed.</param>
internal sealed class QueueSlots(int count, int unsettledMax)
{
    private readonly Lock _lock = new();
    private readonly Queue<SlotWork> _waiting = new();
    private List<PendingSettlement> _pending = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _running, _unsettled;

    /// <summary>Whether all records are handled and settled.</summary>
    public bool IsIdle => Volatile.Read(ref _unsettled) == 0;

    public int Unused => count - Volatile.Read(ref _running);

    public bool HasWaiting
    {
        get
        {
            lock (_lock)
            {
                return _waiting.Count > 0;
            }
        }
    }

    /// <summary>Counts works that need no slot, but a call of <see cref="End"/>.</summary>
    public void Expect(int works)
    {
        lock (_lock)
        {
            _unsettled += works;
        }
    }

    /// <summary>Gives the first works the unused slots, and returns their number. The others wait. Each needs a call of <see cref="End"/>.</summary>
    public int Add(List<SlotWork> work)
    {
        lock (_lock)
        {
            int begun = Math.Min(work.Count, count - _running);
            (_running, _unsettled) = (_running + begun, _unsettled + work.Count);
            for (int i = begun; i < work.Count; i++)
            {
                _waiting.Enqueue(work[i]);
            }
            return begun;
        }
    }

    /// <summary>Gives the oldest waiting work a slot.</summary>
    public bool TryBegin(out SlotWork work)
    {
        lock (_lock)
        {
            work = default;
            bool begins = _running < count && _waiting.TryDequeue(out work);
            _running += begins ? 1 : 0;
            return begins;
        }
    }

    /// <summary>Removes the waiting work.</summary>
    public SlotWork[] TakeWaiting()
    {
        lock (_lock)
        {
            SlotWork[] taken = [.. _waiting];
            _waiting.Clear();
            return taken;
        }
    }

    /// <summary>The slot becomes free in the same step, so that one call settles its records and takes the next ones.</summary>
    public Task<StreamHouseException?[]> SettleAsync(ReceiptSettlement[] messages, bool freesSlot)
    {
        PendingSettlement[] settlements = Array.ConvertAll(messages, static message => new PendingSettlement(message));
        lock (_lock)
        {
            _pending.AddRange(settlements);
            _running -= freesSlot ? 1 : 0;
            WakeLoop();
        }
        return Task.WhenAll(Array.ConvertAll(settlements, static settlement => settlement.Task));
    }

    /// <summary>Notes that work is settled.</summary>
    public void End(int works = 1)
    {
        lock (_lock)
        {
            _unsettled -= works;
            if (_unsettled == 0 || _unsettled + works >= unsettledMax)
            {
                WakeLoop();
            }
        }
    }

    /// <summary>Takes the pending settlements. Unconfirmed ones limit the free slots, so that they cannot pile up.</summary>
    public (List<PendingSettlement> Settlements, int Free, Task Changed) Drain()
    {
        lock (_lock)
        {
            _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            if (_waiting.Count > 0)
            {
                return ([], 0, _changed.Task);
            }
            (List<PendingSettlement> taken, _pending) = (_pending, []);
            return (taken, Math.Min(count - _running, unsettledMax - _unsettled), _changed.Task);
        }
    }

    private void WakeLoop()
    {
        if (_waiting.Count == 0)
        {
            _changed.TrySetResult();
        }
    }
}
