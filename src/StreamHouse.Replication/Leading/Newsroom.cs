using StreamHouse.Broker.Async;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Leading;

/// <summary>Holds the leader's newest roster and report. Processes wait here, so that they hear of a change at once. Thread-safe.</summary>
internal sealed class Newsroom(long term, NodeTasks tasks)
{
    /// <summary>The longest wait, and so the time between two signals of a node.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    /// <summary>Changes of mere counts are published this often.</summary>
    private static readonly TimeSpan CountsInterval = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _changedOrMarked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ClusterNews _news = new(term, 0, null, null);
    private long _publishedAt;
    private long _mark = term << 32;
    private (long At, TimeSpan Left) _firstSession = (tasks.Clock.GetTimestamp(), TimeSpan.Zero);

    /// <summary>Returns <see cref="ClusterNews.MajorityTime"/>.</summary>
    public Func<DateTimeOffset?>? ReadTime { get; set; }

    public void Publish(Roster roster, NodesReport report)
    {
        lock (_lock)
        {
            if (_news is { Roster: { } known, Report: { } last } && known.Version == roster.Version
                && (IsSame(last, report, static n => n) || (IsSame(last, report, Essence) && tasks.Clock.GetElapsedTime(_publishedAt) < CountsInterval)))
            {
                return;
            }
            (_news, _publishedAt) = (new(term, _news.Number + 1, roster, report), tasks.Clock.GetTimestamp());
            Invariant.Check(!_changed.Task.IsCompleted, "Each piece of news wakes its own waiters.");
            _changed.SetResult();
            _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            WakeMarked();
        }
    }

    /// <summary>Changes <see cref="ClusterNews.Mark"/>.</summary>
    public void NoteChange()
    {
        lock (_lock)
        {
            _mark++;
            WakeMarked();
        }
    }

    /// <summary>Notes the time until the first session expires. That changes no row, so only a poll finds it.</summary>
    public void NoteExpiry(TimeSpan left)
    {
        lock (_lock)
        {
            _firstSession = (tasks.Clock.GetTimestamp(), left);
        }
    }

    public async Task<ClusterNews> WaitAsync(NodeSignal signal, CancellationToken ct)
    {
        long known = signal.KnownTerm == term ? signal.KnownNumber : 0;
        Task changed;
        lock (_lock)
        {
            changed = _news.Number > known || HasOldMark(signal) ? Task.CompletedTask
                : signal.KnownMark is null ? _changed.Task
                : _changedOrMarked.Task;
        }
        using CancellationTokenSource late = new(WaitMax, tasks.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, ct, tasks.Stopping);
        await changed.EndsAsync(either.Token);
        DateTimeOffset? time = ReadTime?.Invoke();
        lock (_lock)
        {
            if (tasks.Stopping.IsCancellationRequested)
            {
                throw NodeUnavailableException.NotLeader();
            }

            // A process without a mark polls, and waits here for a whole second. So a series of changes causes no series of calls.
            bool mayExpire = _firstSession.Left - tasks.Clock.GetElapsedTime(_firstSession.At) < HeardMark.Lifetime;
            ClusterNews news = _news.Number > known ? _news : new(term, known, null, null);
            return news with { MajorityTime = time, Mark = mayExpire || HasOldMark(signal) ? null : _mark };
        }
    }

    private bool HasOldMark(NodeSignal signal) => signal.KnownMark is { } mark && mark != _mark;

    private void WakeMarked()
    {
        _changedOrMarked.SetResult();
        _changedOrMarked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private static NodeReport Essence(NodeReport node) => node with
    {
        EntriesBehind = 0,
        Copies = 0,
        CopyBytes = 0,
        FreeBytes = 0,
        Progress = "",
        ScarceObjects = 0,
        OwedCopies = node.OwedCopies > 0 ? 1 : node.OwedCopies,
    };

    private static bool IsSame(NodesReport a, NodesReport b, Func<NodeReport, NodeReport> part) =>
        (a.MissingCopies > 0, a.LostObjects) == (b.MissingCopies > 0, b.LostObjects) && a.Nodes.Select(part).SequenceEqual(b.Nodes.Select(part));
}
