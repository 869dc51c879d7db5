namespace StreamHouse.Tests.Support;

/// <summary>
/// Checks for programs that tests need and a developer's machine may lack. Without them the test is skipped, with a hint on what to install. With
/// <c>CI=true</c> it fails instead, so that no gap stays hidden. <c>./test.sh --quick</c> skips all such tests.
/// </summary>
internal static class RequiredTools
{
    /// <summary>Whether the run may use only the .NET SDK.</summary>
    public static bool AreLeftOut { get; } = Environment.GetEnvironmentVariable("STREAMHOUSE_TEST_QUICK") == "1";

    /// <summary>Returns if all tools exist.</summary>
    /// <param name="tools">Names on the PATH, or full paths.</param>
    public static void Require(params string[] tools)
    {
        Assert.SkipWhen(AreLeftOut, $"It needs {string.Join(", ", tools)}: ./test.sh without --quick runs it.");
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
