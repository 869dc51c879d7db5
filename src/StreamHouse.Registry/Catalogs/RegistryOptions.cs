using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Registry.Catalogs;

/// <summary>Settings of the schema registry.</summary>
public sealed record RegistryOptions
{
    /// <summary>Maximum size of all schemas and versions, in bytes. Every server keeps them in memory. Further registrations are refused.</summary>
    [Range(1024, 16L * 1024 * 1024 * 1024)]
    public long BytesMax { get; init; } = 256L * 1024 * 1024;

    /// <summary>Whether all clients get the fields <c>guid</c>, <c>ts</c> and <c>deleted</c>. Java's clients up to 6.1.1 refuse them.</summary>
    public bool AlwaysSendsAllFields { get; init; }
}
