using System.Text.RegularExpressions;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Engine;

/// <summary>Searches the code of the product, without its comments.</summary>
internal static partial class ProductSources
{
    /// <summary>The names of the files in a folder that contain a pattern, in order.</summary>
    public static List<string> Find(string folder, Regex pattern) =>
    [
        .. Repository.SourcesOf(folder).Where(file => pattern.IsMatch(Comment().Replace(File.ReadAllText(file), "")))
            .Select(file => Path.GetFileName(file)).Order(StringComparer.Ordinal),
    ];

    [GeneratedRegex(@"^\s*//[^\n]*", RegexOptions.Multiline)]
    private static partial Regex Comment();
}
