using StreamHouse.IntegrationTests.Guides;

namespace StreamHouse.IntegrationTests.Support;

/// <summary>Finds the packages of npm and conda-forge that a folder lists. <c>./test.sh --full</c> has installed them before the tests.</summary>
internal static class PackageInstaller
{
    /// <summary>Installs the packages of a list if they are missing, and returns their folder.</summary>
    public static async Task<string> InstallAsync(string folder, string list = "package-lock.json") =>
        (await Tool.OutputAsync(Path.Combine(GuidePages.Root, "eng", "packages.sh"), [list], folder, TimeSpan.FromMinutes(10))).Trim();

    /// <summary>Lets the scripts in a folder import its packages.</summary>
    public static async Task InstallNpmAsync(string folder)
    {
        string modules = Path.Combine(await InstallAsync(folder), "node_modules");
        DirectoryInfo link = new(Path.Combine(folder, "node_modules"));
        if (link.Exists)
        {
            link.Delete(recursive: true);
        }
        link.CreateAsSymbolicLink(modules);
    }
}
