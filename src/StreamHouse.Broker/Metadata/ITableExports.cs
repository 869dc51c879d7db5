using System.Text.Json.Serialization;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>Turns the tables of the metadata into the parts of a checkpoint, and back.</summary>
public interface ITableExports
{
    /// <summary>In a Raft cluster, whether this process leads the metadata. Otherwise null, and the maintainer exports.</summary>
    bool? IsWriter { get; }

    /// <summary>Changes soon after users or rights do. It costs no query.</summary>
    long RulesVersion { get; }

    /// <summary>Begins an export. It reads only snapshots that have the given hold.</summary>
    ITableExport Begin(Guid hold);

    /// <summary>Loads one topic, and cuts its open transactions. Returns null if the checkpoint lacks it.</summary>
    /// <param name="deleted">The id of a deleted topic. Null takes the live topic of that name.</param>
    Task<ITopicRows?> LoadTopicAsync(CheckpointContents contents, IAsyncEnumerable<byte[]> parts, string name, Guid? deleted);
}

/// <summary>One export. It keeps its parts until it is disposed, so that no SQL transaction waits for the bucket.</summary>
public interface ITableExport : IDisposable
{
    /// <summary>Exports the groups' offsets ahead of the rest, if some topic has a tail. Returns whether one has.</summary>
    Task<bool> ReadOffsetsEarlyAsync(CancellationToken ct);

    /// <summary>Exports the remaining tables from one snapshot.</summary>
    Task<TableSnapshot> TakeSnapshotAsync(CancellationToken ct);

    /// <summary>Returns the parts one at a time.</summary>
    IEnumerable<byte[]> ReadParts();
}

/// <summary>A finished export.</summary>
/// <param name="TakenAt">The metadata's clock just after the snapshot began.</param>
/// <param name="Version">The cluster's version when the offsets were read.</param>
/// <param name="Marks">What later changes are compared with.</param>
/// <param name="Contents">What the index says about it.</param>
public sealed record TableSnapshot(DateTimeOffset TakenAt, long Version, ChangeMarks Marks, CheckpointContents Contents);

/// <summary>What a checkpoint has. The names are stored.</summary>
/// <param name="Schema">The version of its tables.</param>
/// <param name="Rows">Their rows.</param>
/// <param name="Topics">Its live topics.</param>
/// <param name="ObjectBytes">The size of its live objects.</param>
/// <param name="HasLogins">Whether the cluster required logins.</param>
/// <param name="KeyId">Identifies the key of its users. Null if they are not encrypted.</param>
public sealed record CheckpointContents(int Schema, long Rows, long Topics, long ObjectBytes, bool HasLogins, string? KeyId)
{
    /// <summary>Whether it has the users without encryption. Up to release 0.6.0, a server without a key left them out.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasPlainUsers { get; init; }

    /// <summary>Whether it has the users in any form.</summary>
    [JsonIgnore]
    public bool HasUsers => HasPlainUsers || KeyId is not null;

    /// <summary>Whether a restore would lose users.</summary>
    public bool LosesUsers(bool hasKey) => KeyId is null ? HasLogins && !HasPlainUsers : !hasKey;
}

/// <summary>One topic as a checkpoint has it.</summary>
public interface ITopicRows : IDisposable
{
    /// <summary>The topic.</summary>
    TopicDescription Topic { get; }

    /// <summary>Its leases, in the order of their partitions.</summary>
    IReadOnlyList<Lease> Leases { get; }

    /// <summary>The stored names of the consumer groups with offsets in it.</summary>
    IReadOnlyList<string> Groups { get; }

    /// <summary>Returns the pages for <see cref="IBranchStore.AddToBranchAsync"/>, with the offsets of the given groups.</summary>
    IEnumerable<byte[]> ReadPages(IReadOnlyList<string> groups);
}
