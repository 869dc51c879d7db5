using StreamHouse.Hosting.Settings;

namespace StreamHouse.Server.CommandLine;

/// <summary>Finds the settings file if the command line names none.</summary>
internal static class DefaultSettingsFile
{
    private const string Name = "appsettings.json";

    /// <summary>Keys that the templates of .NET write, and that the server does not have.</summary>
    private static readonly string[] ForeignKeys = ["Logging:", "AllowedHosts:", "ConnectionStrings:"];

    /// <summary>Returns the file's path, or null. It warns of a file that it leaves out.</summary>
    public static string? Find(SettingValues values)
    {
        foreach (string path in new[] { Name, Path.Combine(AppContext.BaseDirectory, Name) }.Where(File.Exists))
        {
            if (!BelongsToAnotherProgram(path, values.Catalog))
            {
                return path;
            }
            values.Warnings.Add($"Ignoring {Path.GetFullPath(path)}: it has the settings of another .NET program, and none of the server's.");
        }
        return null;
    }

    // A file with a single setting of the server is meant for it. Its other keys stay errors.
    private static bool BelongsToAnotherProgram(string path, SettingCatalog catalog)
    {
        SettingValues read = new(catalog);
        read.AddFile(path);
        return read.Failures.Exists(failure => ForeignKeys.Any(key => failure.StartsWith(key, StringComparison.Ordinal)))
            && !catalog.All.Any(setting => read.TryGet(setting, out _));
    }
}
