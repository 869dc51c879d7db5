using StreamHouse.PlainText;

namespace StreamHouse.Storage.Objects;

/// <summary>Finds the endpoint and the region of S3 in environment variables and in the profile, in the order of the AWS CLI.</summary>
/// <param name="read">Returns an environment variable's value, or null.</param>
public sealed class AwsEnvironment(Func<string, string?> read)
{
    /// <summary>The endpoint that the variables name. Null if they name none, or if configured endpoints are to be ignored.</summary>
    public Found? Endpoint => IgnoresEndpoints ? null : Variable("AWS_ENDPOINT_URL_S3") ?? Variable("AWS_ENDPOINT_URL");

    /// <summary>The endpoint that the profile names. It counts only without <see cref="Endpoint"/>.</summary>
    public Found? DefaultEndpoint => IgnoresEndpoints ? null
        : (InProfile("services") is { } services ? InFile(ConfigFile, [$"services {services.Value}"], "s3.endpoint_url") : null)
            ?? InProfile("endpoint_url");

    /// <summary>The region that counts without <c>AWS_REGION</c>.</summary>
    public Found? DefaultRegion => Variable("AWS_DEFAULT_REGION") ?? InProfile("region");

    private bool IgnoresEndpoints => "true".Equals(
        (Variable("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS") ?? InProfile("ignore_configured_endpoint_urls"))?.Value, StringComparison.OrdinalIgnoreCase);

    private string? ConfigFile => PathOf("AWS_CONFIG_FILE", "config");

    // Indented lines below a key without a value are its children. They are named "parent.child" here.
    private static Found? InFile(string? path, string[] sections, string wanted)
    {
        Found? found = null;
        bool isInside = false;
        (string Name, int Indent)? parent = null;
        foreach (string line in ReadLines(path))
        {
            string text = line.Trim();
            if (text is ['[', ..] && text.IndexOf(']', StringComparison.Ordinal) is > 0 and var end)
            {
                string[] words = text[1..end].Split([' ', '\t'], 2, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
                (isInside, parent) = (sections.Contains(string.Join(' ', words.Select(w => w.Trim('"', '\'')))), null);
            }
            else if (isInside && text is not ['#' or ';', ..] && text.Split('=', 2, StringSplitOptions.TrimEntries) is [string key, string value])
            {
                int indent = line.Length - line.TrimStart().Length;
                bool isChild = indent > parent?.Indent;
                string name = isChild ? $"{parent!.Value.Name}.{key}" : key;
                parent = isChild ? parent : value.Length == 0 ? (key, indent) : null;
                if (value.Length > 0 && name.Equals(wanted, StringComparison.OrdinalIgnoreCase))
                {
                    found = new Found(value, path!);
                }
            }
        }
        return found;
    }

    private static string[] ReadLines(string? path)
    {
        try
        {
            return File.Exists(path) ? TextInput.Clean(TextInput.ReadFile(path, isLenient: true)).Split('\n') : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            // The file belongs to another user, as after sudo. The AWS CLI ignores such a file too.
            return [];
        }
    }

    private Found? Variable(string name) => read(name)?.Trim() is { Length: > 0 } value ? new Found(value, $"environment variable {name}") : null;

    private Found? InProfile(string key)
    {
        string profile = (Variable("AWS_PROFILE") ?? Variable("AWS_DEFAULT_PROFILE"))?.Value ?? "default";
        return InFile(PathOf("AWS_SHARED_CREDENTIALS_FILE", "credentials"), [profile], key)
            ?? InFile(ConfigFile, profile == "default" ? ["default", "profile default"] : [$"profile {profile}"], key);
    }

    private string? PathOf(string variable, string name)
    {
        string? home = (Variable("HOME") ?? Variable("USERPROFILE"))?.Value;
        string path = Variable(variable)?.Value ?? $"~/.aws/{name}";
        return path is not ['~', '/', ..] ? path : home is null ? null : Path.Join(home, path[2..]);
    }

    /// <summary>A value, and the variable or file that it comes from.</summary>
    public readonly record struct Found(string Value, string Source);
}
