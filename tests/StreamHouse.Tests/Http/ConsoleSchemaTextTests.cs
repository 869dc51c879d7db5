using StreamHouse.Client;
using StreamHouse.WebConsole.Schemas;

namespace StreamHouse.Tests.Http;

public sealed class ConsoleSchemaTextTests
{
    [Theory]
    [InlineData("\"string\"", "\"string\"")]
    [InlineData(
        """{"a":[],"b":{ },"c":[1,{"d":1.50}]}""", "{\n  \"a\": [],\n  \"b\": {},\n  \"c\": [\n    1,\n    {\n      \"d\": 1.50\n    }\n  ]\n}")]
    [InlineData("""["{,: /\"]\\","ü"]""", "[\n  \"{,: /\\\"]\\\\\",\n  \"ü\"\n]")]
    [InlineData("{ // a comment\n}", "{ // a comment\n}")]
    [InlineData("]]\"\\", "]]\"\\")]
    public void Indenting_changes_only_white_space(string json, string expected) => SchemaText.IndentJson(json).ShouldBe(expected);

    [Fact]
    public void Deep_schema_is_not_indented()
    {
        string deep = new string('[', 100_000) + new string(']', 100_000);

        SchemaText.IndentJson(deep).ShouldBeSameAs(deep);
    }

    [Fact]
    public void Lines_far_from_a_change_are_folded()
    {
        string same = new(' ', 30), near = new(' ', 8), few = new(' ', 19);

        List<SchemaLineInfo> shown = DiffLines.Fold(LinesOf($"{same}-+{few}+{same}-{same}"));

        string.Concat(shown.Select(line => line.Sign)).ShouldBe($"…{near}-+{few}+{near}…{near}-{near}…");
        shown.Where(line => line.Sign == DiffLines.Gap).Select(line => line.Text)
            .ShouldBe(["22 unchanged lines", "14 unchanged lines", "22 unchanged lines"]);
    }

    [Fact]
    public void Huge_comparison_says_how_much_is_left_out()
    {
        List<SchemaLineInfo> shown = DiffLines.Fold(LinesOf(new string('+', 50_000)));

        shown.Count.ShouldBe(3001);
        shown[^1].Text.ShouldStartWith("47,000 more lines");
    }

    private static SchemaLineInfo[] LinesOf(string signs) => [.. signs.Select(sign => new SchemaLineInfo(sign, "text"))];
}
