namespace StreamHouse.Server.Guides;

/// <summary>A page of the folder <c>docs</c>.</summary>
internal sealed class Guide
{
    private const string Extension = ".md";

    private readonly string _name;

    public Guide(string name, string text) => (_name, Text) = (name, text);

    /// <summary>The page in Markdown.</summary>
    public string Text { get; }

    /// <summary>The first heading.</summary>
    public string Title => Text.Split('\n', 2)[0].TrimStart('#', ' ');

    /// <summary>Finds a page by its path without the extension, such as <c>use/kafka</c>, or by one of its <see cref="GuideAliases"/>.</summary>
    public static Guide? Find(string page)
    {
        string name = GuideAliases.Resolve(page);
        using Stream? resource = GuideFiles.Open(name + Extension);
        if (resource is null)
        {
            return null;
        }
        using StreamReader reader = new(resource);
        return new Guide(name, reader.ReadToEnd());
    }

    /// <summary>Returns the page as HTML.</summary>
    public string ToHtml() => Markdown.ToHtml(Text, ResolveLink);

    // Links become absolute, because an alias shows the page in another folder. Files outside the manual have no route, so their links become text.
    private string? ResolveLink(string target)
    {
        Uri link = new(new Uri($"http://server{GuideFiles.Route}{_name}"), target);
        string path = link.AbsolutePath;
        if (!path.StartsWith(GuideFiles.Route, StringComparison.Ordinal) || !GuideFiles.Contains(path[GuideFiles.Route.Length..]))
        {
            return null;
        }
        return (path.EndsWith(Extension, StringComparison.Ordinal) ? path[..^Extension.Length] : path) + link.Fragment;
    }
}
