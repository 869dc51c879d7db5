using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Settings;

namespace StreamHouse.Server.CommandLine;

/// <summary>Finds the settings file if the command line names none.</summary>
internal static class DefaultSettingsFile
{
    private const string OwnName = "streamhouse.json", SharedName = "appsettings.json";

    /// <summary>Returns the file's path, or null. It warns of a file that it leaves out.</summary>
    public static string? Find(SettingValues values)
    {
        string beside = AppContext.BaseDirectory;
        foreach (string path in new[] { OwnName, SharedName, Path.Combine(beside, OwnName), Path.Combine(beside, SharedName) }.Where(File.Exists))
        {
            if (Path.GetFileName(path) == OwnName || !BelongsToAnotherProgram(path, values.Catalog))
            {
                return path;
            }
            values.Warnings.Add($"Ignoring {Path.GetFullPath(path)}: it has the settings of another .NET program, and none of the server's.");
        }
        return null;
    }

    // A file with a single setting of the server, or with only its keys and misspellings of them, is meant for it. Its other keys stay errors.
    private static bool BelongsToAnotherProgram(string path, SettingCatalog catalog)
    {
        SettingValues read = new(catalog);
        read.AddFile(path);
        string[] own = [.. catalog.All.Select(setting => setting.Key.Split(':')[0]).Distinct()];
        return read.FileKeys.Exists(key => Spelling.Nearest(key, own) is null)
            && !catalog.All.Any(setting => read.TryGet(setting, out _));
    }
}
