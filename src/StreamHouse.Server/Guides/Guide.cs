namespace StreamHouse.Server.Guides;

/// <summary>A page of the folder <c>docs</c>, as it was when this server was built.</summary>
internal sealed class Guide
{
    private const string Extension = ".md";

    private Guide(string text) => Text = text;

    /// <summary>The page in Markdown.</summary>
    public string Text { get; }

    /// <summary>The first heading.</summary>
    public string Title => Text["# ".Length..Text.IndexOf('\n', StringComparison.Ordinal)];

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
        return new Guide(reader.ReadToEnd());
    }

    /// <summary>Returns the page as HTML.</summary>
    public string ToHtml() => Markdown.ToHtml(Text);
}
