using StreamHouse.Broker.Async;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Leading;
using StreamHouse.Replication.Rosters;
using StreamHouse.Replication.Routing;

namespace StreamHouse.Replication.Nodes;

/// <summary>Signals to the leader that this process lives, and takes the news from the reply.</summary>
internal sealed class NodeReporter(NodeParts node, MetadataReplica? replica)
{
    private static readonly LeaderCall Report = new(CallNames.Report, MayRepeat: true)
    {
        Limit = 3 * Newsroom.WaitMax,
        DoubtAfter = 1.5 * Newsroom.WaitMax,
    };

    private ClusterNews _known = new(0, 0, null, null);

    /// <summary>Called after each reply with news.</summary>
    public Action? Heard { get; init; }

    /// <summary>Whether a leader has sent its roster and report.</summary>
    public bool HasNews => _known.Number > 0;

    public void Start() => node.Tasks.Repeat("signal to the leader", new AsyncSignal(node.Tasks.Clock), StepAsync);

    private async Task<TimeSpan> StepAsync(CancellationToken ct)
    {
        RosterBook book = node.Book;
        NodeSignal signal = new(book.Id, book.Run, book.Options.Shape)
        {
            AppliedIndex = replica is null ? 0 : (await replica.GetStatusAsync()).AppliedIndex,
            FreeBytes = node.Ports.Folder?.FreeBytes,
            IsFull = node.Copies.Holder?.IsFull ?? false,
            IsStalled = replica?.WriteDuration > RollCall.SilenceMax,
            HasRegisteredFiles = node.Keeper?.HasScanned ?? true,
            Time = node.Tasks.Clock.GetUtcNow(),
            KnownTerm = _known.Term,
            KnownNumber = _known.Number,
            KnownMark = node.Mark.Value,
        };
        long askedAt = node.Tasks.Clock.GetTimestamp();
        ClusterNews news = await node.Leader.AskAsync<ClusterNews>(Report, signal, ct);
        node.Mark = new(news.Mark, askedAt);
        node.MajorityTime.Hear(news.MajorityTime);
        book.Kept.Learn(news.Kept);
        if (news is { Roster: { } roster, Report: { } report })
        {
            book.News = report;
            book.Adopt(roster);
            _known = news;
            Heard?.Invoke();
        }
        return TimeSpan.Zero;
    }
}
