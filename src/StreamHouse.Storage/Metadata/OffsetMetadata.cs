using System.Buffers.Text;
using System.Text;

namespace StreamHouse.Storage.Metadata;

/// <summary>
/// The stored form of a client's text on a committed offset. Python's client ends it with U+0000, which PostgreSQL cannot store. Such a text is
/// stored there as a mark and its Base64. Every store reads both forms, because checkpoints move rows between them.
/// </summary>
internal static class OffsetMetadata
{
    /// <summary>The column's name, in the tables of committed and of staged offsets.</summary>
    public const string Column = "metadata";

    // It begins with a noncharacter, which Unicode reserves for a program's internal use.
    private const string Mark = "\uFFFFbase64:";

    public static string? Write(SqlDialect dialect, string? text)
    {
        bool needsEscape = text is not null && (IsMarked(text) || (!dialect.StoresZeros && text.Contains('\0', StringComparison.Ordinal)));
        return needsEscape ? Escape(text!) : text;
    }

    public static string? Read(string? stored) => stored is not null && IsMarked(stored) && Base64.IsValid(stored.AsSpan(Mark.Length))
        ? Encoding.UTF8.GetString(Convert.FromBase64String(stored[Mark.Length..]))
        : stored;

    /// <summary>Converts a stored value to the form that every store takes.</summary>
    public static object? MakePortable(object? stored) => stored is string text && text.Contains('\0', StringComparison.Ordinal) ? Escape(text) : stored;

    private static bool IsMarked(string text) => text.StartsWith(Mark, StringComparison.Ordinal);

    private static string Escape(string text) => Mark + Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
