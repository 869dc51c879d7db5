using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Nodes;

/// <summary>
/// Notices a copy from a folder's last run, which has all its starts. Its vote could elect a stale node before a leader tells it what it lacks.
/// </summary>
internal static class ShortenedLogs
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);

    /// <exception cref="NodeRefusedException">The cards of the others prove that a log has lost entries.</exception>
    public static async Task RefuseAsync(NodeParts node, GroupStatus own, NodeCard[] others, CancellationToken ct)
    {
        RosterBook book = node.Book;
        if (Array.Find(others, other => other.Kept?.GetValueOrDefault(book.Id) > own.LastIndex) is { } witness)
        {
            throw book.Condemn(Verdicts.Shortened(book.Id, own.LastIndex, witness));
        }

        // No follower knows what its leader has synced. But a majority has each committed entry.
        if (others.Select(other => other.Applied).MaxBy(applied => applied?.Index) is not { } committed
            || own.LastIndex >= committed.Index || !committed.Voters.Contains(book.Id) || !IsLackedByMajority(others))
        {
            return;
        }

        // The first cards may be older than that commit.
        for (; ; await node.Tasks.DelayAsync(LookInterval, ct))
        {
            NodeCard[] now = [.. (await node.Greeter.GreetAllAsync(ct)).Select(greeted => greeted.Card).OfType<NodeCard>()];
            ct.ThrowIfCancellationRequested();
            if (!IsLackedByMajority(now))
            {
                return;
            }
            if (IsLackedByMajority(now.Where(card => Array.Exists(others, first => first.Run == card.Run && first.Past is not null))))
            {
                throw book.Condemn(Verdicts.LackedByMajority(book.Id, own.LastIndex, committed.Index));
            }

            // A node that no leader has accepted yet may be the copy instead.
            node.Tasks.Logger.Waiting("This node and another starting one lack a committed entry. It waits until the other has caught up.");
        }

        bool IsLackedByMajority(IEnumerable<NodeCard> cards) => committed.Voters.Count < 2 * committed.Voters.Count(voter => voter == book.Id
            || cards.Any(card => card.Id == voter && card.Cluster == book.Cluster && card.LastIndex > 0 && card.LastIndex < committed.Index));
    }
}
