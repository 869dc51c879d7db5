using StreamHouse.Server.Guides;

namespace StreamHouse.Server.CommandLine;

/// <summary>Reads the meaning of each setting from the tables of the guide docs/reference/configuration.md.</summary>
internal static class SettingMeanings
{
    /// <summary>Returns the meanings by key.</summary>
    public static IReadOnlyDictionary<string, string> Read()
    {
        Dictionary<string, string> meanings = new(StringComparer.Ordinal);
        foreach (string line in Guide.Find("reference/configuration")!.Text.Split('\n'))
        {
            string[] cells = line.Trim('|').Split('|', StringSplitOptions.TrimEntries);
            if (cells is [['`', .. var key, '`'], _, _, var meaning])
            {
                meanings[key] = meaning.Replace("`", "", StringComparison.Ordinal);
            }
        }
        return meanings;
    }
}
