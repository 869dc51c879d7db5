using System.Text.Json.Serialization;
using StreamHouse.Contracts.Groups;

namespace StreamHouse.Services.Inspection;

/// <summary>Selects groups.</summary>
/// <param name="Search">Text that the id contains, in upper or lower case.</param>
/// <param name="After">Selects the ids after this one.</param>
/// <param name="Topic">Selects the groups that read this topic, and only their lag in it.</param>
/// <param name="IsByLag">Whether the largest lag comes first. Otherwise they are ordered by id.</param>
internal sealed record GroupQuery(string Search, string? After, string? Topic, bool IsByLag);

/// <summary>A group in a list, with its lag and the history of that lag.</summary>
internal sealed record FoundGroup(GroupListing Group, int Members, long Lag, bool IsPartial, LagSamples History);

/// <summary>Selects a part of a group's lag.</summary>
/// <param name="Topic">Selects one topic. Null selects all.</param>
/// <param name="IsByLag">Whether the partition with the largest lag comes first. Otherwise they are ordered by topic and number.</param>
/// <param name="HasHistory">Whether to add the history.</param>
/// <param name="Page">The partitions.</param>
internal sealed record LagQuery(string? Topic, bool IsByLag, bool HasHistory, Page Page);

/// <summary>How far a group is behind.</summary>
/// <param name="Group">The group id.</param>
/// <param name="Total">Sum over the selected partitions, on all pages.</param>
/// <param name="PartitionCount">The number of partitions in the selected topics.</param>
/// <param name="Partitions">A page of these partitions.</param>
/// <param name="Topics">The group's topics, whichever is selected. At most the first 1,000 by name.</param>
/// <param name="History">The recent values of the total, if requested.</param>
internal sealed record LagReport(
    string Group, long Total, int PartitionCount, IReadOnlyList<PartitionLag> Partitions, IReadOnlyList<string> Topics, LagSeries? History)
{
    /// <summary>Whether the total may be larger, because no leader has reported the end of some partition.</summary>
    [JsonPropertyName("partial"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPartial { get; init; }
}

/// <summary>The recent values of a lag.</summary>
/// <param name="TimesMs">The times, oldest first, in milliseconds since 1970.</param>
/// <param name="Lags">The lag at each time.</param>
internal sealed record LagSeries(IReadOnlyList<long> TimesMs, IReadOnlyList<long> Lags);

/// <summary>How far a group is behind in one partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="CommittedOffset">The next offset to read, or null if none is committed. A negative offset counts as none.</param>
/// <param name="EndOffset">The end offset that consumers see.</param>
/// <param name="Lag">The records that the group has yet to finish. Without a commit, those are all readable ones.</param>
/// <param name="MemberId">The member that owns the partition, or null.</param>
internal sealed record PartitionLag(string Topic, int Partition, long? CommittedOffset, long EndOffset, long Lag, string? MemberId)
{
    /// <summary>The first readable offset.</summary>
    public long StartOffset { get; init; }

    /// <summary>The first offset of the oldest open transaction. Readers of committed records wait there.</summary>
    public long? OpenOffset { get; init; }

    /// <summary>Whether the lag may be larger, because no leader has reported the end.</summary>
    [JsonPropertyName("partial"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPartial { get; init; }

    /// <summary>The lag at each time of the group's history, if requested. -1 where the server did not keep it.</summary>
    public IReadOnlyList<long>? History { get; init; }
}
