using System.Globalization;
using StreamHouse.Client;

namespace StreamHouse.Cli.Schemas;

/// <summary>Reads the words by which users name a registered schema.</summary>
internal static class SchemaSelector
{
    /// <summary>Splits <c>SUBJECT</c>, <c>SUBJECT:VERSION</c> or <c>SUBJECT:latest</c>. A null version is the latest.</summary>
    public static (string Subject, int? Version) Split(string text) => text.LastIndexOf(':') switch
    {
        > 0 and var at when text[(at + 1)..] == "latest" => (text[..at], null),
        > 0 and var at when NumberOf(text[(at + 1)..]) is { } version => (text[..at], version),
        _ => (text, null),
    };

    /// <summary>Finds the schema of an id, or of the forms that <see cref="Split"/> reads.</summary>
    public static async Task<SchemaInfo> FindAsync(SchemaAdmin registry, string text, CancellationToken ct)
    {
        (string subject, int? version) = Split(text);
        return NumberOf(text) is { } id ? await registry.GetAsync(id, ct: ct) : await registry.GetVersionAsync(subject, version, ct: ct);
    }

    private static int? NumberOf(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number > 0 ? number : null;
}
