using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Cluster;

/// <summary>Counts how many more partitions each process and each zone may get, in proportion to their capacity.</summary>
internal sealed class Room
{
    private readonly int[] _nodes;
    private readonly int[] _zones;
    private readonly int[] _zoneOf;

    /// <param name="partitions">Number of partitions to spread.</param>
    /// <param name="nodes">The processes.</param>
    /// <param name="slack">
    /// The part of its fair share that a process or zone may get in addition: 0.25 allows 25 % more. With slack, fewer partitions move when a process
    /// joins or leaves.
    /// </param>
    public Room(int partitions, List<ClusterNode> nodes, double slack = 0)
    {
        List<string> zones = [.. nodes.Select(n => n.Session.Zone).Distinct()];
        double share = (double)partitions / nodes.Sum(n => n.Session.Capacity);
        _nodes = [.. nodes.Select(n => Limit(n.Session.Capacity))];
        _zones = [.. zones.Select(z => Limit(nodes.Where(n => n.Session.Zone == z).Sum(n => n.Session.Capacity)))];
        _zoneOf = [.. nodes.Select(n => zones.IndexOf(n.Session.Zone))];

        // The subtraction hides rounding errors: 3 * (1.0 / 3) must not become 2.
        int Limit(int capacity) => (int)Math.Ceiling((share * capacity) - 1e-9) + (int)(share * capacity * slack);
    }

    /// <summary>Whether every process may get another partition.</summary>
    public bool HasEverywhere => !_nodes.AsSpan().ContainsAnyInRange(int.MinValue, 0) && !_zones.AsSpan().ContainsAnyInRange(int.MinValue, 0);

    /// <summary>Whether a process may get another partition.</summary>
    public bool Has(int node) => _nodes[node] > 0 && _zones[_zoneOf[node]] > 0;

    /// <summary>Counts partitions that a process gets. The count is negative if it gives them back.</summary>
    public void Take(int node, int count)
    {
        _nodes[node] -= count;
        _zones[_zoneOf[node]] -= count;
    }
}
