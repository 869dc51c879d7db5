using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Cluster;

/// <summary>Counts the bytes of appends that cross zones. Only one end of a connection counts, so the figures of all servers add up.</summary>
public interface IZoneTraffic
{
    /// <summary>The zone of this server. Empty if it has none.</summary>
    string Zone { get; }

    /// <summary>Counts bytes that a client has sent to this server, if both have a zone and the zones differ.</summary>
    void Received(TopicId topic, ReadOnlySpan<char> clientZone, int bytes);
}
