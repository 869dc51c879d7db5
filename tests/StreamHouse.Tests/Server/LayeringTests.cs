using System.Reflection;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace StreamHouse.Tests.Server;

/// <summary>Checks the project files against the dependencies that docs/internals/architecture.md allows.</summary>
public sealed partial class LayeringTests
{
    private static readonly string Page = File.ReadAllText(Repository.PathOf("docs/internals/architecture.md"));
    private static readonly string Engine = Repository.PathOf("src/StreamHouse.Broker");

    /// <summary>Packages that only the listed projects may use.</summary>
    private static readonly Dictionary<string, string[]> Packages = new()
    {
        ["Raft"] = ["Microsoft.CodeAnalysis.BannedApiAnalyzers"],
        ["Records"] = ["K4os.Compression.LZ4.Streams", "Snappier"],
        ["Contracts"] = ["Microsoft.CodeAnalysis.BannedApiAnalyzers"],
        ["Broker"] = ["Microsoft.CodeAnalysis.BannedApiAnalyzers"],
        ["Kafka"] = [],
        ["Rpc"] = ["Google.Protobuf", "Grpc.Core.Api", "Grpc.Tools"],
        ["Client"] = ["Grpc.Net.Client", "Microsoft.Extensions.Diagnostics.HealthChecks"],
    };

    public static TheoryData<string> Projects => [.. Directory.GetDirectories(Repository.PathOf("src")).Select(d => Path.GetFileName(d)!).Order()];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Project_refers_only_to_what_its_layer_allows(string folder)
    {
        string? row = Page.Split('\n').SingleOrDefault(line => line.StartsWith($"| `{folder}` |", StringComparison.Ordinal));
        row.ShouldNotBeNull($"{folder} is not a part of the architecture.");
        string[] allowed = [.. Word().Matches(row.Split('|')[2]).Select(word => word.Value)];
        var project = XDocument.Load(Repository.PathOf($"src/{folder}/{folder}.csproj"));

        string[] references =
        [
            .. Names(project, "ProjectReference").Where(p => !p.StartsWith("../../eng/", StringComparison.Ordinal))
                .Select(p => Path.GetFileNameWithoutExtension(p)["StreamHouse.".Length..]),
        ];

        references.Except(allowed).ShouldBeEmpty($"{folder} must not refer to these.");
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
    [InlineData("FrontEnds.Grpc")]
    [InlineData("FrontEnds.Http")]
    [InlineData("FrontEnds.Kafka")]
    [InlineData("Services")]
    public void Front_end_knows_the_contracts_and_not_the_engine(string project)
    {
        string?[] references = [.. Assembly.Load($"StreamHouse.{project}").GetReferencedAssemblies().Select(reference => reference.Name)];

        references.ShouldContain("StreamHouse.Contracts");
        references.Intersect(["StreamHouse.Broker", "StreamHouse.Storage"]).ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(Projects))]
    public void Folders_of_a_project_form_no_cycle(string project) =>
        FolderGraph.Read(Repository.PathOf($"src/{project}")).FindCycles().ShouldBeEmpty("These folders depend on each other.");

    [Fact]
    public void Folders_inside_a_folder_of_the_engine_form_no_cycle() =>
        FoldersOf(Engine).SelectMany(folder => FolderGraph.Read(folder).FindCycles()).ShouldBeEmpty("These folders depend on each other.");

    [Fact]
    public void Cycle_is_found_through_a_using_and_through_a_shared_namespace()
    {
        FolderGraph graph = new(
        [
            ("A", "using P.B;\nnamespace P;\ninternal sealed class First;"),
            ("B", "namespace P.B;\ninternal sealed record Second(First Owner);"),
            ("C", "using P.B;\nnamespace P.C;\ninternal sealed class Third;"),
        ]);

        graph.FindCycles().ShouldBe(["A uses B", "B uses A"]);
    }

    [Fact]
    public void Page_names_every_folder_of_the_engine() => FoldersOf(Engine).SelectMany(folder => FoldersOf(folder).Append(folder))
        .Select(folder => Path.GetRelativePath(Engine, folder).Replace('\\', '/')).ShouldAllBe(f => Page.Contains($"`{f}/`"));

    [Fact]
    public void Folder_of_the_engine_uses_none_in_a_higher_row_of_the_page()
    {
        List<string> rows = [.. Page.Split('\n').Where(line => line.StartsWith("| `", StringComparison.Ordinal)).Select(line => line.Split('|')[1])];
        foreach (string parent in FoldersOf(Engine).Append(Engine))
        {
            string prefix = parent == Engine ? "" : $"{Path.GetFileName(parent)}/";
            FolderGraph.Read(parent).Uses.Where(use => RowOf(prefix + use.Used) < RowOf(prefix + use.User)).ShouldBeEmpty();
        }

        int RowOf(string folder) => rows.FindIndex(row => row.Contains($"`{folder}/`", StringComparison.Ordinal));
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

    [GeneratedRegex(@"\w+(\.\w+)*")]
    private static partial Regex Word();

    private static IEnumerable<string> FoldersOf(string parent) =>
        Directory.GetDirectories(parent).Where(folder => Path.GetFileName(folder) is not ("bin" or "obj"));

    private static IEnumerable<string> Names(XDocument project, string element) =>
        project.Descendants(element).Select(e => e.Attribute("Include")!.Value.Replace('\\', '/'));
}
