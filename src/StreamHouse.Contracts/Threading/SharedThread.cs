using System.Runtime.CompilerServices;

namespace StreamHouse.Contracts.Threading;

/// <summary>
/// The threads for which all topics wait: event loops, and the threads of the node log, the object folder, Raft and a <see cref="Relay"/>.
/// Long work leaves them first. A simulation has no such thread, so <see cref="LeaveAsync"/> has no effect there.
/// </summary>
public static class SharedThread
{
    [ThreadStatic]
    private static bool _isLoop;

    /// <summary>Whether the current thread is one of them.</summary>
    public static bool IsCurrent => _isLoop || SyncingThread.IsCurrent || Relay.IsCurrent;

    /// <summary>Sets whether the current thread runs an event loop.</summary>
    public static void MarkLoop(bool isLoop) => _isLoop = isLoop;

    /// <summary>Resumes on a pool thread if <see cref="IsCurrent"/> is true. The method's later awaits do not return to the loop.</summary>
    public static ConfiguredTaskAwaitable LeaveAsync() =>
        Task.CompletedTask.ConfigureAwait(IsCurrent ? ConfigureAwaitOptions.ForceYielding : ConfigureAwaitOptions.None);
}
