using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Hosting.Settings;

/// <summary>The settings of a Raft cluster in the section <c>Cluster</c>. A fleet uses only those for replicas.</summary>
internal sealed record ClusterOptions
{
    /// <summary>The peer ports of the first nodes, with commas between them. The first one founds the cluster.</summary>
    public string Seeds { get; init; } = "";

    /// <summary>A name whose addresses are asked for the cluster too.</summary>
    public string Dns { get; init; } = "";

    /// <summary>How many nodes hold the metadata: 1, 3 or 5.</summary>
    public int Voters { get; init; } = 3;

    /// <summary>The unit of Raft's time-outs.</summary>
    [Range(typeof(TimeSpan), "00:00:00.001", "00:00:00.2")]
    public TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(25);

    /// <summary>Whether an agent of a fleet keeps replicas of quorum partitions in its data folder. The nodes of a cluster always do.</summary>
    public bool HoldsReplicas { get; init; }

    /// <summary>The unit of Raft's time-outs for quorum partitions.</summary>
    [Range(typeof(TimeSpan), "00:00:00.001", "00:00:00.05")]
    public TimeSpan ReplicaTick { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>The silence that the leader of a quorum partition is always allowed. The end of its process is noticed at once.</summary>
    [Range(typeof(TimeSpan), "00:00:00", "00:00:10")]
    public TimeSpan ReplicaPause { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>A node that is silent for this long loses its seat to a spare node, and its copies are made again.</summary>
    [Range(typeof(TimeSpan), "00:00:05", "365.00:00:00")]
    public TimeSpan ReplaceAfter { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The disk space that appends and copies of objects leave to the logs and the metadata.</summary>
    [Range(typeof(long), "16777216", "1099511627776")]
    public long ReservedBytes { get; init; } = 256L << 20;
}

/// <summary>The settings of a Raft cluster without a bucket, in the section <c>Objects</c>.</summary>
internal sealed record CopyOptions
{
    /// <summary>The copies of each object. Null for as many as there are voters.</summary>
    [Range(1, 9)]
    public int? Copies { get; init; }

    /// <summary>How fast the whole cluster makes missing copies.</summary>
    [Range(typeof(long), "65536", "1099511627776")]
    public long RepairBytesPerSecond { get; init; } = 64L << 20;
}
