using System.Diagnostics;

namespace StreamHouse.Tests.Stress;

/// <summary>
/// Runs two actions at the same moment on two threads, over and over, to hit the few instructions between a check and a wait. Measures how long the
/// actions take, and begins one at every moment of the other in turn.
/// </summary>
/// <remarks>
/// A thread that waits soon sleeps. So on a busy machine both have processor time left when a round begins, and run at once.
/// </remarks>
internal sealed class TwoThreads : IDisposable
{
    private static readonly long Microsecond = Stopwatch.Frequency / 1_000_000;

    private readonly Thread _thread;
    private readonly Random _random = new(1);
    private readonly ManualResetEventSlim _called = new(false, spinCount: 0);
    private readonly ManualResetEventSlim _ready = new(false, spinCount: 0);
    private readonly ManualResetEventSlim _finished = new(false, spinCount: 0);
    private Action? _second;
    private long _startSecond;
    private long _firstTakes = Microsecond;
    private long _secondTakes = Microsecond;

    public TwoThreads()
    {
        _thread = new Thread(Run) { IsBackground = true, Name = "second thread of a stress test" };
        _thread.Start();
    }

    /// <summary>Numbers rounds for some time. <c>./test.sh --long</c> makes seconds into minutes.</summary>
    public static IEnumerable<int> Rounds(double seconds)
    {
        var time = Stopwatch.StartNew();
        bool isLong = Tier.IsLong;
        var limit = TimeSpan.FromSeconds(isLong ? 60 * seconds : seconds);
        for (int round = 1; time.Elapsed < limit; round++)
        {
            yield return round;
        }
    }

    /// <summary>Waits for another thread, and notices at once if it is quick.</summary>
    public static void SpinUntil(Func<bool> condition, Func<string> expectation)
    {
        for (long began = Stopwatch.GetTimestamp(); !condition();)
        {
            long waited = Stopwatch.GetTimestamp() - began;
            if (waited > 1000 * Microsecond)
            {
                Eventually.True(condition, expectation());
            }
            else if (waited > 50 * Microsecond)
            {
                Thread.Yield();
            }
        }
    }

    /// <summary>Waits for up to two microseconds.</summary>
    public static void PauseBriefly(Random random) => SpinUntil(Stopwatch.GetTimestamp() + random.NextInt64(2 * Microsecond));

    /// <summary>Runs both actions. Returns when both have ended.</summary>
    public void Run(Action first, Action second)
    {
        _second = second;
        _called.Set();
        Await(_ready);

        // From "the second ends as the first begins" to "the second begins as the first ends".
        long later = _random.NextInt64(-_secondTakes, _firstTakes + 1);
        long start = Stopwatch.GetTimestamp() + (Microsecond / 2);
        Volatile.Write(ref _startSecond, start + Math.Max(0, later));
        RunAt(start + Math.Max(0, -later), first, ref _firstTakes);
        Await(_finished);
    }

    public void Dispose()
    {
        _second = null;
        _called.Set();
        _thread.Join();
        _called.Dispose();
        _ready.Dispose();
        _finished.Dispose();
    }

    private void Run()
    {
        while (true)
        {
            Await(_called);
            if (_second is not { } second)
            {
                return;
            }
            _startSecond = 0;
            _ready.Set();
            long start;
            while ((start = Volatile.Read(ref _startSecond)) == 0)
            {
                // The first thread is about to begin.
            }
            RunAt(start, second, ref _secondTakes);
            _finished.Set();
        }
    }

    private static void Await(ManualResetEventSlim signal)
    {
        for (long until = Stopwatch.GetTimestamp() + (50 * Microsecond); !signal.IsSet && Stopwatch.GetTimestamp() < until;)
        {
            // Sleeping and waking takes longer than most rounds.
        }
        signal.Wait();
        signal.Reset();
    }

    // Follows the median of the durations, because a thread may lose its processor for milliseconds.
    private static void RunAt(long start, Action action, ref long takes)
    {
        SpinUntil(start);
        long began = Stopwatch.GetTimestamp();
        action();
        long step = (takes / 16) + 1;
        takes += Stopwatch.GetTimestamp() - began > takes ? step : -step;
    }

    private static void SpinUntil(long timestamp)
    {
        while (Stopwatch.GetTimestamp() < timestamp)
        {
            // A thread that yields would miss the moment.
        }
    }
}
