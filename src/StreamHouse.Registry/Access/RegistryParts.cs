using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Comparing;
using StreamHouse.Registry.Following;
using StreamHouse.Registry.Parsing;
using StreamHouse.Services.Security;

namespace StreamHouse.Registry.Access;

/// <summary>Gives each request its view of the registry.</summary>
internal sealed record RegistryParts(CatalogKeeper Keeper, SchemaParser Parser, Comparison Comparison, LinkedSchemas Links, RegistryOptions Options)
{
    public RegistryReads ReadsOf(Caller caller, CancellationToken ct) => new(Keeper, Parser, Comparison, Links, caller, ct);

    public RegistryWrites WritesOf(Caller caller, CancellationToken ct) => new(Keeper, ReadsOf(caller, ct), Comparison, Links.Any, caller, ct);
}
