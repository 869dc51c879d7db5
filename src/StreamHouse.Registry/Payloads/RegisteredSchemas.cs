using StreamHouse.Contracts;
using StreamHouse.Records;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Parsing;
using StreamHouse.Schemas.Model;
using StreamHouse.Services.Browsing.Decoding;

namespace StreamHouse.Registry.Payloads;

/// <summary>Gives searches the schemas that records name.</summary>
internal sealed class RegisteredSchemas(CatalogKeeper keeper, SchemaParser parser) : IRegisteredSchemas
{
    /// <inheritdoc/>
    public async ValueTask RefreshAsync(CancellationToken ct)
    {
        try
        {
            await keeper.ReadIfPossibleAsync(ct);
        }
        catch (BrokerException)
        {
            // The records are shown as they are stored.
        }
    }

    /// <inheritdoc/>
    public (int Id, ParsedSchema Schema)? Find(SchemaKey key, string? subject)
    {
        Catalog catalog = keeper.Current;
        try
        {
            return catalog.FindAll(key).FirstOrDefault(found => subject is null || catalog.UsesOf(found.Id, subject).Any()) is { } schema
                ? (schema.Id, parser.Of(catalog, schema)) : null;
        }
        catch (RegistryException)
        {
            return null;
        }
    }
}
