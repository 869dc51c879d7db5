using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Storage.Files;

/// <summary>One long read or write that takes turns with the node log. Its steps grow with the log's intake. Blocking; for one caller.</summary>
internal sealed class PacedTransfer(DiskTurns turns)
{
    // Objects must be written faster than the log fills.
    private const double Lead = 1.2;

    private long _loggedBytes = turns.LoggedBytes;
    private double _owedBytes;

    /// <summary>
    /// Whether the log has taken little since the last step. The caller then syncs its step, because the log's next sync would otherwise flush it.
    /// </summary>
    public bool HasIdleDisk { get; private set; }

    /// <summary>Whether appends wait for uploads.</summary>
    public bool IsAwaited => turns.AreUploadsAwaited();

    /// <summary>Returns the size of the next step, which is aligned if the wanted size is. The caller prepares the step before its turn.</summary>
    public int NextStep(int wanted) =>
        turns.IsPacing ? Math.Min(wanted, AlignedMemory.RoundDown((int)Math.Clamp(_owedBytes, turns.StepBytesMin, int.MaxValue))) : wanted;

    /// <summary>Blocks until a step may begin.</summary>
    public void WaitForTurn(int bytes)
    {
        bool isPacing = turns.IsPacing;
        _owedBytes = isPacing ? Math.Max(0, _owedBytes - bytes) : 0;

        // A transfer that is a whole step behind must catch up.
        if (isPacing && _owedBytes < bytes)
        {
            turns.WaitForTurn(_loggedBytes + (long)(turns.StepBytesMin / Lead));
        }
        long logged = turns.LoggedBytes;
        _owedBytes += Lead * (logged - _loggedBytes);
        _loggedBytes = logged;
        HasIdleDisk = isPacing && _owedBytes < DiskTurns.ShortStepBytes / 4;
    }
}
