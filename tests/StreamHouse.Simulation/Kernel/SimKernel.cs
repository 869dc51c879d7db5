using System.Diagnostics;

namespace StreamHouse.Simulation.Kernel;

/// <summary>
/// Runs everything on one thread in virtual time. The seed chooses the order of ready work. If nothing is ready, time advances to the next timer.
/// The kernel is the current task scheduler, and each piece of work sees its process's synchronization context, so that every await resumes
/// here.
/// </summary>
internal sealed class SimKernel
{
    private readonly TimerQueue _timers = new();
    private readonly List<Work> _ready = [];
    private readonly SimRandom _order;
    private readonly SimScheduler _scheduler;
    private Thread? _thread;
    private Exception? _failure;
    private Exception? _escape;
    private long _nowTicks;
    private long _sequence;

    public SimKernel(ulong seed, TextWriter? everything = null)
    {
        Seed = seed;
        SimRandom random = new(seed);
        _order = random.Fork();
        Random = random;
        Trace = new SimTrace(this, everything);
        World = new SimProcess(this, "world", random.Fork());
        _scheduler = new SimScheduler(this);
    }

    /// <summary>Virtual time since the start.</summary>
    public TimeSpan Now => TimeSpan.FromTicks(_nowTicks);

    /// <summary>The part of <see cref="Now"/> that has passed in leaps.</summary>
    public TimeSpan Leapt { get; private set; }

    /// <summary>The generator from which the parts of the world fork theirs, in a fixed order.</summary>
    public SimRandom Random { get; }

    public ulong Seed { get; }

    public SimTrace Trace { get; }

    /// <summary>Runs everything that never crashes or pauses: disks, stores, the network, and the scenario itself.</summary>
    public SimProcess World { get; }

    /// <summary>Number of pieces of work that ran.</summary>
    public long Steps { get; private set; }

    /// <summary>Whether work has run on another thread.</summary>
    public bool HasEscape => Volatile.Read(ref _escape) is not null;

    /// <summary>Called after each piece of work, if set.</summary>
    public Action? AfterStep { get; set; }

    /// <summary>Runs <paramref name="main"/> in the world until it completes.</summary>
    /// <exception cref="SimulationEscapeException">Work ran on another thread.</exception>
    /// <exception cref="SimulationStuckException">
    /// Nothing is left to do but <paramref name="main"/> has not completed, or it exceeded the limit of steps or virtual time.
    /// </exception>
    public void Run(Func<Task> main, long stepsMax = long.MaxValue, TimeSpan? timeMax = null)
    {
        SynchronizationContext? before = SynchronizationContext.Current;
        _thread = Thread.CurrentThread;
        Task loop = new(() => Loop(main, stepsMax, timeMax ?? TimeSpan.MaxValue));
        try
        {
            loop.RunSynchronously(_scheduler);
        }
        finally
        {
            _thread = null;
            SynchronizationContext.SetSynchronizationContext(before);
        }
        loop.GetAwaiter().GetResult();
    }

    /// <summary>Ends the run with a failure.</summary>
    public void Fail(Exception cause)
    {
        Trace.Add("kernel", $"failed: {cause.GetType().Name}: {cause.Message}");
        _failure ??= cause;
    }

    /// <summary>Calls back in a process after a delay.</summary>
    public SimTimer Schedule(SimProcess process, TimeSpan delay, SendOrPostCallback callback, object? state)
    {
        CheckThread("A timer was set");
        SimTimer timer = new(process, callback, state);
        Arm(timer, delay.Ticks);
        return timer;
    }

    /// <summary>Completes after a delay in the world's time, independent of the caller's clock.</summary>
    public Task DelayAsync(TimeSpan delay)
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Schedule(World, delay, static d => ((TaskCompletionSource)d!).TrySetResult(), done);
        return done.Task;
    }

    /// <summary>Moves all clocks ahead at once, as if the whole world had been suspended. All timers of that time are due together.</summary>
    public void Leap(TimeSpan time)
    {
        Trace.Add("kernel", $"leaps by {time}");
        _nowTicks += time.Ticks;
        Leapt += time;
    }

    public IEnumerable<SimTimer> TimersOf(SimProcess process) => _timers.All.Where(timer => timer.Process == process);

    internal void Arm(SimTimer timer, long delayTicks)
    {
        (timer.Due, timer.Sequence) = (_nowTicks + Math.Max(0, delayTicks), _sequence++);
        _timers.Add(timer);
    }

    internal void Disarm(SimTimer timer)
    {
        if (timer.Slot >= 0 && CheckThread("A timer was cancelled"))
        {
            _timers.Remove(timer);
        }
    }

    internal void Post(SimProcess process, SendOrPostCallback callback, object? state)
    {
        if (CheckThread("Work resumed"))
        {
            _ready.Add(new Work(process, callback, state));
        }
    }

    /// <summary>Detects work on another thread. It fails the run on the kernel's own thread.</summary>
    /// <returns>Whether the caller runs on the kernel's thread.</returns>
    internal bool CheckThread(string what)
    {
        if (Thread.CurrentThread == _thread)
        {
            return true;
        }
        // After the run has ended, ignore work that crashed processes have left behind.
        if (_thread is not null)
        {
            Volatile.Write(ref _escape, new SimulationEscapeException($"{what} on thread {Environment.CurrentManagedThreadId}:{Environment.NewLine}{new StackTrace(1)}"));
        }
        return false;
    }

    private void Loop(Func<Task> main, long stepsMax, TimeSpan timeMax)
    {
        Task? ending = null;
        Post(World, _ => ending = main(), null);
        while (ending is not { IsCompleted: true })
        {
            ThrowIfFailed();
            if (_ready.Count == 0 && !AdvanceTime())
            {
                throw WhyStuck();
            }
            if (_ready.Count > 0)
            {
                RunOne();
                AfterStep?.Invoke();
            }
            if (Steps > stepsMax || Now - Leapt > timeMax)
            {
                throw new SimulationStuckException($"No end after {Steps} steps; it is {Now}.");
            }
        }
        ThrowIfFailed();
        ending.GetAwaiter().GetResult();
    }

    private Exception WhyStuck() => Volatile.Read(ref _escape)
        ?? new SimulationStuckException($"Nothing is left to do at {Now}, but the run has not ended. Work may be waiting for another thread.");

    private void RunOne()
    {
        int chosen = _ready.Count == 1 ? 0 : _order.Next(_ready.Count);
        Work work = _ready[chosen];
        _ready[chosen] = _ready[^1];
        _ready.RemoveAt(_ready.Count - 1);
        if (!work.Process.MayRun(work))
        {
            return;
        }
        Steps++;
        SynchronizationContext.SetSynchronizationContext(work.Process.Context);
        try
        {
            work.Callback(work.State);
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }

    // All timers that are due at the same moment become ready together.
    private bool AdvanceTime()
    {
        while (_timers.TryPeek(out SimTimer timer))
        {
            if (_ready.Count > 0 && timer.Due > _nowTicks)
            {
                return true;
            }
            _timers.Remove(timer);
            if (timer.Process.Alive)
            {
                _nowTicks = Math.Max(_nowTicks, timer.Due);
                _ready.Add(new Work(timer.Process, timer.Callback, timer.State));
            }
        }
        return _ready.Count > 0;
    }

    private void ThrowIfFailed()
    {
        if ((Volatile.Read(ref _escape) ?? _failure) is { } failure)
        {
            System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(failure);
        }
    }

    internal readonly record struct Work(SimProcess Process, SendOrPostCallback Callback, object? State);

    private sealed class SimScheduler : TaskScheduler
    {
        private readonly SimKernel _kernel;
        private readonly SendOrPostCallback _execute;

        public SimScheduler(SimKernel kernel)
        {
            _kernel = kernel;
            _execute = t => TryExecuteTask((Task)t!);
        }

        protected override void QueueTask(Task task) =>
            _kernel.Post((SynchronizationContext.Current as SimContext)?.Process ?? _kernel.World, _execute, task);

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) =>
            !taskWasPreviouslyQueued && Thread.CurrentThread == _kernel._thread && TryExecuteTask(task);

        protected override IEnumerable<Task> GetScheduledTasks() => [];
    }
}

/// <summary>The run cannot end, because something waits for an event that never comes.</summary>
public sealed class SimulationStuckException(string message) : Exception(message);
