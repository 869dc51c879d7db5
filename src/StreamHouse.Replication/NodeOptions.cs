using System.Globalization;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication;

/// <summary>The settings of one process of a Raft cluster. The host has checked them.</summary>
internal sealed record NodeOptions
{
    public required string Name { get; init; }

    /// <summary>Host and port at which the others reach its peer port. An API server has none.</summary>
    public required string Address { get; init; }

    public required IReadOnlyList<string> Seeds { get; init; }

    /// <summary>A name and a port. Each address of the name is asked for the cluster. Empty for none.</summary>
    public string Dns { get; init; } = "";

    public string Zone { get; init; } = "";

    public ClusterShape Shape { get; init; } = new(Voters: 3, Copies: 3);

    /// <summary>The unit of Raft's time-outs.</summary>
    public TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(25);

    /// <summary>A node that is silent for this long loses its seat to a spare node, and its copies are made again.</summary>
    public TimeSpan ReplaceAfter { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The disk space that copies of objects leave to the log and the metadata.</summary>
    public long ReservedBytes { get; init; } = 256L << 20;

    public long RepairBytesPerSecond { get; init; } = 64L << 20;

    /// <summary>How often the node compares its folder with the metadata.</summary>
    public TimeSpan ScanInterval { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The log is compacted after this many bytes.</summary>
    public int SnapshotAfterBytes { get; init; } = 4 << 20;

    /// <summary>Whether the process runs a recovery instead of a start.</summary>
    public bool Recovers { get; init; }

    public string Version { get; init; } = "";

    /// <summary>The schema that this program needs.</summary>
    public int Schema { get; init; } = Migrations.Current;

    /// <summary>Raises the metadata to <see cref="Schema"/>.</summary>
    public Func<SqlSession, int> Migrate { get; init; } = Migrations.Apply;

    /// <summary>The settings that all nodes need alike, by their keys. Only the first seed has a special place.</summary>
    public IReadOnlyDictionary<string, string> DescribeShared() => new Dictionary<string, string>
    {
        ["Cluster:Seeds"] = string.Join(',', Seeds.Take(1).Concat(Seeds.Skip(1).Order(StringComparer.Ordinal))),
        ["Cluster:Voters"] = Shape.Voters.ToString(CultureInfo.InvariantCulture),
        ["Objects:Copies"] = Shape.HasBucket ? "unused, because a bucket is set" : Shape.Copies.ToString(CultureInfo.InvariantCulture),
    };
}

/// <summary>How much redundancy a cluster has.</summary>
/// <param name="Voters">1, 3 or 5.</param>
/// <param name="Copies">The copies of each object. 0 if the objects are in a bucket.</param>
internal sealed record ClusterShape(int Voters, int Copies)
{
    public bool HasBucket => Copies == 0;

    /// <summary>The copies that a PUT waits for.</summary>
    public int CopiesMin => (Copies / 2) + 1;
}
