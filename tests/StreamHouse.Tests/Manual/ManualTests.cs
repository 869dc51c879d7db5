using System.Text.RegularExpressions;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Manual;

/// <summary>The server shows the pages, and its messages name them. So each reference to a page must lead somewhere.</summary>
public sealed partial class ManualTests
{
    private static readonly string[] SkippedFolders = ["bin", "obj", "artifacts", "node_modules", "data", "releases"];
    private static readonly string[] SourceExtensions = [".cs", ".csproj", ".props", ".razor", ".proto", ".sh", ".yaml", ".json", ".env", ".service"];
    private static readonly string[] Files = [.. FilesIn(Repository.Root)];
    private static readonly string[] Pages = [.. Files.Where(f => Path.GetExtension(f) == ".md")];

    [Fact]
    public void Every_relative_link_leads_to_a_file_and_to_a_heading_of_it()
    {
        (string Page, string Target)[] links = [.. Pages.SelectMany(page => LinksOf(page).Select(target => (page, target)))];

        links.ShouldNotBeEmpty();
        links.Where(l => !Exists(FileOf(l.Page, l.Target), l.Target.Split('#').ElementAtOrDefault(1))).ShouldBeEmpty();
    }

    [Fact]
    public void Every_page_that_a_source_file_names_exists()
    {
        (string File, Match Name)[] names =
        [
            .. Files.Where(f => SourceExtensions.Contains(Path.GetExtension(f)) || Path.GetFileName(f) == "Dockerfile")
                .SelectMany(file => PageName().Matches(File.ReadAllText(file)).Select(name => (file, name))),
        ];

        names.ShouldNotBeEmpty();
        names.Where(n => !Exists(n.Name)).Select(n => $"{n.File}: {n.Name}").ShouldBeEmpty();
    }

    // Sources name a decision by its number alone.
    private static bool Exists(Match name) => name.Groups["decision"] is { Success: true } decision
        ? Pages.Any(page => page.StartsWith(Path.GetFullPath(Repository.PathOf(decision.Value)), StringComparison.Ordinal))
        : Exists(Repository.PathOf(name.Groups["page"].Value), name.Groups["anchor"] is { Success: true } anchor ? anchor.Value : null);

    private static bool Exists(string file, string? anchor) => Path.Exists(file) && (anchor is null || AnchorsOf(file).Contains(anchor));

    private static string FileOf(string page, string target) =>
        target[0] == '#' ? page : Path.GetFullPath(target.Split('#')[0], Path.GetDirectoryName(page)!);

    private static IEnumerable<string> LinksOf(string page) =>
        Link().Matches(ProseOf(page)).Select(m => m.Groups[1].Value).Where(target => !target.Contains("://", StringComparison.Ordinal));

    private static IEnumerable<string> AnchorsOf(string page) =>
        Heading().Matches(ProseOf(page)).Select(m => Punctuation().Replace(m.Groups[1].Value, "").Replace(' ', '-').ToLowerInvariant());

    private static string ProseOf(string page) => FencedBlock().Replace(File.ReadAllText(page), "");

    private static IEnumerable<string> FilesIn(string folder) => Directory.EnumerateFiles(folder).Concat(
        Directory.EnumerateDirectories(folder).Where(f => Path.GetFileName(f) is not ['.', ..] and var name && !SkippedFolders.Contains(name))
            .SelectMany(FilesIn));

    [GeneratedRegex(@"(?<!\w/?)(?:(?<page>docs/[\w/-]+\.md)(?:#(?<anchor>[\w-]+))?|(?<decision>docs/[\w/]+/\d{4}))")]
    private static partial Regex PageName();

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex("^#+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();

    [GeneratedRegex("^ *```.*?^ *```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex FencedBlock();
}
