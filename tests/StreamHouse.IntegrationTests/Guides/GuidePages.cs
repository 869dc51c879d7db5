using StreamHouse.Tests.Server;

namespace StreamHouse.IntegrationTests.Guides;

/// <summary>Finds the Markdown pages of the repository and their fenced blocks.</summary>
internal static class GuidePages
{
    private const string Fence = "```";
    private static readonly string[] Skipped = ["tests", "bin", "obj", "artifacts", "node_modules", "data"];

    /// <summary>Root folder of the repository.</summary>
    public static string Root { get; } = Repository.Root;

    /// <summary>Paths of all pages in the repository, except notes about test data.</summary>
    public static IReadOnlyList<string> All { get; } =
    [
        .. Directory.EnumerateFiles(Root, "*.md", SearchOption.AllDirectories)
            .Select(p => Path.GetRelativePath(Root, p))
            .Where(p => !p.Split('/').Any(folder => Skipped.Contains(folder) || folder.StartsWith('.')))
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>Returns the fenced blocks of a page, in order.</summary>
    public static IReadOnlyList<GuideBlock> BlocksOf(string page)
    {
        List<GuideBlock> blocks = [];
        string[] lines = File.ReadAllLines(Path.Combine(Root, page));
        for (int begin = 0; begin < lines.Length; begin++)
        {
            if (lines[begin].TrimStart().StartsWith(Fence, StringComparison.Ordinal))
            {
                int end = Array.FindIndex(lines, begin + 1, l => l.Trim() == Fence);
                end.ShouldBeGreaterThan(0, $"{page}:{begin + 1} has no closing fence.");
                string text = string.Concat(lines[(begin + 1)..end].Select(l => l + "\n"));
                blocks.Add(new GuideBlock(page, begin + 1, lines[begin].Trim()[Fence.Length..], text));
                begin = end;
            }
        }
        return blocks;
    }
}
