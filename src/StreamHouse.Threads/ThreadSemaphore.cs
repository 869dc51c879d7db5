using System.Runtime.InteropServices;

namespace StreamHouse.Threads;

/// <summary>A semaphore that dedicated threads wait on without spinning. It holds no handle of the system.</summary>
internal abstract partial class ThreadSemaphore
{
    public static ThreadSemaphore ForThisSystem() => OperatingSystem.IsLinux() ? new Linux() : new Portable();

    /// <summary>Lets one call of <see cref="Wait"/> return, now or later.</summary>
    public abstract void Release();

    public abstract void Wait();

    internal sealed class Portable : ThreadSemaphore
    {
        private readonly object _gate = new();
        private int _count;

        public override void Release()
        {
            lock (_gate)
            {
                _count++;
                Monitor.Pulse(_gate);
            }
        }

        public override void Wait()
        {
            lock (_gate)
            {
                while (_count == 0)
                {
                    Monitor.Wait(_gate);
                }
                _count--;
            }
        }
    }

    // .NET wakes a thread while it holds a mutex that this thread needs first. That often costs two more context switches.
    private sealed partial class Linux : ThreadSemaphore
    {
        // More than sem_t takes in glibc and in musl.
        private readonly long[] _semaphore = GC.AllocateArray<long>(16, pinned: true);

        public Linux() => _ = sem_init(_semaphore, 0, 0);

        public override void Release() => _ = sem_post(_semaphore);

        public override void Wait()
        {
            while (sem_wait(_semaphore) != 0)
            {
                // A signal has interrupted the wait.
            }
        }

        [LibraryImport("libc")]
        private static partial int sem_init(Span<long> semaphore, int isShared, uint count);

        [LibraryImport("libc")]
        private static partial int sem_post(Span<long> semaphore);

        [LibraryImport("libc")]
        private static partial int sem_wait(Span<long> semaphore);
    }
}
