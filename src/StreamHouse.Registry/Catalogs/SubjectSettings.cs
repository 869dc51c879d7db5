using StreamHouse.Schemas.Model;
using StreamHouse.Services.Security.Audit;

namespace StreamHouse.Registry.Catalogs;

/// <summary>What a new version must be compatible with.</summary>
[Flags]
internal enum CompatibilityLevel
{
    None = 0,

    /// <summary>The new version reads the records of the former one.</summary>
    Backward = 1,

    /// <summary>The former version reads the records of the new one.</summary>
    Forward = 2,

    /// <summary>All former versions count, and not only the latest.</summary>
    Transitive = 4,
}

/// <summary>The changes that a subject accepts.</summary>
internal enum RegistryMode
{
    ReadWrite,
    ReadOnly,

    /// <summary>As the registry's mode, it overrides those of the subjects.</summary>
    ReadOnlyOverride,

    /// <summary>Callers choose the ids and the version numbers.</summary>
    Import,
}

/// <summary>The own settings of a subject, or of the registry. Null inherits.</summary>
internal sealed record SubjectSettings(CompatibilityLevel? Level = null, RegistryMode? Mode = null, bool? Normalize = null)
{
    public static SubjectSettings None { get; } = new();
}

/// <summary>The names of levels, modes and formats in the protocols and in the documents.</summary>
internal static class SettingNames
{
    // By the numbers of the values.
    private static readonly string?[] Levels =
        ["NONE", "BACKWARD", "FORWARD", "FULL", null, "BACKWARD_TRANSITIVE", "FORWARD_TRANSITIVE", "FULL_TRANSITIVE"];

    private static readonly string[] Modes = ["READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"];
    private static readonly string[] Formats = ["AVRO", "PROTOBUF", "JSON"];

    public static string Name(this CompatibilityLevel level) => Levels[(int)level]!;

    public static string Name(this RegistryMode mode) => Modes[(int)mode];

    public static string Name(this SchemaFormat format) => Formats[(int)format];

    public static CompatibilityLevel ParseLevel(string name) =>
        (CompatibilityLevel)Find(Levels, name, RegistryError.InvalidLevel, "compatibility level");

    public static RegistryMode ParseMode(string name) => (RegistryMode)Find(Modes, name, RegistryError.InvalidMode, "mode");

    public static SchemaFormat ParseFormat(string name) => (SchemaFormat)Find(Formats, name, RegistryError.InvalidSchema, "schema type");

    private static int Find(string?[] names, string name, RegistryError error, string what) =>
        Array.FindIndex(names, known => name.Equals(known, StringComparison.OrdinalIgnoreCase)) is >= 0 and var found
            ? found
            : throw new RegistryException(
                error, $"'{AuditEvent.Shorten(name, 50)}' is no {what}. Use one of {string.Join(", ", names.OfType<string>())}.");
}
