namespace StreamHouse.Server.Guides;

/// <summary>A page of the folder <c>docs</c>, as it was when this server was built.</summary>
internal sealed class Guide
{
    private Guide(string text) => Text = text;

    /// <summary>The page in Markdown.</summary>
    public string Text { get; }

    /// <summary>The first heading.</summary>
    public string Title => Text["# ".Length..Text.IndexOf('\n', StringComparison.Ordinal)];

    /// <summary>Finds a page by its path without the extension, such as <c>kafka</c> or <c>adr/0004-consumer-groups</c>.</summary>
    public static Guide? Find(string page)
    {
        using Stream? resource = typeof(Guide).Assembly.GetManifestResourceStream($"guides/{page}.md");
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
