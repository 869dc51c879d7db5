using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace StreamHouse.Contracts.Diagnostics;

/// <summary>Keeps the first permanent failure of one engine. Other engines in the process are not affected. Safe for concurrent use.</summary>
/// <param name="logger">Logs the first broken invariant.</param>
public sealed class FailureLatch(ILogger logger)
{
    /// <summary>The error message for clients while <see cref="IsBroken"/>.</summary>
    public const string BrokenMessage = "The server has found an error in its own state, and shuts down. Retry until it is back.";

    private readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _broken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isBroken;

    /// <summary>Creates a latch that logs nothing, for a part that runs without an engine.</summary>
    public FailureLatch()
        : this(NullLogger.Instance)
    {
    }

    /// <summary>Completes with the first cause.</summary>
    public Task<Exception> Failed => _failed.Task;

    /// <summary>Completes when an invariant breaks, also after another failure.</summary>
    public Task Broken => _broken.Task;

    /// <summary>Whether an invariant is broken. The engine then acknowledges nothing more.</summary>
    public bool IsBroken => Volatile.Read(ref _isBroken);

    /// <summary>Fails the engine. The caller may hold locks, because the waiters of <see cref="Failed"/> resume later.</summary>
    public void Fail(Exception cause)
    {
        if (cause is BrokenInvariantException && !Interlocked.Exchange(ref _isBroken, true))
        {
            // A check reports its exception before it throws it, so the exception has no stack trace yet.
            string place = cause.StackTrace ?? new StackTrace(skipFrames: 1).ToString();
            Log.InvariantBroken(logger, place, cause);
            _broken.SetResult();
        }
        _failed.TrySetResult(cause);
    }
}
