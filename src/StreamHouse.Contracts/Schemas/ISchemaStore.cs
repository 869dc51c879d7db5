namespace StreamHouse.Contracts.Schemas;

/// <summary>Stores the schema registry as documents. Each change of a document gets the next revision, so servers read only what is new.</summary>
public interface ISchemaStore
{
    /// <summary>Returns the first documents that have changed after a revision. A new store has revision 0.</summary>
    Task<SchemaPage> ReadSchemasAsync(long afterRevision, CancellationToken ct);

    /// <summary>Changes documents and the last id in one transaction. The revision rises by the number of documents.</summary>
    /// <returns>False if the revision is not <paramref name="knownRevision"/>. Nothing has changed then.</returns>
    Task<bool> TryChangeSchemasAsync(long knownRevision, long lastId, IReadOnlyList<SchemaDocument> changes, CancellationToken ct);
}

/// <summary>A document of the schema registry.</summary>
/// <param name="Key">Its name.</param>
/// <param name="Json">Its content. Null if it is removed.</param>
public sealed record SchemaDocument(string Key, string? Json);

/// <summary>Some changes of an <see cref="ISchemaStore"/>.</summary>
/// <param name="Revision">The store's revision.</param>
/// <param name="LastId">The highest schema id that was ever given out.</param>
/// <param name="Documents">The changed documents, the oldest change first.</param>
/// <param name="Through">The revision up to which the page is complete. More pages follow if it is below <paramref name="Revision"/>.</param>
public sealed record SchemaPage(long Revision, long LastId, IReadOnlyList<SchemaDocument> Documents, long Through);
