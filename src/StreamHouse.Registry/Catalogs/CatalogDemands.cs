using StreamHouse.Services.Security.Audit;

namespace StreamHouse.Registry.Catalogs;

/// <summary>Finds what a request names, or refuses it with the protocol's error.</summary>
internal static class CatalogDemands
{
    /// <summary>Returns the versions of a subject, the oldest first.</summary>
    public static List<SubjectVersion> RequireVersions(this Catalog catalog, string subject, bool withDeleted)
    {
        catalog.RequireSubject(subject, withDeleted);
        return [.. catalog.VersionsOf(subject, withDeleted).Reverse()];
    }

    /// <summary>Returns the latest version of a subject.</summary>
    public static SubjectVersion RequireSubject(this Catalog catalog, string subject, bool withDeleted) =>
        catalog.VersionsOf(subject, withDeleted).FirstOrDefault() is { Number: > 0 } latest
            ? latest : throw new RegistryException(RegistryError.SubjectNotFound, $"Subject '{subject}' not found.");

    /// <summary>Returns a version by its number, or by <see cref="SubjectVersion.Latest"/>.</summary>
    public static SubjectVersion RequireVersion(this Catalog catalog, string subject, int number, bool withDeleted)
    {
        if (number is <= 0 and not SubjectVersion.Latest)
        {
            throw InvalidVersion($"{number}");
        }
        SubjectVersion latest = catalog.RequireSubject(subject, withDeleted);
        return number == SubjectVersion.Latest ? latest
            : catalog.Find(subject, number) is { } found && (withDeleted || !found.IsDeleted) ? found
            : throw new RegistryException(RegistryError.VersionNotFound, $"Version {number} of subject '{subject}' not found.");
    }

    public static void RequireWritable(this Catalog catalog, string subject)
    {
        if (catalog.ModeOf(subject) is RegistryMode.ReadOnly or RegistryMode.ReadOnlyOverride)
        {
            throw new RegistryException(RegistryError.NotPermitted, $"{Describe(subject)} is in the mode {catalog.ModeOf(subject).Name()}.");
        }
    }

    public static RegistryException InvalidVersion(string text) => new(
        RegistryError.InvalidVersion, $"'{AuditEvent.Shorten(text, 50)}' is no version. Use a number from 1 to {int.MaxValue}, or latest.");

    /// <summary>Names a subject or the registry at the beginning of a sentence.</summary>
    public static string Describe(string subject) => subject == SubjectNames.Global ? "The registry" : $"Subject '{subject}'";
}
