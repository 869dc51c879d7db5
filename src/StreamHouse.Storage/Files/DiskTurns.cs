namespace StreamHouse.Storage.Files;

/// <summary>
/// Lets a node log go first on the disk that it shares with objects. A sync waits for all that the disk has taken before it, and the disk is idle
/// while the log prepares its next frame. So a <see cref="PacedTransfer"/> takes short steps, each right after a sync. Thread-safe.
/// </summary>
public sealed class DiskTurns(TimeProvider clock)
{
    internal const int ShortStepBytes = 128 << 10;
    private const int LongStepBytes = 1 << 20;

    private static readonly TimeSpan IntakeWindow = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan IntakePerStep = TimeSpan.FromMilliseconds(6);
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(0.7);
    private static readonly TimeSpan QuietPause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan InUseFor = TimeSpan.FromSeconds(1);

    private readonly object _gate = new();
    private long? _syncedAt;
    private long _loggedBytes;
    private (long Since, long LoggedBytes)? _wait;
    private (long Since, long LoggedBytes) _window = (clock.GetTimestamp(), 0);
    private volatile int _stepBytesMin = ShortStepBytes;

    /// <summary>Tells whether appends wait for uploads. Pauses would then slow the intake, and with it the uploads again.</summary>
    public Func<bool> AreUploadsAwaited { get; set; } = static () => false;

    /// <summary>The longest wait for a sync, in real time.</summary>
    internal TimeSpan PauseMax { get; init; } = TimeSpan.FromMilliseconds(4);

    /// <summary>The bytes that the log has synced so far.</summary>
    internal long LoggedBytes => Volatile.Read(ref _loggedBytes);

    /// <summary>The shortest step. It grows with the log's intake, because short steps cost the disk half as much again for each byte.</summary>
    internal int StepBytesMin => _stepBytesMin;

    /// <summary>Whether long transfers must take turns now. On Windows they never do, because its shortest pause lasts 16 ms.</summary>
    internal bool IsPacing => IsInUse() && !OperatingSystem.IsWindows() && !AreUploadsAwaited();

    /// <summary>Notes a write that the log has synced.</summary>
    internal void NoteSync(int bytes)
    {
        long now = clock.GetTimestamp();
        lock (_gate)
        {
            _syncedAt = now;
            Volatile.Write(ref _loggedBytes, _loggedBytes + bytes);
            MeasureIntake(now);
            TimeSpan pause = PauseMin * _stepBytesMin / ShortStepBytes;
            if (_wait is { } wait && (_loggedBytes >= wait.LoggedBytes || clock.GetElapsedTime(wait.Since, now) >= pause))
            {
                _wait = null;
                Monitor.PulseAll(_gate);
            }
        }
    }

    /// <summary>Blocks until a sync ends that reaches a number of <see cref="LoggedBytes"/>, or follows a short pause.</summary>
    internal void WaitForTurn(long loggedBytes)
    {
        lock (_gate)
        {
            _wait ??= (clock.GetTimestamp(), loggedBytes);
            bool isSyncNear = _syncedAt is { } at && clock.GetElapsedTime(at) < PauseMax;
            if (!Monitor.Wait(_gate, isSyncNear ? PauseMax : QuietPause))
            {
                _wait = null;
            }
        }
    }

    private void MeasureIntake(long now)
    {
        TimeSpan age = clock.GetElapsedTime(_window.Since, now);
        if (age >= IntakeWindow)
        {
            _stepBytesMin = (int)Math.Clamp((_loggedBytes - _window.LoggedBytes) * (IntakePerStep / age), ShortStepBytes, LongStepBytes);
            _window = (now, _loggedBytes);
        }
    }

    private bool IsInUse()
    {
        lock (_gate)
        {
            return _syncedAt is { } at && clock.GetElapsedTime(at) < InUseFor;
        }
    }
}
