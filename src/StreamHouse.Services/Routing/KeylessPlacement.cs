using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Services.Routing;

/// <summary>Chooses a partition for records that have no key and name no partition.</summary>
internal static class KeylessPlacement
{
    /// <summary>Chooses one of the nearest partitions: those that this server leads, else those led in its zone, else those with a leader.</summary>
    /// <param name="turn">Consecutive numbers rotate through these partitions.</param>
    /// <param name="now">The time. The children of a split are left out until they are surely open.</param>
    public static int ChooseKeyless(this IBroker broker, TopicDescription topic, uint turn, DateTimeOffset now)
    {
        IClusterView? view = broker.Cluster.View;
        if (view is null && topic.Splits is null)
        {
            return (int)(turn % (uint)topic.Partitions);
        }
        List<int> nearest = [];
        int shortest = int.MaxValue;
        for (int partition = 0; partition < topic.Partitions; partition++)
        {
            if (SplitPlacement.MayBeClosed(topic, partition, now))
            {
                continue;
            }
            int distance = DistanceTo(view?.LeaderOf(new TopicPartition(topic.Id, partition)).Node, broker.Server);
            if (distance < shortest)
            {
                shortest = distance;
                nearest.Clear();
            }
            if (distance == shortest)
            {
                nearest.Add(partition);
            }
        }
        return nearest[(int)(turn % (uint)nearest.Count)];
    }

    private static int DistanceTo(ClusterNode? leader, IServerInfo server) =>
        leader is null ? 3
        : leader.Incarnation == server.Incarnation ? 0
        : server.Zones.Zone.Length > 0 && leader.Session.Zone == server.Zones.Zone ? 1
        : 2;
}
