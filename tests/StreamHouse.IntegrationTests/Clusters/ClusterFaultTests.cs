using StreamHouse.IntegrationTests.Fleet.Chaos;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Clusters;

/// <summary>Real nodes in network namespaces, under faults. <c>STREAMHOUSE_AUDIT_SEED</c> repeats the order of the faults.</summary>
public sealed class ClusterFaultTests(ITestOutputHelper output)
{
    private static readonly string[] Namespaces = ["--net", "--mount", "--pid", "--mount-proc", "--kill-child"];

    [Fact]
    public async Task Idempotent_and_transactional_producers_lose_nothing()
    {
        RequiredTools.Require("unshare", ChaosFleet.FakeTime);
        ToolRun trial = await Tool.RunAsync("unshare", [.. Namespaces, "true"], "");
        Assert.SkipUnless(trial.ExitCode == 0, $"The test needs namespaces. Run it as root with CAP_SYS_ADMIN. {trial.Error}");
        int rounds = Environment.GetEnvironmentVariable("STREAMHOUSE_TEST_LONG") == "1" ? 100 : 3;
        string seed = Environment.GetEnvironmentVariable("STREAMHOUSE_AUDIT_SEED") ?? $"{Random.Shared.Next()}";
        string script = Path.Combine(GuidePages.Root, "tests/StreamHouse.IntegrationTests/Clusters/faults/rounds.py");
        string folder = Directory.CreateTempSubdirectory("streamhouse-faults-").FullName;

        ToolRun run = await Tool.RunAsync(
            "unshare",
            [.. Namespaces, "/usr/bin/python3", "-B", script, ServerProcess.Executable, folder, $"{rounds}", seed],
            "",
            patience: TimeSpan.FromMinutes(10 + rounds));

        output.WriteLine(run.Output);
        run.ExitCode.ShouldBe(0, $"Seed {seed}. The logs are in {folder}.\n{run.Output}\n{run.Error}");
        run.Output.ShouldContain($"{rounds} rounds: ");
        Directory.Delete(folder, recursive: true);
    }
}
