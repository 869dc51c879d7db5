namespace StreamHouse.IntegrationTests.Support;

/// <summary>Installs packages into a folder on first use, and again when their list changes.</summary>
internal static class PackageInstaller
{
    public static Task InstallNpmAsync(string folder) =>
        InstallAsync(folder, "package-lock.json", "node_modules", "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund");

    public static async Task InstallAsync(string folder, string list, string target, string program, params string[] arguments)
    {
        string stamp = Path.Combine(folder, target, ".installed");
        string wanted = await File.ReadAllTextAsync(Path.Combine(folder, list));
        if (!File.Exists(stamp) || await File.ReadAllTextAsync(stamp) != wanted)
        {
            await Tool.OutputAsync(program, arguments, folder, TimeSpan.FromMinutes(10));
            await File.WriteAllTextAsync(stamp, wanted);
        }
    }
}
