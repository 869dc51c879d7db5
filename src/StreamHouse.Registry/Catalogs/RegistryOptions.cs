using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Registry.Catalogs;

/// <summary>Limits of the schema registry.</summary>
public sealed record RegistryOptions
{
    /// <summary>Maximum size of all schemas and versions, in bytes. Every server keeps them in memory. Further registrations are refused.</summary>
    [Range(1024, 16L * 1024 * 1024 * 1024)]
    public long BytesMax { get; init; } = 256L * 1024 * 1024;
}
