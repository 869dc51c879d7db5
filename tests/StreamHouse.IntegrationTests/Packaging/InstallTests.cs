using StreamHouse.IntegrationTests.Guides;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Packaging;

/// <summary>Installs the packages and archives as docs/use/install.md says.</summary>
[Long("It packs and installs every package.")]
public sealed class InstallTests
{
    private static readonly string Script = Path.Combine(GuidePages.Root, "eng", "try-install.sh");

    [Fact]
    public Task Packages_of_this_build_give_the_tools_and_a_test_server()
    {
        Assert.SkipUnless(new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name == "Release", "It packs the Release build of ./test.sh.");
        return TryAsync();
    }

    [Fact]
    public Task Packages_and_archives_of_a_clone_work_with_an_empty_cache()
    {
        return TryAsync("--long");
    }

    private static async Task TryAsync(params string[] options)
    {
        RequiredTools.Require("bash", "curl", "file", "jq", "unzip", "zip");

        ToolRun run = await Tool.RunAsync(Script, options, "", patience: TimeSpan.FromMinutes(options.Length == 0 ? 15 : 60));

        run.ExitCode.ShouldBe(0, run.Output + run.Error);
        run.Output.ShouldContain("Everything works as the page says.");
    }
}
