using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Partitions;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.Broker.Mirroring.Following;

/// <summary>
/// A led partition's reading of one partition of a source. A <see cref="LinkReader{T}"/> gives it to one fetcher at a time, and only that fetcher
/// calls the abstract methods. Any thread may read and change the report.
/// </summary>
/// <param name="writer">The local partition.</param>
/// <param name="sourceTopic">The topic's name at the source.</param>
/// <param name="first">The report to begin with.</param>
/// <param name="clock">The clock.</param>
internal abstract class Follower(PartitionWriter writer, string sourceTopic, LinkReport first, TimeProvider clock)
{
    private const int ProblemCharsMax = 500;
    private static readonly TimeSpan SpaceWaitMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SpacePause = TimeSpan.FromMilliseconds(3);

    private readonly Lock _lock = new();
    private LinkReport _report = first;

    // The source's end at some time. The partition had everything of that time once it has reached it.
    private (long Offset, DateTimeOffset At)? _goal;
    private volatile bool _isEnded;
    private volatile bool _isChecked;

    public PartitionWriter Writer => writer;

    public RemotePartition Source { get; } = new(sourceTopic, writer.Partition.Partition);

    /// <summary>The source's topic id and leader epoch, as the fetcher has last seen them.</summary>
    public RemoteRead Target { get; set; }

    /// <summary>The attempts in a row that have failed.</summary>
    public int Failures { get; set; }

    /// <summary>Whether the fetcher's source is known to continue what was read so far.</summary>
    public bool IsChecked
    {
        get => _isChecked;
        set => _isChecked = value;
    }

    public bool IsEnded => _isEnded || !writer.IsOpen;

    /// <summary>Whether to fetch for it now.</summary>
    public virtual bool IsWanted => !IsEnded && !IsStop(Report.State);

    /// <summary>The limit of its bytes per second. Null for none.</summary>
    public virtual ByteRate? Rate => null;

    /// <summary>What the operator can do if the source lacks this partition, as after its return from a copy.</summary>
    public virtual string? CureOfShrunkSource => null;

    /// <summary>The next offset to fetch.</summary>
    public abstract long Position { get; }

    public LinkReport Report
    {
        get
        {
            lock (_lock)
            {
                return _report.Problem is null && Warning is { } warning ? _report with { Problem = warning } : _report;
            }
        }
    }

    /// <summary>A problem that does not stop the reading.</summary>
    protected virtual string? Warning => null;

    protected TimeProvider Clock => clock;

    /// <summary>Whether a partition stays in this state until something else changes.</summary>
    public static bool IsStop(MirroringState state) => state is MirroringState.Failed or MirroringState.Behind or MirroringState.Diverged;

    /// <summary>Makes a reason fit to be stored and shown.</summary>
    public static string Shorten(string problem) => ForeignText.Printable(string.Concat(problem.EnumerateRunes().Take(ProblemCharsMax)));

    /// <summary>Stores the records of a response.</summary>
    /// <param name="fetched">The response.</param>
    /// <param name="receivedAt">When it arrived, as a timestamp of the clock.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <returns>False if some were left, because the partition has no space or has stopped.</returns>
    public abstract Task<bool> TakeAsync(RemoteBatches fetched, long receivedAt, CancellationToken ct);

    /// <summary>Handles a position that is not in the source's log.</summary>
    /// <param name="logStart">The source's log start.</param>
    /// <param name="highWatermark">Its high watermark.</param>
    /// <param name="receivedAt">When they arrived, as a timestamp of the clock.</param>
    /// <param name="ct">Cancels the call.</param>
    public abstract Task OnOutOfRangeAsync(long logStart, long highWatermark, long receivedAt, CancellationToken ct);

    public void End() => _isEnded = true;

    /// <summary>Notes why it does not read. A stop stays until <see cref="Restart"/>.</summary>
    public void Stall(MirroringState state, string problem)
    {
        lock (_lock)
        {
            _report = IsStop(_report.State) ? _report : _report with { State = state, Problem = Shorten(problem) };
        }
    }

    /// <summary>Ends the state <see cref="MirroringState.Failed"/>.</summary>
    public void Restart()
    {
        lock (_lock)
        {
            _report = _report.State == MirroringState.Failed ? _report with { State = MirroringState.Starting, Problem = null } : _report;
        }
    }

    /// <summary>Notes the source's end, before its records are stored.</summary>
    /// <param name="sourceOffset">The high watermark.</param>
    /// <param name="isFresh">Whether the partition has nothing that could be outdated.</param>
    protected void NoteSource(long sourceOffset, bool isFresh = false)
    {
        lock (_lock)
        {
            _goal = _goal?.Offset <= sourceOffset ? _goal : (sourceOffset, clock.GetUtcNow());
            _report = _report with { SourceOffset = sourceOffset, CompleteAt = isFresh ? clock.GetUtcNow() : _report.CompleteAt };
        }
    }

    /// <summary>Notes the position after a response.</summary>
    protected void NoteProgress(long offset, long receivedAt, bool isTaken)
    {
        lock (_lock)
        {
            DateTimeOffset? completeAt = offset >= _report.SourceOffset ? clock.GetUtcNow() - clock.GetElapsedTime(receivedAt)
                : offset >= _goal?.Offset ? _goal.Value.At
                : null;
            _goal = completeAt is null ? _goal : null;
            _report = _report with { Offset = offset, CompleteAt = completeAt ?? _report.CompleteAt };
            _report = isTaken && !IsStop(_report.State) ? _report with { State = MirroringState.Copying, Problem = null } : _report;
        }
    }

    /// <summary>Waits a moment for space. Returns false if the response has waited too long, so that other partitions get their turn.</summary>
    protected async Task<bool> AwaitSpaceAsync(long receivedAt, CancellationToken ct)
    {
        TimeSpan waited = clock.GetElapsedTime(receivedAt);
        if (waited >= SpaceWaitMax)
        {
            Stall(MirroringState.Waiting, "This cluster cannot store the records now. Check its health.");
            return false;
        }
        await Task.Delay(SpacePause + (waited / 16), clock, ct);
        return true;
    }
}
