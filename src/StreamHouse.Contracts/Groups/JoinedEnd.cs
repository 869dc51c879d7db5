using System.Globalization;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Groups;

/// <summary>
/// Where a child ended when a group joined and had to wait for it. A member that resets to the end must start there. The coordinator returns it for
/// a named partition without a commit, as the text of the offset -1, which means none to every client.
/// </summary>
public static class JoinedEnd
{
    private const string Prefix = "streamhouse.joined.end=";

    /// <summary>Returns the offset that carries an end.</summary>
    public static GroupOffset Of(TopicPartition child, long end) =>
        new(child, -1, -1, Prefix + end.ToString(CultureInfo.InvariantCulture), DateTimeOffset.UnixEpoch);

    /// <summary>Returns the end that an offset carries. Null for a commit.</summary>
    public static long? In(GroupOffset? offset) =>
        offset is { Offset: -1, Metadata: { } text } && offset.CommittedAt == DateTimeOffset.UnixEpoch
        && text.StartsWith(Prefix, StringComparison.Ordinal)
        && long.TryParse(text.AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out long end) ? end : null;
}
