using System.Text.RegularExpressions;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Systems;

public sealed partial class FileNameTests
{
    // Topic names such as "con", "a." or "Orders" and "orders" would break on Windows and macOS. So keys contain only ids.
    [Fact]
    public void Keys_are_valid_and_distinct_paths_on_every_system()
    {
        var id = Guid.Parse("ABCDEF01-ABCD-ABCD-ABCD-ABCDEF012345");
        string[] keys =
        [
            SegmentKeys.Marker(id), SegmentKeys.Milestone(id, 1), SegmentKeys.Single(id, new TopicPartition(new TopicId(id), 9999), 1, id),
            SegmentKeys.Mixed(id, DateTimeOffset.UnixEpoch, id), SegmentKeys.Merged(id, DateTimeOffset.UnixEpoch, id), SegmentKeys.Shared(id, id),
            SegmentKeys.Probe(id, id), SegmentKeys.CollectionPaused(id),
        ];

        keys.SelectMany(key => key.Split('/')).Where(part => !SafeName().IsMatch(part)).ShouldBeEmpty();
    }

    [GeneratedRegex(@"^(?!(con|prn|aux|nul|com\d|lpt\d)(\.|$))[a-z0-9._-]*[a-z0-9]$")]
    private static partial Regex SafeName();
}
