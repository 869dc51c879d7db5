using System.Numerics;
using System.Runtime.InteropServices;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Records;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Copies;

/// <summary>Chooses the nodes for the copies of an object.</summary>
internal static class Placement
{
    /// <summary>Orders nodes so that each next one is in a zone with the fewest copies. The key spreads objects within a zone.</summary>
    /// <param name="key">The object.</param>
    /// <param name="nodes">The candidates.</param>
    /// <param name="usedZones">The zones of the copies that exist.</param>
    /// <param name="preferred">A node that comes first among equals.</param>
    /// <param name="held">The bytes of the object that nodes have as replicas, by name. Those with the most come next.</param>
    public static List<RosterEntry> Spread(
        string key, IEnumerable<RosterEntry> nodes, IEnumerable<string> usedZones, int preferred, Dictionary<string, long>? held = null)
    {
        uint hash = Crc32C.Compute(MemoryMarshal.AsBytes(key.AsSpan()));
        List<RosterEntry> left = [.. nodes.OrderBy(n => n.Id != preferred).ThenByDescending(n => held?.GetValueOrDefault(n.Name))
            .ThenBy(n => BitOperations.Crc32C(hash, (uint)n.Id) * 0x9E3779B1)];
        List<string> zones = [.. usedZones];
        List<RosterEntry> order = [];
        while (left.MinBy(n => zones.Count(zone => zone == n.Zone)) is { } next)
        {
            left.Remove(next);
            zones.Add(next.Zone);
            order.Add(next);
        }
        return order;
    }

    /// <summary>Orders the members for a new object.</summary>
    /// <returns>The nodes, and how many of the first are live and have room.</returns>
    public static (List<RosterEntry> Nodes, int Ready) OrderForWriting(string key, RosterBook book, Dictionary<string, long>? held = null)
    {
        ILookup<bool, RosterEntry> members = (book.Roster?.Nodes ?? []).Where(n => n.State == NodeState.Member)
            .ToLookup(n => Find(book.News, n.Id) is { IsLive: true, IsFull: false });
        List<RosterEntry> ready = Spread(key, members[true], [], book.Id, held);
        return ([.. ready, .. Spread(key, members[false], [], book.Id)], ready.Count);
    }

    /// <summary>Orders the unmarked copies: sound before damaged, live before silent, and near before far.</summary>
    public static IEnumerable<CopyRow> OrderForReading(IEnumerable<CopyRow> copies, RosterBook book) => copies
        .Where(c => c.State != CopyState.Marked)
        .OrderBy(c => c.State).ThenBy(c => c.Node != book.Id).ThenBy(c => Find(book.News, c.Node) is not { IsLive: true })
        .ThenBy(c => book.Roster?.Find(c.Node)?.Zone != book.Options.Zone).ThenBy(c => BitOperations.Crc32C((uint)c.Put, (uint)c.Node) * 0x9E3779B1);

    private static NodeReport? Find(NodesReport news, int id) => news.Nodes.FirstOrDefault(n => n.Id == id);
}
