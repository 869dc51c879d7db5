namespace StreamHouse.Contracts.Diagnostics;

/// <summary>Leaves out a poll of the metadata while the leader of a Raft cluster says that nothing has changed. For one loop.</summary>
/// <param name="readMark">Returns a number that changes with the polled rows, or null if it is unknown. Without it, every poll runs.</param>
public sealed class PollGate(Func<long?>? readMark)
{
    private long? _polled;

    /// <summary>Runs the poll, unless the last successful one began under the present mark.</summary>
    public async Task RunAsync(Func<CancellationToken, Task> poll, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(poll);
        long? mark = readMark?.Invoke();
        if (mark is null || mark != _polled)
        {
            _polled = null;
            await poll(ct);
            _polled = mark;
        }
    }
}
