namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>Decides when a <see cref="FileLog"/> replaces all its files. Otherwise a quiet log would keep dropped entries for ever.</summary>
internal sealed class LogErasure(TimeSpan interval, TimeProvider clock)
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(10);

    private long _last = clock.GetTimestamp();

    // A process does not know when the last erasure was.
    private TimeSpan _pause = interval < WaitMax ? interval : WaitMax;
    private bool _hasChanged = true;

    /// <summary>How often an idle log calls <see cref="TryBegin"/>.</summary>
    public TimeSpan CheckInterval => (interval < WaitMax ? interval : WaitMax) / 4;

    public void NoteChange() => _hasChanged = true;

    /// <summary>Returns true if an erasure is due.</summary>
    public bool TryBegin()
    {
        if (clock.GetElapsedTime(_last) < _pause)
        {
            return false;
        }
        bool isDue = _hasChanged;
        (_last, _pause, _hasChanged) = (clock.GetTimestamp(), interval, false);
        return isDue;
    }
}
