using StreamHouse.Registry.Catalogs;

namespace StreamHouse.Registry.Following;

/// <summary>The registry at the other end of a link. It takes one call at a time, and fails with an <see cref="IOException"/>.</summary>
internal interface ISchemaOrigin
{
    /// <summary>Lists the versions that the link may read. It returns the same object while nothing has changed.</summary>
    Task<OriginListing> ListAsync(CancellationToken ct);

    /// <summary>Returns the schema of a version of the last listing. Reading in the order of the ids is fastest.</summary>
    Task<SchemaSource> ReadAsync(OriginVersion version, CancellationToken ct);
}

/// <summary>A version in another registry.</summary>
/// <param name="Guid">Null if that registry names none.</param>
/// <param name="Level">The level in force for the subject, or null.</param>
internal sealed record OriginVersion(string Subject, int Number, int Id, Guid? Guid, bool IsDeleted, string? Level);

/// <summary>The content of another registry.</summary>
/// <param name="Counter">The id that it has given out last, or 0 if it does not tell.</param>
internal sealed record OriginListing(IReadOnlyList<OriginVersion> Versions, long Counter)
{
    public const int VersionsMax = 2_000_000;
}
