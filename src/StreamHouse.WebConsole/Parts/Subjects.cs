using System.Globalization;
using StreamHouse.Client;
using StreamHouse.WebConsole.Sessions;

namespace StreamHouse.WebConsole.Parts;

/// <summary>What the pages of topics and of schemas both need to know about subjects.</summary>
internal static class Subjects
{
    public const string KeySuffix = "-key", ValueSuffix = "-value";

    /// <summary>Returns a subject, or null if it does not exist or the user may not see it.</summary>
    public static async Task<SubjectInfo?> FindAsync(ConsoleSession session, string name)
    {
        // The list has no error for a missing subject, so a look at an ordinary topic does not count as a failed request.
        SubjectQuery query = new() { Contains = name, After = name[..^1], Limit = 10 };
        return !session.May(AccessOperation.Describe, AccessResource.Subject, name) ? null
            : (await session.Client.Schemas.GetSubjectsAsync(query)).Subjects.FirstOrDefault(subject => subject.Name == name);
    }

    /// <summary>Reads the number of a version. An empty text gives null.</summary>
    /// <exception cref="ArgumentException">The text is no such number.</exception>
    public static int? ParseVersion(string? text) => string.IsNullOrWhiteSpace(text) ? null
        : int.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out int version) && version > 0 ? version
        : throw new ArgumentException($"'{text}' is not a version. Versions are numbered from 1.");
}
