using System.Text.Json.Serialization;

namespace StreamHouse.Client;

/// <summary>Selects the quorum partitions that need a look.</summary>
public enum ReplicaFilter
{
    /// <summary>All partitions.</summary>
    All,

    /// <summary>Those with too few replicas in sync.</summary>
    UnderReplicated,

    /// <summary>Those with an unfinished move.</summary>
    Migrating,

    /// <summary>Those without a leader.</summary>
    Offline,
}

/// <summary>Selects quorum partitions.</summary>
/// <param name="Topic">The topic. Null for all quorum topics.</param>
/// <param name="Partition">The partition of that topic. Null for all.</param>
/// <param name="Filter">The condition that they must meet.</param>
public sealed record ReplicaQuery(string? Topic = null, int? Partition = null, ReplicaFilter Filter = ReplicaFilter.All)
{
    /// <summary>Selects the topic of this name, or else those whose names contain it in upper or lower case.</summary>
    public string Search { get; init; } = "";
}

/// <summary>The partitions of a query before its filter.</summary>
/// <param name="Partitions">All of them.</param>
/// <param name="UnderReplicated">Those with too few replicas in sync.</param>
/// <param name="Migrating">Those with an unfinished move.</param>
/// <param name="Offline">Those without a leader.</param>
public sealed record ReplicaCounts(int Partitions, int UnderReplicated, int Migrating, int Offline);

/// <summary>A page of quorum partitions.</summary>
/// <param name="Partitions">The partitions, by topic name and number.</param>
/// <param name="Total">The partitions on all pages.</param>
/// <param name="Counts">What each filter would select.</param>
/// <param name="Agents">The agents that can take replicas, running or not.</param>
public sealed record ReplicaPage(IReadOnlyList<ReplicatedPartition> Partitions, int Total, ReplicaCounts Counts, IReadOnlyList<string> Agents)
{
    /// <summary>Whether the server cannot confirm its view of the cluster. The counts may then be outdated, and states unknown.</summary>
    [JsonPropertyName("old"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOld { get; init; }
}
