namespace StreamHouse.Server.Guides;

/// <summary>A page of the folder <c>docs</c>.</summary>
internal sealed class Guide
{
    private const string Extension = ".md";

    public Guide(string name, string text) => (Name, Text) = (name, text);

    /// <summary>The path without the extension, such as <c>use/kafka</c>.</summary>
    public string Name { get; }

    /// <summary>The page in Markdown.</summary>
    public string Text { get; }

    /// <summary>The first heading.</summary>
    public string Title => field ??= Text.Split('\n', 2)[0].TrimStart('#', ' ');

    /// <summary>Reads all pages but the indexes, which only repeat the titles of the others.</summary>
    public static IEnumerable<Guide> ReadAll() => GuideFiles.Paths()
        .Where(static path => Path.GetExtension(path) == Extension && Path.GetFileName(path) != "README.md")
        .Select(static path => Find(path[..^Extension.Length])).OfType<Guide>();

    /// <summary>Returns the page as HTML.</summary>
    public string ToHtml() => Markdown.ToHtml(Text, ResolveLink);

    /// <summary>Finds a page by its <see cref="Name"/>.</summary>
    public static Guide? Find(string name)
    {
        using Stream? resource = GuideFiles.Open(name + Extension);
        if (resource is null)
        {
            return null;
        }
        using StreamReader reader = new(resource);
        return new Guide(name, reader.ReadToEnd());
    }

    // Files outside the manual have no route, so their links become text.
    private string? ResolveLink(string target)
    {
        Uri link = new(new Uri($"http://server{GuideFiles.Route}{Name}"), target);
        string path = link.AbsolutePath;
        if (!path.StartsWith(GuideFiles.Route, StringComparison.Ordinal) || !GuideFiles.Contains(path[GuideFiles.Route.Length..]))
        {
            return null;
        }
        return (path.EndsWith(Extension, StringComparison.Ordinal) ? path[..^Extension.Length] : path) + link.Fragment;
    }
}
