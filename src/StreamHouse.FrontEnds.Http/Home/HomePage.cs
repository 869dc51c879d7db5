using StreamHouse.FrontEnds.Http.Answers;

namespace StreamHouse.FrontEnds.Http.Home;

/// <summary>The contents of the start page, for browsers, terminals and programs.</summary>
/// <param name="Product">Name of the product.</param>
/// <param name="Version">Version of the server.</param>
/// <param name="Status"><c>ready</c>, <c>degraded</c> or <c>unavailable</c>.</param>
/// <param name="Checks">The health of each store.</param>
/// <param name="Addresses">Addresses by protocol, as this client can reach them.</param>
/// <param name="Links">Pages of this server.</param>
/// <param name="Guides">Guides that this server has.</param>
internal sealed record HomePage(
    string Product, string Version, string Status, IReadOnlyList<StoreStatus> Checks, IReadOnlyList<HomeAddress> Addresses,
    IReadOnlyList<HomeLink> Links, IReadOnlyList<HomeLink> Guides)
{
    private const string Purpose = "Event streaming for Kafka clients, with the log in object storage.";

    /// <summary>Returns the page as plain text.</summary>
    public string ToText()
    {
        int width = Addresses.Select(a => a.Name).Concat(Links.Select(l => l.Name)).Concat(Guides.Select(g => g.Name)).Max(n => n.Length) + 2;
        return string.Join('\n',
        [
            $"{Product} {Version} is {Status}.",
            .. Checks.Where(c => c.Detail is not null).Select(c => $"{c.Name} fails: {c.Detail}"),
            "",
            .. Addresses.Select(a => a.Name.PadRight(width) + a.Address),
            "",
            .. Links.Concat(Guides).Select(l => l.Name.PadRight(width) + l.Path),
            "",
        ]);
    }

    /// <summary>Returns the page as HTML.</summary>
    public string ToHtml()
    {
        string failures = string.Concat(Checks.Where(c => c.Detail is not null).Select(c => $"<li>{Html.Encode($"{c.Name}: {c.Detail}")}</li>"));
        string addresses = string.Concat(
            Addresses.Select(a => $"<tr><th>{Html.Encode(a.Name)}</th><td><code>{Html.Encode(a.Address)}</code></td></tr>"));
        return Html.Page(
            Product,
            $"""
            <h1>{Product} <small>{Html.Encode(Version)}</small></h1>
            <p>{Purpose}</p>
            <p class="status {Status}">This server is {Status}.</p>
            {(failures.Length > 0 ? $"<ul>{failures}</ul>" : "")}
            <h2>Addresses</h2>
            <table>{addresses}</table>
            <h2>This server</h2>
            {List(Links)}
            {(Guides.Count > 0 ? "<h2>Guides</h2>" : "")}
            {List(Guides)}
            """);
    }

    private static string List(IReadOnlyList<HomeLink> links)
    {
        IEnumerable<string> items = links.Select(
            l => $"<li><a href=\"{Html.Encode(l.Path)}\">{Html.Encode(l.Name)}</a>: {Html.Encode(l.Contents)}</li>");
        return $"<ul>{string.Concat(items)}</ul>";
    }
}

/// <summary>The address of a listener.</summary>
internal sealed record HomeAddress(string Name, string Address);

/// <summary>A link with a short description. The start page lists those that a feature registers as its guides.</summary>
internal sealed record HomeLink(string Name, string Path, string Contents);
