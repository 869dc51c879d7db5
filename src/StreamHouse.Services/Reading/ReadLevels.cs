using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Services.Reading;

/// <summary>Tells which consistency the response of a fetch has.</summary>
internal static class ReadLevels
{
    /// <summary>Returns the requested level, except that an API server begins a waiting strong read of an object topic with old marks.</summary>
    public static ReadConsistency Reached(IBroker broker, TopicId topic, ReadConsistency asked, TimeSpan wait) =>
        asked == ReadConsistency.Strong && wait > TimeSpan.Zero && broker.Server.ForwardsAll
        && broker.Topics.Find(topic)?.Durability != Durability.Quorum
            ? ReadConsistency.Eventual : asked;
}
