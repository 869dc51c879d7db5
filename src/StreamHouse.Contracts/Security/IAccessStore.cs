namespace StreamHouse.Contracts.Security;

/// <summary>Stores the users, ACLs and quotas of a cluster as documents. All of them share one version.</summary>
public interface IAccessStore
{
    /// <summary>Returns all documents, or null if the version is still <paramref name="knownVersion"/>. A new store has version 0.</summary>
    /// <param name="knownVersion">The version that the caller has.</param>
    /// <param name="takesChanges">Whether the caller understands <see cref="AccessDocuments.Changed"/>. Older servers do not say.</param>
    /// <param name="ct">Cancels the read.</param>
    Task<AccessDocuments?> ReadAccessAsync(long knownVersion, bool? takesChanges, CancellationToken ct);

    /// <summary>Changes documents and raises the version by one, in one transaction. A null value removes a document.</summary>
    /// <returns>False if the version is not <paramref name="knownVersion"/>. Nothing has changed then.</returns>
    Task<bool> TryChangeAccessAsync(long knownVersion, IReadOnlyDictionary<string, string?> changes, CancellationToken ct);
}

/// <summary>The content of an <see cref="IAccessStore"/>.</summary>
/// <param name="Version">The version.</param>
/// <param name="ById">The documents.</param>
public sealed record AccessDocuments(long Version, IReadOnlyDictionary<string, string> ById)
{
    /// <summary>The documents that differ from the caller's version. A removed one has no value. If this is set, <see cref="ById"/> is empty.</summary>
    public IReadOnlyDictionary<string, string?>? Changed { get; init; }
}
