using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Cluster;

/// <summary>Counts the bytes of appends that cross zones. Refused and repeated batches count too, because they cost the same. Thread-safe.</summary>
internal sealed class ZoneTraffic(string zone, BrokerMetrics metrics) : IZoneTraffic
{
    public string Zone => zone;

    public void Received(TopicId topic, ReadOnlySpan<char> clientZone, int bytes) => Count(ZoneHop.Client, topic, clientZone, bytes);

    /// <summary>Counts a batch that this process has sent to the leader of its partition, if both have a zone and the zones differ.</summary>
    public void Forwarded(TopicId topic, string leaderZone, int bytes) => Count(ZoneHop.Forward, topic, leaderZone, bytes);

    private void Count(ZoneHop hop, TopicId topic, ReadOnlySpan<char> otherZone, int bytes)
    {
        if (zone.Length == 0 || otherZone.IsEmpty || otherZone.SequenceEqual(zone))
        {
            return;
        }
        metrics.Usage.CountCrossZone(topic, bytes);
        metrics.BytesCrossedZones(hop, bytes);
    }
}
