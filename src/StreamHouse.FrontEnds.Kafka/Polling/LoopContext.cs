using System.Collections.Concurrent;

namespace StreamHouse.FrontEnds.Kafka.Polling;

/// <summary>
/// Returns continuations to the event loop where they started. A thousand waits that end together then resume one after the other on the loop's
/// thread, instead of waking several pool threads. After the loop has ended, the pool runs the remaining ones.
/// </summary>
/// <param name="loop">The loop.</param>
internal sealed class LoopContext(EventLoop loop) : SynchronizationContext
{
    private readonly ConcurrentQueue<(SendOrPostCallback Callback, object? State)> _posted = new();
    private volatile bool _ended;

    /// <summary>The loop.</summary>
    public EventLoop Loop => loop;

    /// <summary>Whether no callbacks are queued.</summary>
    public bool IsEmpty => _posted.IsEmpty;

    /// <inheritdoc/>
    public override void Post(SendOrPostCallback d, object? state)
    {
        _posted.Enqueue((d, state));
        Interlocked.MemoryBarrier();
        if (_ended)
        {
            HandOver();
        }
        else
        {
            loop.Wake();
        }
    }

    /// <inheritdoc/>
    public override SynchronizationContext CreateCopy() => this;

    /// <summary>Runs the callbacks posted so far. Call it on the loop's thread.</summary>
    public void Run()
    {
        for (int count = _posted.Count; count > 0 && _posted.TryDequeue(out (SendOrPostCallback Callback, object? State) posted); count--)
        {
            SetSynchronizationContext(this);
            posted.Callback(posted.State);
        }
    }

    /// <summary>Hands the queued callbacks to the pool, because the loop has ended.</summary>
    public void End()
    {
        _ended = true;
        // Post checks this field after queueing, and the queue is checked here after setting it. So one of them sees every callback.
        Interlocked.MemoryBarrier();
        HandOver();
    }

    private void HandOver()
    {
        while (_posted.TryDequeue(out (SendOrPostCallback Callback, object? State) posted))
        {
            ThreadPool.UnsafeQueueUserWorkItem(static p => p.Callback(p.State), posted, preferLocal: false);
        }
    }
}
