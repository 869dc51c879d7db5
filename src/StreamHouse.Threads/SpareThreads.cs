using System.Runtime.CompilerServices;

namespace StreamHouse.Threads;

/// <summary>
/// A few threads that take work only while they are idle, so no work waits for them. Waking one costs one context switch. The pool needs about five,
/// because each of its threads wakes another one when it takes work. Thread-safe.
/// </summary>
internal static class SpareThreads
{
    public const int CountMax = 4;

    private static readonly Lock Gate = new();
    private static readonly Stack<Spare> Idle = [];
    private static int _count;

    /// <summary>Runs work on one of the threads, or on the pool if all are busy.</summary>
    public static void Run(Action work)
    {
        Spare? spare;
        bool isNew;
        lock (Gate)
        {
            isNew = !Idle.TryPop(out spare) && _count < CountMax;
            _count += isNew ? 1 : 0;
        }
        if (isNew)
        {
            spare = new();
            new Thread(spare.Serve) { Name = "chain", IsBackground = true }.UnsafeStart();
        }
        if (spare is null)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static queued => queued(), work, preferLocal: false);
        }
        else
        {
            spare.Give(work);
        }
    }

    private sealed class Spare
    {
        private readonly ThreadSemaphore _given = ThreadSemaphore.ForThisSystem();
        private Action? _work;

        public void Give(Action work)
        {
            _work = work;
            _given.Release();
        }

        public void Serve()
        {
            while (true)
            {
                _given.Wait();
                RunGiven();
                lock (Gate)
                {
                    Idle.Push(this);
                }
            }
        }

        // An idle thread must keep no reference to its last work.
        [MethodImpl(MethodImplOptions.NoInlining)]
        private void RunGiven() => Interlocked.Exchange(ref _work, null)!();
    }
}
