using StreamHouse.Contracts.Cluster;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Leading;

/// <summary>Knows which nodes this leader hears. It stores nothing, so each leader begins anew. Thread-safe.</summary>
internal sealed class RollCall(RosterBook book, TimeProvider clock)
{
    /// <summary>Nodes signal once a second.</summary>
    public static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, (NodeSignal Signal, long At)> _heard = [];
    private readonly long _began = clock.GetTimestamp();

    /// <summary>How long this leader has listened.</summary>
    public TimeSpan Age => clock.GetElapsedTime(_began);

    /// <summary>Returns whether the signal changes what the leader may do.</summary>
    public bool Hear(NodeSignal signal)
    {
        lock (_lock)
        {
            NodeStatus? before = book.Roster?.Find(signal.Id) is { } node && node.Run == signal.Run ? StatusOf(node) : null;
            if (before is null)
            {
                return false;
            }
            _heard[signal.Id] = (signal, clock.GetTimestamp());
            return !before.IsLive || (before.Signal!.IsFull, before.Signal.HasRegisteredFiles) != (signal.IsFull, signal.HasRegisteredFiles);
        }
    }

    /// <summary>The nodes that have not left, by id.</summary>
    public IReadOnlyDictionary<int, NodeStatus> List() =>
        book.Roster!.Nodes.Where(node => node.State != NodeState.Left).ToDictionary(node => node.Id, StatusOf);

    /// <summary>See <see cref="ClusterNews.MajorityTime"/>. One clock decides only if the cluster has no other.</summary>
    public DateTimeOffset? ReadMajorityTime()
    {
        lock (_lock)
        {
            NodeStatus[] nodes = [.. List().Values];
            DateTimeOffset[] times =
                [.. nodes.Where(n => n.IsLive).Select(n => n.Signal!.Time + clock.GetElapsedTime(_heard[n.Id].At)).OfType<DateTimeOffset>().Order()];
            return times.Length > 1 || (times.Length == 1 && nodes.Count(n => !n.IsGone) == 1) ? times[(times.Length - 1) / 2] : null;
        }
    }

    public NodeStatus StatusOf(RosterEntry node)
    {
        lock (_lock)
        {
            bool wasHeard = _heard.TryGetValue(node.Id, out (NodeSignal Signal, long At) last);
            TimeSpan silence = wasHeard ? clock.GetElapsedTime(last.At) : Age;
            bool isCurrent = wasHeard && last.Signal.Run == node.Run && node.State != NodeState.Left;
            return new(node, isCurrent ? last.Signal : null, isCurrent && silence < SilenceMax, silence > book.Options.ReplaceAfter);
        }
    }
}
