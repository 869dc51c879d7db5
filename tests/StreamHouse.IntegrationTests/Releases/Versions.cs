using System.Text;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.ReleaseGuard;
using StreamHouse.ReleaseGuard.Running;

namespace StreamHouse.IntegrationTests.Releases;

/// <summary>The baselines in tests/releases, and the programs to compare with them.</summary>
internal static class Versions
{
    private static readonly string Folder = Path.Combine(GuidePages.Root, "tests", "releases");

    public static IReadOnlyList<string> Released { get; } =
        [.. Directory.EnumerateDirectories(Folder).Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal)];

    /// <summary>The latest release. Only its folder has a snapshot of the interfaces and of the calls between servers.</summary>
    public static Baseline Latest { get; } = BaselineOf(Released[^1]);

    public static Programs Today { get; } = new(ServerProcess.Executable, async (args, input, environment) =>
    {
        CliRun run = await CliRun.RunWithAsync(environment.GetValueOrDefault, Encoding.UTF8.GetBytes(input), args, CancellationToken.None);
        return new CommandResult(run.ExitCode, run.Output, run.Error);
    })
    {
        Embed = (folder, settings) => new EmbeddedHost(folder, settings),
    };

    public static Baseline BaselineOf(string release) => new(Path.Combine(Folder, release));

    /// <summary>Returns the server of the latest release. The first call on a machine builds it.</summary>
    public static async Task<string> BuildLatestAsync() =>
        (await Tool.OutputAsync(Path.Combine(GuidePages.Root, "eng/previous-version.sh"), [], patience: TimeSpan.FromMinutes(20))).Trim();

    /// <summary>Fails with one line for each break.</summary>
    public static void ShouldBeKept(this IReadOnlyList<string> breaks, string promises, string details = "")
    {
        if (breaks.Count > 0)
        {
            Assert.Fail($"This change breaks {promises}. See \"Releases\" in CONTRIBUTING.md.\n  {string.Join("\n  ", breaks)}\n{details}");
        }
    }
}
