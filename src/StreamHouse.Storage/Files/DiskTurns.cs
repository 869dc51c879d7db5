using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Storage.Files;

/// <summary>
/// Lets a node log go first on the disk that it shares with objects. A sync waits for all that the disk has taken before it. So while the log is in
/// use, long transfers take short steps with pauses. Thread-safe.
/// </summary>
public sealed class DiskTurns(TimeProvider clock)
{
    private const int StepBytesMin = 128 << 10;

    // Objects must be written faster than the log fills.
    private const int Lead = 3;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan InUseFor = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Memory = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private long? _syncedAt;
    private double _bytesPerPause;

    /// <summary>Tells whether appends wait for uploads. Pauses would then slow the intake, and with it the uploads again.</summary>
    public Func<bool> AreUploadsAwaited { get; set; } = static () => false;

    /// <summary>Notes a write that the log has synced.</summary>
    internal void NoteSync(int bytes)
    {
        long now = clock.GetTimestamp();
        lock (_lock)
        {
            TimeSpan since = _syncedAt is { } at ? clock.GetElapsedTime(at, now) : Memory;
            (_syncedAt, _bytesPerPause) = (now, (_bytesPerPause * Math.Max(0, 1 - (since / Memory))) + (bytes * (Pause / Memory)));
        }
    }

    /// <summary>Blocks until the next step of a long transfer may begin. Returns its size, which is aligned if the wanted size is.</summary>
    internal int WaitForStep(int wanted)
    {
        double bytes;
        lock (_lock)
        {
            bool isInUse = _syncedAt is { } at && clock.GetElapsedTime(at) < InUseFor;
            bytes = isInUse ? Math.Max(StepBytesMin, Lead * _bytesPerPause) : double.MaxValue;
        }

        // A log with that much data needs throughput more than a low latency. On Windows, the shortest pause lasts 16 ms.
        if (bytes > 8 * StepBytesMin || OperatingSystem.IsWindows() || AreUploadsAwaited())
        {
            return wanted;
        }
        Thread.Sleep(Pause);
        return Math.Min(wanted, AlignedMemory.RoundDown((int)bytes));
    }
}
