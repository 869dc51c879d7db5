using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Services.Reading;

/// <summary>Tells which consistency the response of a fetch has.</summary>
internal static class ReadLevels
{
    /// <summary>Returns the level that was asked for, except that an API server begins a waiting strong read with the marks that it has.</summary>
    public static ReadConsistency Reached(IBroker broker, ReadConsistency asked, TimeSpan wait) =>
        asked == ReadConsistency.Strong && wait > TimeSpan.Zero && broker.Server.ForwardsAll ? ReadConsistency.Eventual : asked;
}
