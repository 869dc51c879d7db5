using System.Globalization;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Reading;

namespace StreamHouse.FrontEnds.Http.Events;

/// <summary>The next offset of a partition, and the leader epoch in which the stream reached it.</summary>
internal readonly record struct EventPosition(long Offset, long Epoch)
{
    /// <summary>The offset of a partition that other servers have led since the client's first request. Also an epoch that is not known.</summary>
    public const long Unknown = -1;
}

/// <summary>
/// A parsed Last-Event-ID, such as <c>0:15:3,2:7:3@TOPIC.MARK</c>. The topic's id, the epochs and the mark name the history that the offsets belong to.
/// A client can also write one itself, with only partitions and offsets. Ids of many partitions have <see cref="PackedPositions"/>.
/// </summary>
internal sealed record EventId(Dictionary<int, EventPosition> Positions, TopicId? Topic, string? Mark)
{
    public static EventId Parse(string id)
    {
        string[] halves = id.Split('@', 2);
        TopicId? topic = null;
        string? mark = null;
        if (halves is [_, string text])
        {
            string[] names = text.Split('.', 2);
            topic = Guid.TryParseExact(names[0], "N", out Guid parsed) ? new TopicId(parsed) : throw Invalid(id);
            mark = names is not [_, string given] ? null : ReadHistory.IsMark(given) ? given : throw Invalid(id);
        }
        Dictionary<int, EventPosition>? positions =
            halves[0] is [PackedPositions.Sign, ..] ? PackedPositions.Parse(halves[0].AsSpan(1)) : ParseList(halves[0]);
        return new EventId(positions ?? throw Invalid(id), topic, mark);
    }

    // Returns null if the list is malformed.
    private static Dictionary<int, EventPosition>? ParseList(string list)
    {
        Dictionary<int, EventPosition> positions = [];
        foreach (string[] parts in list.Split(',').Select(position => position.Split(':')))
        {
            long epoch = EventPosition.Unknown;
            if (parts.Length is not (2 or 3)
                || !int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                || !TryParse(parts[1], out long offset)
                || (parts.Length == 3 && !TryParse(parts[2], out epoch))
                || !positions.TryAdd(partition, new EventPosition(offset, epoch)))
            {
                return null;
            }
        }
        return positions;
    }

    private static bool TryParse(string text, out long number) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number) && number >= EventPosition.Unknown;

    private static BrokerException Invalid(string id) =>
        Arguments.Invalid($"'Last-Event-ID' is '{id}'. It must be the id of an event, or a list such as 0:15,1:7 (partition:next offset).");
}
