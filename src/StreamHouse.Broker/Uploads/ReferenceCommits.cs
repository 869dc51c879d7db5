using StreamHouse.Broker.Async;
using StreamHouse.Broker.Partitions;

namespace StreamHouse.Broker.Uploads;

/// <summary>
/// Commits slices that API servers have stored, in rounds. A round has one commit for each object. A slice joins a round only after the slice before
/// it has ended, because two partitions may have the slices of two objects in opposite orders. Thread-safe.
/// </summary>
/// <param name="commit">Commits slices of one object. It never fails.</param>
/// <param name="running">Tracks the slices until they have ended.</param>
/// <param name="clock">The clock.</param>
internal sealed class ReferenceCommits(Func<IReadOnlyList<SealedSlice>, Task> commit, RunningTasks running, TimeProvider clock)
{
    private const int CommitsAtOnce = 4;

    /// <summary>The slices of an object arrive one by one. Within this time, most of them join the same commit.</summary>
    private static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(2);

    private readonly Lock _lock = new();
    private List<SealedSlice> _ready = [];
    private bool _isCommitting;

    /// <summary>Adds a slice with <see cref="SealedSlice.Referenced"/>.</summary>
    public void Add(SealedSlice slice)
    {
        if (slice.Earlier.IsCompleted)
        {
            AddReady(slice);
        }
        else
        {
            running.Add(AddLaterAsync(slice));
        }
    }

    private async Task AddLaterAsync(SealedSlice slice)
    {
        await slice.Earlier;
        AddReady(slice);
    }

    private void AddReady(SealedSlice slice)
    {
        lock (_lock)
        {
            _ready.Add(slice);
            if (_isCommitting)
            {
                return;
            }
            _isCommitting = true;
        }

        // The caller may hold the lock of a partition, so the commits must not begin on its thread.
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        running.Add(RunAsync(started.Task));
        started.SetResult();
    }

    private async Task RunAsync(Task started)
    {
        await started;
        await Task.Delay(Gathering, clock);
        while (TakeReady() is { Count: > 0 } ready)
        {
            foreach (IGrouping<(Guid, long), SealedSlice>[] objects in ready.GroupBy(ObjectOf).Chunk(CommitsAtOnce))
            {
                foreach (Task one in Array.ConvertAll(objects, slices => CommitAsync([.. slices])))
                {
                    await one;
                }
            }
        }
    }

    private static (Guid, long) ObjectOf(SealedSlice slice) => (slice.Referenced!.Reference.ObjectId, slice.Referenced.Reference.ObjectBytes);

    private List<SealedSlice> TakeReady()
    {
        lock (_lock)
        {
            List<SealedSlice> ready = _ready;
            _ready = [];
            _isCommitting = ready.Count > 0;
            return ready;
        }
    }

    private async Task CommitAsync(List<SealedSlice> slices)
    {
        await commit(slices);
        slices.ForEach(static s => s.Referenced!.End());
    }
}
