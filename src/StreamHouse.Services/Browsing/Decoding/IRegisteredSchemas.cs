using StreamHouse.Records;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Services.Browsing.Decoding;

/// <summary>The schema registry, as the display of records needs it. Thread-safe.</summary>
internal interface IRegisteredSchemas
{
    /// <summary>Learns of the schemas that other servers have registered. It does not fail, and waits only briefly.</summary>
    ValueTask RefreshAsync(CancellationToken ct);

    /// <summary>Returns a schema, or null.</summary>
    /// <param name="key">Names the schema.</param>
    /// <param name="subject">A subject that must have it, or null.</param>
    (int Id, ParsedSchema Schema)? Find(SchemaKey key, string? subject);
}
