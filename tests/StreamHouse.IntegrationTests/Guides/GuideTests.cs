using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using StreamHouse.Hosting.Settings;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Server.CommandLine;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Guides;

/// <summary>Checks every fenced block of every Markdown page: programs and commands run, C# compiles, JSON is what the server accepts or returns.</summary>
public sealed partial class GuideTests
{
    /// <summary>StoreProgramTests of StreamHouse.Raft.Tests runs this page.</summary>
    private const string StorePage = "samples/ReplicatedStore/README.md";

    /// <summary>InstallTests run the commands of this page and of <see cref="DotnetPage"/>.</summary>
    private const string InstallPage = "docs/use/install.md";

    private const string DotnetPage = "docs/use/dotnet-client.md";

    /// <summary>InstallTests follow this page. Its C# blocks are the files of one service and its test.</summary>
    private const string TutorialPage = "docs/tutorial.md";

    /// <summary>StreamHouse.Aspire.Tests checks this page.</summary>
    private const string AspirePage = "docs/use/aspire.md";

    /// <summary>Blocks that nothing checks, by page and language, with the reason.</summary>
    private static readonly Dictionary<(string Page, string Language), string> Unchecked = new()
    {
        [(TutorialPage, "text")] = "InstallTests compare it with the output of the commands before it.",
        [("docs/use/kafka.md", "java")] = "Debian has no package of Kafka's Java client.",
        [("docs/operate/load-balancing.md", "haproxy")] = "ApiServerTests run it.",
        [("docs/operate/load-balancing.md", "nginx")] = "ApiServerTests run it.",
    };

    public static TheoryData<string> Pages =>
    [
        .. GuidePages.All.Except(FleetGuide.Pages).Except(Deploying.Site.Pages)
            .Where(p => p is not (InstallPage or DotnetPage or TutorialPage or StorePage or ConsistencyGuideTests.Page))
            .Where(p => GuidePages.BlocksOf(p).Any(b => b.IsRun)),
    ];

    public static TheoryData<string, int> CSharpBlocks =>
        [.. BlocksIn("csharp").Where(b => b.Page is not (AspirePage or TutorialPage) && !WolverineGuideTests.IsSample(b)).Select(b => (b.Page, b.Line))];

    [Theory]
    [MemberData(nameof(Pages))]
    public Task Commands_and_programs_of_the_page_work(string page) => GuidePage.CheckAsync(page);

    [Theory]
    [MemberData(nameof(CSharpBlocks))]
    public void CSharp_compiles(string page, int line) =>
        GuideCompiler.FindErrors(BlocksIn("csharp").Single(b => b.Page == page && b.Line == line)).ShouldBeEmpty($"{page}:{line}");

    [Fact]
    public void Files_of_the_tutorial_compile_together() =>
        GuideCompiler.FindErrorsOfService(GuidePages.BlocksOf(TutorialPage).Where(b => b.Language == "csharp")).ShouldBeEmpty();

    [Fact]
    public async Task Samples_of_files_match_what_the_server_reads_and_writes()
    {
        await using ServerProcess server = await TestSite.Busy.StartProcessAsync();
        JsonNode endpoints = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(server.DataFolder, "endpoints.json")))!;
        // The secrets that the samples name must exist.
        await File.WriteAllTextAsync(Path.Combine(server.DataFolder, "peer-secret"), new string('s', 64));
        await File.WriteAllTextAsync(Path.Combine(server.DataFolder, "east-password"), "password");
        foreach (GuideBlock block in BlocksIn("json").Where(b => !IsResponse(b)))
        {
            JsonObject sample = JsonNode.Parse(block.Text)!.AsObject();
            if (sample.ContainsKey("pid"))
            {
                Names(sample).ShouldBe(Names(endpoints.AsObject()), block.ToString());
                continue;
            }
            string file = Path.Combine(server.DataFolder, "sample.json");
            await File.WriteAllTextAsync(file, block.Text.Replace("/etc/streamhouse", server.DataFolder, StringComparison.Ordinal));
            SettingValues settings = new(ProgramFeatures.Settings);
            settings.AddFile(file);
            Should.NotThrow(() => settings.Bind(), block.ToString());
        }
    }

    /// <summary>No test has a Kubernetes cluster, but a wrong setting would be found here.</summary>
    [Fact]
    public void Kubernetes_samples_set_only_what_the_server_knows()
    {
        const string Pod = "api-0";
        foreach (GuideBlock block in BlocksIn("yaml"))
        {
            SettingValues settings = new(ProgramFeatures.Settings);
            settings.AddEnvironment(new Dictionary<string, string> { ["AGENT_ID"] = Pod, ["DATABASE_URL"] = "postgres://db", ["STREAMHOUSE_BUCKET"] = "events" });
            settings.AddEnvironment(KubernetesVariable().Matches(block.Text.Replace("$(AGENT_ID)", Pod, StringComparison.Ordinal))
                .ToDictionary(m => m.Groups[1].Value, m => m.Groups[2].Value));

            (string.Join('\n', settings.Failures), string.Join('\n', settings.Warnings)).ShouldBe(("", ""), block.ToString());
            Should.NotThrow(() => settings.Bind(), block.ToString());
        }
    }

    [Fact]
    public void Nothing_is_left_unchecked()
    {
        foreach (GuideBlock block in GuidePages.All.SelectMany(GuidePages.BlocksOf))
        {
            bool isDrawing = block.Language.Length == 0 && block.Text.AsSpan().IndexOfAny("─│|") >= 0;
            bool isChecked = block.IsRun || isDrawing || block.Language is "csharp" or "json" or "yaml" || Unchecked.ContainsKey((block.Page, block.Language));
            isChecked.ShouldBeTrue($"{block} is a '{block.Language}' block that no test runs, compiles or parses. Teach GuideShell its language.");
        }
    }

    private static IEnumerable<GuideBlock> BlocksIn(string language) =>
        GuidePages.All.SelectMany(GuidePages.BlocksOf).Where(b => b.Language == language);

    [GeneratedRegex("""name: (\w+), value: "?([^"}]*?)"? }""")]
    private static partial Regex KubernetesVariable();

    private static bool IsResponse(GuideBlock block)
    {
        IReadOnlyList<GuideBlock> blocks = GuidePages.BlocksOf(block.Page);
        return blocks.Any(b => GuidePage.ResponseTo(b, blocks) == block);
    }

    private static IEnumerable<string> Names(JsonObject json) => json.Select(p => p.Key);
}
