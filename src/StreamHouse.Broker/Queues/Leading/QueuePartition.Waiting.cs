using StreamHouse.Broker.Queues.State;
using StreamHouse.Broker.Reading;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Queues.Leading;

// Receivers wait in line. Records wake only the first, and each take wakes the next while records are left.
internal sealed partial class QueuePartition
{
    // A woken receiver may be gone, or may get its records elsewhere. So all are woken if no take follows within this time.
    private const int TakeExpectedMs = 20;

    // The wall clock can be corrected while the timer runs.
    private const int SleepMaxMs = 60_000;

    private readonly LinkedList<TaskCompletionSource> _receivers = [];
    private readonly ITimer _timer;
    private long _timerAt = long.MaxValue;
    private long _wokenAt = long.MaxValue;
    private FetchWaiter? _appends;

    /// <summary>It needs no lock, because a receiver that comes meanwhile looks for work itself.</summary>
    public bool HasReceivers => _receivers.Count > 0;

    private bool HasWork => FindWanted(0) is not null || State.IsOrdered != State.Rules.IsOrdered;

    /// <summary>Whether a take would find records, move the cursor, or fail.</summary>
    public bool IsReady()
    {
        lock (_lock)
        {
            Refresh();
            return _isClosed || HasWork;
        }
    }

    /// <summary>Like <see cref="IsReady"/>, but cheaper for a caller that refreshes the state itself.</summary>
    public bool MayHaveWork() => (State.Pages.RecordsOf(RangeKind.Takeable) > 0 && State.FreeLocks > 0) || IsReady();

    /// <summary>Completes a receiver's task when a take is worth trying. Pass the result to <see cref="EndWait"/>.</summary>
    public LinkedListNode<TaskCompletionSource> BeginWait(TaskCompletionSource receiver)
    {
        LinkedListNode<TaskCompletionSource> place = new(receiver);
        lock (_lock)
        {
            if (IsReady())
            {
                receiver.TrySetResult();
                return place;
            }
            _receivers.AddLast(place);
            Rouse();
            if (_appends is not null)
            {
                return place;
            }
            _appends = new FetchWaiter(1);
        }
        _ = _services.Loops.RunAsync(BackgroundLoop.Queues, _ => WatchLogAsync(), _services.Stopping);
        return place;
    }

    public void EndWait(LinkedListNode<TaskCompletionSource> place)
    {
        lock (_lock)
        {
            place.List?.Remove(place);
        }
    }

    private async Task WatchLogAsync()
    {
        while (Writer.IsOpen)
        {
            long end = Writer.Describe().HighWatermark;
            FetchWaiter appends = new(1);
            lock (_lock)
            {
                if (_isClosed || _receivers.Count == 0)
                {
                    _appends = null;
                    return;
                }
                _appends = appends;
                Refresh();
                Rouse();
            }
            if (Writer.TryWait(appends, new FetchPartition(Writer.Partition, end, 0), end))
            {
                await appends.Woken;
                Writer.EndWait(appends);
            }
        }
        Close();
    }

    // Wakes one receiver if there is work, and sets the timer.
    private void Rouse()
    {
        (QueueTime now, QueueTime next) = (State.Now, State.Pages.Next);
        long sleep = Math.Min(next.Monotonic - now.Monotonic, next.Wall - Math.Max(0, now.Wall));
        _wokenAt = long.MaxValue;
        if (_receivers.Count > 0 && HasWork)
        {
            while (_receivers.Count > 0 && !WakeFirst())
            {
            }
            _wokenAt = now.Monotonic;
            sleep = Math.Min(sleep, TakeExpectedMs);
        }
        else if (next is (long.MaxValue, long.MaxValue))
        {
            return;
        }
        sleep = Math.Clamp(sleep, 1, SleepMaxMs);
        if (now.Monotonic + sleep < _timerAt)
        {
            _timerAt = now.Monotonic + sleep;
            _timer.Change(TimeSpan.FromMilliseconds(sleep), Timeout.InfiniteTimeSpan);
        }
    }

    private void OnTimer()
    {
        try
        {
            lock (_lock)
            {
                _timerAt = long.MaxValue;
                if (IsReady() && State.Now.Monotonic - _wokenAt >= TakeExpectedMs / 2)
                {
                    WakeAll();
                }
            }
            _ = Flush();
        }
        catch (Exception e)
        {
            _services.Loops.Report(BackgroundLoop.Queues, e);
            Close();
        }
    }

    // Returns false if another partition has woken that receiver already.
    private bool WakeFirst()
    {
        TaskCompletionSource receiver = _receivers.First!.Value;
        _receivers.RemoveFirst();
        return receiver.TrySetResult();
    }

    private void WakeAll()
    {
        while (_receivers.Count > 0)
        {
            WakeFirst();
        }
    }
}
