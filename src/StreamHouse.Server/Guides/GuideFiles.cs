namespace StreamHouse.Server.Guides;

/// <summary>The pages and pictures that the program embeds, by their paths in the folder <c>docs</c>.</summary>
internal static class GuideFiles
{
    /// <summary>The HTTP path of that folder.</summary>
    public const string Route = "/guides/";

    private const string ResourcePrefix = "guides/";

    // A build on Windows writes backslashes into the names.
    private static readonly Dictionary<string, string> Resources = typeof(GuideFiles).Assembly.GetManifestResourceNames()
        .Where(static name => name.StartsWith(ResourcePrefix, StringComparison.Ordinal))
        .ToDictionary(static name => name[ResourcePrefix.Length..], StringComparer.Ordinal);

    public static bool Contains(string path) => Resources.ContainsKey(path);

    /// <summary>Opens a file, or returns null if there is none.</summary>
    public static Stream? Open(string path) =>
        Resources.TryGetValue(path, out string? name) ? typeof(GuideFiles).Assembly.GetManifestResourceStream(name) : null;
}
