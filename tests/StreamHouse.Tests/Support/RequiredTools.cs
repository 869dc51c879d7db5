namespace StreamHouse.Tests.Support;

/// <summary>
/// Checks for programs that tests need and a developer's machine may lack. Without them the test is skipped, with a hint on what to install. With
/// <c>CI=true</c> it fails instead, so that no gap stays hidden. Such a test belongs to the full tier.
/// </summary>
internal static class RequiredTools
{
    /// <summary>Returns if all tools exist.</summary>
    /// <param name="tools">Names on the PATH, or full paths.</param>
    public static void Require(params string[] tools)
    {
        Tier.RequireFull(string.Join(", ", tools));
        string[] missing = [.. tools.Where(tool => !IsInstalled(tool))];
        if (missing.Length > 0)
        {
            Missing($"Not installed: {string.Join(", ", missing)}. eng/test-tools.sh installs what tests need.");
        }
    }

    /// <summary>Skips the test, or fails it if <c>CI=true</c>.</summary>
    public static void Missing(string what)
    {
        if (Environment.GetEnvironmentVariable("CI") == "true")
        {
            Assert.Fail(what);
        }
        Assert.Skip(what);
    }

    public static bool IsInstalled(string tool) => Path.IsPathRooted(tool)
        ? File.Exists(tool)
        : (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator).Any(folder => File.Exists(Path.Combine(folder, tool)));
}
