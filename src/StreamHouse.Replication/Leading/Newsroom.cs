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
    private ClusterNews _news = new(term, 0, null, null);
    private long _publishedAt;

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
        }
    }

    public async Task<ClusterNews> WaitAsync(NodeSignal signal, CancellationToken ct)
    {
        long known = signal.KnownTerm == term ? signal.KnownNumber : 0;
        Task changed;
        lock (_lock)
        {
            changed = _news.Number > known ? Task.CompletedTask : _changed.Task;
        }
        using CancellationTokenSource late = new(WaitMax, tasks.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, ct, tasks.Stopping);
        await changed.EndsAsync(either.Token);
        DateTimeOffset? time = ReadTime?.Invoke();
        lock (_lock)
        {
            return tasks.Stopping.IsCancellationRequested ? throw NodeUnavailableException.NotLeader()
                : _news.Number > known ? _news with { MajorityTime = time }
                : new(term, known, null, null) { MajorityTime = time };
        }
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
