using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Engine;

/// <summary>The code that ships is the code that is tested: it has all its checks, and no deliberate bugs.</summary>
public sealed partial class ShippedCodeTests
{
    [Fact]
    public void No_assembly_of_the_product_has_a_switch_for_a_deliberate_bug()
    {
        HashSet<string> projects =
            [.. Directory.GetDirectories(Repository.PathOf("src")).Select(d => Path.GetFileName(d)), "streamhouse", "streamctl"];
        string[] assemblies =
            [.. Directory.GetFiles(AppContext.BaseDirectory, "*.dll").Where(f => projects.Contains(Path.GetFileNameWithoutExtension(f)))];
        Regex switches = Switches();

        assemblies.Length.ShouldBeGreaterThan(7);
        assemblies.SelectMany(NamesIn).Where(name => switches.IsMatch(name)).ShouldBeEmpty();
    }

    // These tests do not refer to every project.
    [Fact]
    public void No_source_of_the_product_names_a_deliberate_bug() => ProductSources.Find("src", Switches()).ShouldBeEmpty();

    [Fact]
    public void The_scan_finds_switches()
    {
        Regex switches = Switches();

        NamesIn(typeof(ShippedCodeTests).Assembly.Location).Where(name => switches.IsMatch(name))
            .ShouldBe([nameof(PlantedBreak), nameof(PlantedBreak.TrimBeforeCommit)], ignoreOrder: true);
    }

    [Fact]
    public void No_check_depends_on_a_debug_build() => ProductSources.Find("src", DebugOnly()).ShouldBeEmpty();

    // Without the latch, a catch block could hide the failure. A signal has none, because only background loops wait for it.
    [Fact]
    public void Checks_of_the_engine_report_to_its_latch() =>
        ProductSources.Find("src/StreamHouse.Broker", CheckWithoutLatch()).ShouldBe(["AsyncSignal.cs"]);

    // Matches the usual names of such switches, and the name of each bug that the simulation plants.
    private static Regex Switches()
    {
        string[] lists = ["EngineBreak.cs", "Mutation.cs"];
        string[] bugs = [.. lists.SelectMany(file => EnumMember()
            .Matches(File.ReadAllText(Repository.PathOf($"tests/StreamHouse.Simulation/Mutations/{file}"))).Select(m => m.Groups[1].Value))];
        bugs.Length.ShouldBeGreaterThan(80);
        return new Regex($@"\b([A-Z]\w*(?<!Line|Word|Page)Break|_break|BrokenBy|Mutant\w*|{string.Join('|', bugs)})\b", RegexOptions.Compiled);
    }

    private static List<string> NamesIn(string assembly)
    {
        using PEReader file = new(File.OpenRead(assembly));
        MetadataReader metadata = file.GetMetadataReader();
        return
        [
            .. metadata.TypeDefinitions.Select(t => metadata.GetString(metadata.GetTypeDefinition(t).Name)),
            .. metadata.FieldDefinitions.Select(f => metadata.GetString(metadata.GetFieldDefinition(f).Name)),
            .. metadata.MethodDefinitions.Select(m => metadata.GetString(metadata.GetMethodDefinition(m).Name)),
        ];
    }

    [GeneratedRegex(@"^    (?!None)(\w+),$", RegexOptions.Multiline)]
    private static partial Regex EnumMember();

    [GeneratedRegex(@"\bDebug\.(Assert|Fail)\b|#(el)?if\b.*\bDEBUG\b|Conditional\(""DEBUG""")]
    private static partial Regex DebugOnly();

    [GeneratedRegex(@"Invariant\.Check\([^;]*""\);")]
    private static partial Regex CheckWithoutLatch();

    private enum PlantedBreak
    {
        TrimBeforeCommit,
    }
}
