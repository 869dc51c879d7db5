using StreamHouse.IntegrationTests.Fleet.Chaos;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Clusters;

/// <summary>Runs a script of the folder <c>faults</c> in new namespaces.</summary>
internal static class ClusterScript
{
    private static readonly string[] Namespaces = ["--net", "--mount", "--pid", "--mount-proc", "--kill-child"];

    public static async Task<string> RunAsync(string name, int minutesMax, params string[] arguments)
    {
        RequiredTools.Require("unshare", ChaosFleet.FakeTime);
        ToolRun trial = await Tool.RunAsync("unshare", [.. Namespaces, "true"], "");
        Assert.SkipUnless(trial.ExitCode == 0, $"The test needs namespaces. Run it as root with CAP_SYS_ADMIN. {trial.Error}");
        string script = Path.Combine(GuidePages.Root, "tests/StreamHouse.IntegrationTests/Clusters/faults", name);
        string folder = Directory.CreateTempSubdirectory("streamhouse-faults-").FullName;

        ToolRun run = await Tool.RunAsync(
            "unshare",
            [.. Namespaces, "/usr/bin/python3", "-B", script, ServerProcess.Executable, folder, .. arguments],
            "",
            patience: TimeSpan.FromMinutes(minutesMax));

        TestContext.Current.TestOutputHelper?.WriteLine(run.Output);
        run.ExitCode.ShouldBe(0, $"The logs are in {folder}.\n{run.Output}\n{run.Error}");
        Directory.Delete(folder, recursive: true);
        return run.Output;
    }
}
