namespace StreamHouse.Storage.Migrating;

/// <summary>What a migration moves.</summary>
/// <param name="ClusterId">The cluster's id, which stays the same.</param>
/// <param name="Topics">Number of topics.</param>
/// <param name="LocalTopics">Number of topics whose durability changes from <c>local</c> to <c>object</c>.</param>
/// <param name="Groups">Number of consumer groups.</param>
/// <param name="Rows">Number of rows in the metadata.</param>
/// <param name="Objects">Number of objects.</param>
/// <param name="Bytes">Size of the objects.</param>
public sealed record MigrationReport(Guid ClusterId, long Topics, long LocalTopics, long Groups, long Rows, long Objects, long Bytes)
{
    /// <summary>Number of objects that an earlier run had copied.</summary>
    public long ObjectsFound { get; init; }

    /// <summary>Whether an earlier run had completed the migration.</summary>
    public bool WasComplete { get; init; }
}

/// <summary>How much of a migration is copied and verified. The objects come first, then the rows.</summary>
/// <param name="Total">What the migration moves.</param>
/// <param name="Objects">Number of finished objects.</param>
/// <param name="Bytes">Size of the finished objects.</param>
/// <param name="Rows">Number of copied rows.</param>
public readonly record struct MigrationProgress(MigrationReport Total, long Objects, long Bytes, long Rows);
