using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;

namespace StreamHouse.Links.Connections;

/// <summary>Chooses the versions of the requests to one broker.</summary>
internal sealed class SourceVersions
{
    // Later versions add nothing that a link needs. Kafka 2.8 to 4.x have a version in each range.
    private static readonly Dictionary<ApiKey, (short Min, short Max)> Known = new()
    {
        [ApiKey.Fetch] = (4, 13),
        [ApiKey.ListOffsets] = (1, 5),
        [ApiKey.Metadata] = (1, 12),
        [ApiKey.OffsetCommit] = (2, 8),
        [ApiKey.OffsetFetch] = (2, 7),
        [ApiKey.FindCoordinator] = (0, 3),
        [ApiKey.ListGroups] = (0, 4),
        [ApiKey.SaslHandshake] = (1, 1),
        [ApiKey.OffsetForLeaderEpoch] = (2, 4),
        [ApiKey.DescribeAcls] = (1, 3),
        [ApiKey.DescribeConfigs] = (1, 4),
        [ApiKey.SaslAuthenticate] = (0, 2),
        [ApiKey.IncrementalAlterConfigs] = (0, 1),
        [ApiKey.DescribeShareGroupOffsets] = (0, 1),
    };

    private readonly Dictionary<ApiKey, (short Min, short Max)> _common = [];

    public SourceVersions(IEnumerable<ApiVersionsResponse.ApiVersion> offered)
    {
        foreach (ApiVersionsResponse.ApiVersion api in offered)
        {
            if (Known.TryGetValue((ApiKey)api.ApiKey, out (short Min, short Max) known))
            {
                _common[(ApiKey)api.ApiKey] = (Math.Max(known.Min, api.MinVersion), Math.Min(known.Max, api.MaxVersion));
            }
        }
    }

    /// <summary>Returns the highest version that both ends know, up to <paramref name="max"/>. Null if there is none.</summary>
    public short? Find(ApiKey api, short max = short.MaxValue) =>
        _common.TryGetValue(api, out (short Min, short Max) common) && Math.Min(common.Max, max) is var version && version >= common.Min
            ? version : null;
}
