using StreamHouse.PlainText;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Logins;

namespace StreamHouse.Hosting.Settings;

/// <summary>The settings that name files. The server opens some of them again and again, while its host may change the working folder.</summary>
internal static class PathSettings
{
    /// <summary>Makes the value of a setting absolute if it is a relative path. Returns any other value as it is.</summary>
    public static string Anchor(string key, string? text) =>
        string.IsNullOrEmpty(text) || Path.IsPathRooted(text) || !IsPath(key, text) || NeedsShell(text)
            ? text ?? "" : Path.Join(Environment.CurrentDirectory, text);

    /// <summary>Expands the <c>~</c> of a path. Returns any other value as it is.</summary>
    /// <exception cref="FormatException">The path has what only a shell would remove. The server would start empty in a new folder.</exception>
    public static string Expand(string key, string text)
    {
        // A folder with such a name can hold data, so it stays in use.
        if (text.Length == 0 || !IsPath(key, text) || Path.Exists(text))
        {
            return text;
        }
        string shown = ForeignText.Printable(text);
        try
        {
            string path = HomePath.Expand(text);
            return text.Any(char.IsControl) || text != text.Trim()
                ? throw new FormatException($"The path '{shown}' has a line end, a control character, or a space at its end.")
                : NeedsShell(path) ? throw new FormatException($"The path '{shown}' begins with a variable, a quote or ~USER. Write the whole path.")
                : path;
        }
        catch (DirectoryNotFoundException e)
        {
            throw new FormatException(e.Message, e);
        }
    }

    private static bool NeedsShell(string path) => path[0] is '~' or '$' or '%' or '"' or '\'' && !Path.Exists(path);

    private static bool IsPath(string key, string text) => StandardFeatures.Settings.Find(key)?.Key switch
    {
        "DataDir" or "Apply" or "EndpointsFile" or "Recovery:KeyFile" or "Cache:Folder" => true,
        "Audit:Path" => text != AuditFile.StandardOutput,
        "Security:TokenKeys" => SigningKeys.AddressOf(text) is null,
        var other => other?.EndsWith("Path", StringComparison.Ordinal) ?? false,
    };
}
