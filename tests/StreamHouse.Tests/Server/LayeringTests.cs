using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace StreamHouse.Tests.Server;

/// <summary>Checks the project files against the dependencies that docs/internals/architecture.md allows.</summary>
public sealed partial class LayeringTests
{
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["Raft"] = [],
        ["Raft.Hosting"] = ["Raft"],
        ["Records"] = [],
        ["Contracts"] = ["Records"],
        ["Broker"] = ["Contracts", "Raft"],
        ["Storage"] = ["Broker"],
        ["Kafka"] = ["Records"],
        ["Rpc"] = [],
        ["Client"] = ["Records", "Rpc"],
        ["Cli"] = ["Client", "Broker", "Storage"],
        ["WebConsole"] = ["Client"],
        ["Server"] = ["Raft", "Records", "Contracts", "Broker", "Storage", "Kafka", "Rpc", "Client", "WebConsole"],
    };

    /// <summary>Packages that only the listed projects may use.</summary>
    private static readonly Dictionary<string, string[]> Packages = new()
    {
        ["Raft"] = ["Microsoft.CodeAnalysis.BannedApiAnalyzers"],
        ["Records"] = ["K4os.Compression.LZ4.Streams", "Snappier", "ZstdSharp.Port"],
        ["Contracts"] = ["Microsoft.Extensions.Logging.Abstractions", "Microsoft.CodeAnalysis.BannedApiAnalyzers"],
        ["Broker"] = ["Microsoft.Extensions.Logging.Abstractions", "Microsoft.CodeAnalysis.BannedApiAnalyzers"],
        ["Kafka"] = [],
        ["Rpc"] = ["Google.Protobuf", "Grpc.Core.Api", "Grpc.Tools"],
        ["Client"] =
        [
            "Grpc.Net.Client", "Microsoft.Extensions.DependencyInjection.Abstractions", "Microsoft.Extensions.Logging.Abstractions",
            "Microsoft.Extensions.Options", "Microsoft.Extensions.Diagnostics.HealthChecks",
        ],
    };

    public static TheoryData<string> Projects => [.. Directory.GetDirectories(Repository.PathOf("src")).Select(d => Path.GetFileName(d)!).Order()];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Project_refers_only_to_what_its_layer_allows(string folder)
    {
        string name = folder["StreamHouse.".Length..];
        Allowed.Keys.ShouldContain(name, $"{folder} is not a part of the architecture.");
        var project = XDocument.Load(Repository.PathOf($"src/{folder}/{folder}.csproj"));

        string[] references = [.. Names(project, "ProjectReference").Select(p => Path.GetFileNameWithoutExtension(p)["StreamHouse.".Length..])];

        references.Except(Allowed[name]).ShouldBeEmpty($"{folder} must not refer to these.");
        File.ReadAllText(Repository.PathOf("docs/internals/architecture.md")).ShouldContain($"| `{folder}` |");
    }

    [Theory]
    [MemberData(nameof(Projects))]
    public void Project_uses_only_the_packages_of_its_layer(string folder)
    {
        var project = XDocument.Load(Repository.PathOf($"src/{folder}/{folder}.csproj"));
        bool isWeb = project.Root!.Attribute("Sdk")!.Value.EndsWith(".Web", StringComparison.Ordinal);

        (isWeb && folder != "StreamHouse.Server").ShouldBeFalse("Only the processes that listen are web projects.");
        if (Packages.TryGetValue(folder["StreamHouse.".Length..], out string[]? allowed))
        {
            Names(project, "PackageReference").Except(allowed).ShouldBeEmpty($"{folder} must not use these packages.");
            Names(project, "FrameworkReference").ShouldBeEmpty();
        }
    }

    /// <summary>A process without an engine can have the same front ends.</summary>
    [Theory]
    [InlineData("Grpc")]
    [InlineData("Http")]
    [InlineData("Kafka")]
    public void Front_end_knows_the_contracts_and_not_the_engine(string folder)
    {
        string[] files = Directory.GetFiles(Repository.PathOf($"src/StreamHouse.Server/{folder}"), "*.cs", SearchOption.AllDirectories);

        files.ShouldNotBeEmpty();
        files.Where(f => File.ReadAllText(f).Contains("StreamHouse.Broker", StringComparison.Ordinal)).ShouldBeEmpty();
    }

    /// <summary>Only the engine's own folder knows all others: it puts the parts together.</summary>
    [Fact]
    public void Folders_of_the_engine_form_no_cycle()
    {
        string engine = Repository.PathOf("src/StreamHouse.Broker");
        Dictionary<string, string[]> uses = Directory.GetDirectories(engine).Select(d => Path.GetFileName(d)!).ToDictionary(f => f, f => UsedBy(engine, f));

        // Remove the folders that use none of the remaining ones, until nothing changes.
        while (uses.Keys.Where(f => !uses[f].Any(uses.ContainsKey)).ToList() is { Count: > 0 } free)
        {
            free.ForEach(f => uses.Remove(f));
        }

        uses.Select(f => $"{f.Key} uses {string.Join(", ", f.Value.Where(uses.ContainsKey))}").ShouldBeEmpty("These folders depend on each other.");
        string page = File.ReadAllText(Repository.PathOf("docs/internals/architecture.md"));
        Directory.GetDirectories(engine).Select(d => Path.GetFileName(d)!).Where(f => f is not ("bin" or "obj")).ShouldAllBe(f => page.Contains($"`{f}/`"));
    }

    [Fact]
    public void Every_project_is_in_the_solution()
    {
        string solution = File.ReadAllText(Repository.PathOf("StreamHouse.slnx"));

        foreach (string file in Directory.EnumerateFiles(Repository.PathOf("src"), "*.csproj", SearchOption.AllDirectories))
        {
            solution.ShouldContain(Path.GetRelativePath(Repository.Root, file).Replace('\\', '/'));
        }
    }

    private static string[] UsedBy(string engine, string folder) =>
    [
        .. Directory.GetFiles(Path.Combine(engine, folder), "*.cs", SearchOption.AllDirectories).SelectMany(File.ReadLines)
            .Select(l => EngineFolder().Match(l)).Where(m => m.Success).Select(m => m.Groups[1].Value).Where(f => f != folder).Distinct(),
    ];

    [GeneratedRegex(@"^using (?:\w+ = )?StreamHouse\.Broker\.(\w+)")]
    private static partial Regex EngineFolder();

    private static IEnumerable<string> Names(XDocument project, string element) =>
        project.Descendants(element).Select(e => e.Attribute("Include")!.Value.Replace('\\', '/'));
}
