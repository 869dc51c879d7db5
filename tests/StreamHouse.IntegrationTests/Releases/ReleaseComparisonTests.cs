using System.Reflection;
using System.Text.Json;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using StreamHouse.ReleaseGuard;
using StreamHouse.ReleaseGuard.Promises;
using StreamHouse.ReleaseGuard.Running;

namespace StreamHouse.IntegrationTests.Releases;

/// <summary>The guard tells breaks from additions.</summary>
public sealed class ReleaseComparisonTests
{
    private static readonly MetadataReference Runtime = MetadataReference.CreateFromFile(typeof(object).Assembly.Location);

    private const string Call =
        """
        interface IStore { System.Threading.Tasks.Task<Row[]> Find(Key key, int limit); }
        record Key(string Topic);
        record Row(long Offset, System.Collections.Generic.List<Part> Parts);
        record struct Part(State State);
        enum State { Open, Closed }
        """;

    [Theory]
    [InlineData("class C { public void Run() {} }", "class C { }", "gone: C.Run() -> void")]
    [InlineData("class C { public void Run() {} }", "class C { internal void Run() {} }", "gone: C.Run() -> void")]
    [InlineData("class C { public void Run() {} }", "class C { public void Run(int n = 1) {} }", "gone: C.Run() -> void")]
    [InlineData("class C { public void Run(int n) {} }", "class C { public void Run(int count) {} }", "gone: C.Run(int n) -> void")]
    [InlineData("class C { public int N { get; set; } }", "class C { public int N { get; init; } }", "gone: C.N.set -> int")]
    [InlineData("class C { }", "sealed class C { }", "gone: C can be inherited")]
    [InlineData("record R(int A);", "record R(int A, int B = 0);", "gone: R.Deconstruct(out int A) -> void")]
    [InlineData("enum E { A, B }", "enum E { A, New, B }", "gone: E.B = 1")]
    [InlineData("interface I { }", "interface I { void Run(); }", "new demand: I needs Run()")]
    [InlineData("class C { }", "class C { public required int N { get; init; } }", "new demand: C needs N")]
    public void A_change_of_the_api_that_stops_old_programs_is_a_break(string before, string after, string expected) =>
        Comparison.FindBreaks(ApiOf(before), ApiOf(after)).ShouldContain(expected);

    [Theory]
    [InlineData("class C { }", "class C { public void Run() {} } public interface INew { void Run(); }")]
    [InlineData("class C { public void Run(int a, int b = 2) {} }", "class C { public void Run(int a = 1, int b = 2) {} }")]
    [InlineData("class C { public int N { get; init; } }", "class C { public int N { get; set; } }")]
    [InlineData("enum E { A }", "enum E { A, B }")]
    [InlineData("interface I { }", "interface I { void Run() {} }")]
    public void An_addition_to_the_api_is_none(string before, string after) => Comparison.FindBreaks(ApiOf(before), ApiOf(after)).ShouldBeEmpty();

    [Theory]
    [InlineData("A:B accepts 1s to 1d", "A:B accepts 1s to 3m", true)]
    [InlineData("A:B accepts 1s to 1d", "A:B accepts 2s to 30d", true)]
    [InlineData("A:B accepts 1s to 1d", "A:C accepts 1s to 1d", true)]
    [InlineData("A:B accepts 1s to 1d", "A:B accepts 500ms to 24h", false)]
    [InlineData("A:B accepts *", "A:B accepts Text", true)]
    [InlineData("A:B accepts Text", "A:B accepts *", false)]
    [InlineData("bench => $.latencyMs: object", "bench => $.latencyMs: null", true)]
    [InlineData("bench => $.latencyMs: null", "bench => $.latencyMs: object", false)]
    public void What_is_accepted_or_answered_may_only_grow(string before, string after, bool isBreak) =>
        Comparison.FindBreaks([before], [after]).Count.ShouldBe(isBreak ? 1 : 0);

    [Theory]
    [InlineData("Find", "Search", "gone: metadata Find")]
    [InlineData("int limit", "int count", "gone: metadata Find takes limit: Int32")]
    [InlineData("int limit", "long limit", "gone: metadata Find takes limit: Int32")]
    [InlineData("int limit", "int limit, string owner", "new demand: metadata Find needs owner")]
    [InlineData("int limit", "int limit, int skip = 1", "new demand: metadata Find needs skip")]
    [InlineData("string Topic", "string Name", "gone: metadata Find takes key.Topic: String")]
    [InlineData("string Topic", "string Topic, int Epoch", "new demand: metadata Find takes key: object needs Epoch")]
    [InlineData("long Offset", "string Offset", "gone: metadata Find returns $[].Offset: Int64")]
    [InlineData("Row[]", "Row", "gone: metadata Find returns $[]: object")]
    [InlineData("State State", "State State, int Size", "new demand: metadata Find returns $[].Parts[]: object needs Size")]
    [InlineData("Open, Closed", "Open, Sealed, Closed", "gone: enum State.Closed = 1")]
    public void A_change_of_a_call_that_stops_old_nodes_is_a_break(string before, string after, string expected) =>
        BreaksOfCall(before, after).ShouldContain(expected);

    [Theory]
    [InlineData("int limit", "int limit, string? owner, long? epoch")]
    [InlineData("string Topic", "string Topic, int Epoch = 0")]
    [InlineData("Open, Closed", "Open, Closed, Sealed")]
    [InlineData("Row", "Line")]
    [InlineData("List<", "IReadOnlyList<")]
    public void A_change_of_a_call_that_asks_nothing_of_old_nodes_is_none(string before, string after) => BreaksOfCall(before, after).ShouldBeEmpty();

    [Fact]
    public void An_accepted_break_excuses_only_itself_and_only_while_it_exists()
    {
        using TemporaryFolder folder = new();
        File.WriteAllLines(Path.Combine(folder.Path, "api.txt"), ["Old.A", "B", "C"]);
        File.WriteAllLines(Path.Combine(folder.Path, "api.accepted.txt"), ["# The reason.", "^Old => New", "^B$"]);
        Baseline baseline = new(folder.Path);

        baseline.FindBreaks("api", ["New.A", "C"]).ShouldBeEmpty();
        baseline.FindBreaks("api", ["B"]).ShouldBe(["gone: C", "gone: New.A", "api.accepted.txt excuses nothing with: ^B$"]);
    }

    [Fact]
    public void A_break_needs_its_line_in_the_changelog_of_the_next_release()
    {
        const string Changelog =
            """
            ## 2.0
            Not released yet.
            ### Changed names
            - `Old:Limit` is gone. Set `New:Limit`.
            - `Idle` is gone.
            ### Added
            - `Other`
            ## 1.0
            ### Changed names
            - `Other` is gone.
            """;

        AnnouncedBreaks.Compare(Changelog, ["gone: Old:Limit accepts *", "gone: New:Limit accepts *", "gone: Other"])
            .ShouldBe(["gone: New:Limit accepts *", "gone: Other", "CHANGELOG.md excuses nothing with: Idle"]);
    }

    private static IReadOnlyList<string> BreaksOfCall(string before, string after) =>
        Comparison.FindBreaks(CallOf(Call), CallOf(Call.Replace(before, after, StringComparison.Ordinal)));

    private static IEnumerable<string> CallOf(string source) => PeerCalls.OfMethod(
        Assembly.Load(Compile("Calls", $"#nullable enable\n{source}")).GetType("IStore")!.GetMethods()[0], JsonSerializerOptions.Default);

    private static IEnumerable<string> ApiOf(string type) =>
        PublicApi.Read([Runtime, MetadataReference.CreateFromImage(Compile("StreamHouse.Client", $"public {type}"))]);

    private static byte[] Compile(string name, string source)
    {
        using MemoryStream library = new();
        CSharpCompilation.Create(name, [CSharpSyntaxTree.ParseText(source)], [Runtime], new(OutputKind.DynamicallyLinkedLibrary))
            .Emit(library).Success.ShouldBeTrue(source);
        return library.ToArray();
    }
}
