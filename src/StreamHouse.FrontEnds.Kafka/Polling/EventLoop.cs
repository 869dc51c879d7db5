using System.Runtime.CompilerServices;
using Microsoft.Win32.SafeHandles;
using StreamHouse.Threads;

namespace StreamHouse.FrontEnds.Kafka.Polling;

/// <summary>
/// An event loop: one thread polls many sockets and resumes their handlers inline. It reads and starts short requests itself, because waking another
/// thread would cost more than the request. Longer work leaves the loop, see <see cref="CurrentWork.MayBeLongAsync"/>.
/// </summary>
internal sealed class EventLoop : IDisposable
{
    private const int ChangesBytes = 16 * 256;
    private const long NobodysName = -1;

    [ThreadStatic]
    private static EventLoop? _current;

    private readonly Lock _gate = new();
    private readonly SafeFileHandle _poll;
    private readonly SafeFileHandle _waker;
    private readonly Thread _thread;
    private readonly LoopContext _context;
    private readonly LoopTimers _timers;
    private PolledSocket?[] _sockets = new PolledSocket?[256];
    private volatile bool _stopping;
    private int _awake = 1;
    private int _generation;

    /// <summary>Starts the thread.</summary>
    /// <exception cref="IOException">The process has no file descriptors left.</exception>
    public EventLoop()
    {
        _poll = SocketCalls.CreatePoll();
        try
        {
            _waker = SocketCalls.CreateWaker();
            SocketCalls.Watch(_poll, (int)_waker.DangerousGetHandle(), NobodysName);
        }
        catch
        {
            _waker?.Dispose();
            _poll.Dispose();
            throw;
        }
        _context = new LoopContext(this);
        _timers = new LoopTimers(this, TimeProvider.System);
        _thread = new Thread(Run) { IsBackground = true, Name = "kafka-io" };
        _thread.UnsafeStart();
    }

    /// <summary>The thread for one of the loop's connections that gets long responses.</summary>
    public BulkThread Bulk { get; } = new();

    /// <summary>Whether the current thread belongs to an event loop.</summary>
    public static bool IsCurrent => _current is not null;

    /// <summary>
    /// From here on the awaits of an asynchronous method resume on this thread if it belongs to a loop. The caller gets its own context back. Tasks
    /// started meanwhile also return to the loop, until they call <see cref="CurrentWork.MayBeLongAsync"/>.
    /// </summary>
    public static void Stay()
    {
        if (_current is { } loop)
        {
            SynchronizationContext.SetSynchronizationContext(loop._context);
        }
    }

    /// <summary>
    /// Ends the effect of <see cref="Stay"/>. The method's caller resumes inline; later awaits resume on the thread that completes them.
    /// </summary>
    public static void StayNoMore()
    {
        if (_current is not null)
        {
            SynchronizationContext.SetSynchronizationContext(null);
        }
    }

    /// <summary>Resumes on the loop's thread. Later awaits resume on the thread that completes them.</summary>
    public EnterAwaiter EnterAsync() => new(this);

    /// <summary>Starts watching a socket.</summary>
    /// <param name="socket">The socket.</param>
    /// <param name="descriptor">Its file descriptor, which must stay open during the call.</param>
    /// <exception cref="IOException">The socket cannot be watched, or the loop has been disposed.</exception>
    public void Add(PolledSocket socket, int descriptor)
    {
        lock (_gate)
        {
            if (_stopping)
            {
                throw new IOException("The server stops.");
            }
            if (descriptor >= _sockets.Length)
            {
                PolledSocket?[] larger = new PolledSocket?[Math.Max(descriptor + 1, 2 * _sockets.Length)];
                _sockets.CopyTo(larger, 0);
                Volatile.Write(ref _sockets, larger);
            }
            _sockets[descriptor] = socket;
            // The generation tells events of a closed socket from those of the next socket with the same file descriptor.
            socket.Generation = ++_generation;
            SocketCalls.Watch(_poll, descriptor, ((long)socket.Generation << 32) | (uint)descriptor);
        }
    }

    /// <summary>Stops watching a socket, unless another one has its file descriptor now.</summary>
    public void Remove(PolledSocket socket, int descriptor)
    {
        lock (_gate)
        {
            if (descriptor < _sockets.Length && _sockets[descriptor] == socket)
            {
                _sockets[descriptor] = null;
            }
        }
    }

    /// <summary>Creates a timer that calls back on the loop's thread.</summary>
    public LoopTimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        LoopTimer timer = new(_timers, callback, state);
        _timers.Set(timer, dueTime, period);
        return timer;
    }

    /// <summary>Wakes the loop if it is waiting. May be called on any thread.</summary>
    public void Wake()
    {
        if (Interlocked.Exchange(ref _awake, 1) != 0)
        {
            return;
        }
        try
        {
            SocketCalls.Wake(_waker);
        }
        catch (ObjectDisposedException)
        {
            // The loop has ended. The pool takes over.
        }
    }

    /// <summary>Ends the thread. All sockets must be closed.</summary>
    /// <exception cref="InvalidOperationException">The caller runs on the loop's thread.</exception>
    public void Dispose()
    {
        if (_current == this)
        {
            throw new InvalidOperationException("An event loop cannot wait for itself.");
        }
        lock (_gate)
        {
            if (_stopping)
            {
                return;
            }
            _stopping = true;
        }
        Wake();
        _thread.Join();
        _timers.End();
        _context.End();
        _waker.Dispose();
        _poll.Dispose();
    }

    private void Run()
    {
        _current = this;
        SharedThread.Role = ThreadRole.Loop;
        byte[] changes = GC.AllocateArray<byte>(ChangesBytes, pinned: true);
        while (!_stopping)
        {
            int count = SocketCalls.Wait(_poll, changes, MillisecondsToWait());
            Volatile.Write(ref _awake, 1);
            for (int i = 0; i < count; i++)
            {
                (uint events, long name) = SocketCalls.Change(changes, i);
                if (name != NobodysName && Find(name) is { } socket)
                {
                    socket.Signal(events);
                }
            }
            _timers.Run(_context);
            _context.Run();
            SynchronizationContext.SetSynchronizationContext(null);
        }
    }

    private PolledSocket? Find(long name)
    {
        PolledSocket?[] sockets = Volatile.Read(ref _sockets);
        PolledSocket? socket = sockets[(int)name];
        return socket?.Generation == (int)(name >> 32) ? socket : null;
    }

    // From here on new work wakes the loop. Earlier work is seen here.
    private int MillisecondsToWait()
    {
        Interlocked.Exchange(ref _awake, 0);
        return _context.IsEmpty && !_stopping ? _timers.UntilNext() : 0;
    }

    /// <summary>The awaiter of <see cref="EnterAsync"/>.</summary>
    internal readonly struct EnterAwaiter(EventLoop loop) : ICriticalNotifyCompletion
    {
        public bool IsCompleted => false;

        public EnterAwaiter GetAwaiter() => this;

        public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

        public void UnsafeOnCompleted(Action continuation) => loop._context.Post(
            static action =>
            {
                SynchronizationContext? context = SynchronizationContext.Current;
                SynchronizationContext.SetSynchronizationContext(null);
                ((Action)action!)();
                SynchronizationContext.SetSynchronizationContext(context);
            },
            continuation);

        public void GetResult()
        {
        }
    }
}
