using StreamHouse.Raft.Hosting.Groups;

namespace StreamHouse.Replication.Rosters;

/// <summary>
/// For each node, the last committed entry of the metadata's log that it has synced. A log never loses such an entry, so a shorter one is a copy.
/// Thread-safe.
/// </summary>
/// <remarks>It is never stored. Otherwise snapshots of all nodes could not start if they were taken seconds apart.</remarks>
internal sealed class KeptEntries
{
    private readonly Lock _lock = new();
    private readonly Dictionary<int, long> _indexes = [];

    /// <summary>Learns from this node's own replica. Only a leader's knows of the others.</summary>
    public void Learn(int self, GroupStatus raft) => Learn(
        raft.Matches.Select(match => (Id: match.Key.Value, Synced: match.Value)).Append((Id: self, Synced: raft.SyncedIndex))
            .Select(node => KeyValuePair.Create(node.Id, Math.Min(node.Synced, raft.CommitIndex))));

    public void Learn(IEnumerable<KeyValuePair<int, long>>? indexes)
    {
        lock (_lock)
        {
            foreach ((int id, long index) in indexes ?? [])
            {
                _indexes[id] = Math.Max(index, _indexes.GetValueOrDefault(id));
            }
        }
    }

    public IReadOnlyDictionary<int, long> Copy()
    {
        lock (_lock)
        {
            return new Dictionary<int, long>(_indexes);
        }
    }
}
