using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Json.Schema;
using StreamHouse.Schemas.Json;
using StreamHouse.Schemas.Model;
using static StreamHouse.Schemas.Tests.Json.JsonSchemas;

namespace StreamHouse.Schemas.Tests.Json;

/// <summary>Compares with independent implementations: JsonSchema.Net, and .NET's regular expressions.</summary>
[Full]
public sealed class JsonPropertyTests
{
    private const int Rounds = 1_500;

    [Fact]
    public void A_compatible_reader_accepts_what_the_writer_accepts()
    {
        Random random = new(36);
        int compatible = 0, incompatible = 0, read = 0;
        for (int i = 0; i < Rounds; i++)
        {
            RandomSchemas maker = new(random, i % 4);
            JsonObject one = maker.Document(), other = i % 3 == 0 ? maker.Changed(maker.Changed(one)) : maker.Changed(one);
            foreach ((string writer, string reader) in new[] { (one.ToJsonString(), other.ToJsonString()),
                (other.ToJsonString(), one.ToJsonString()) })
            {
                if (Parse(reader).FindFaults(Parse(writer)).Count > 0)
                {
                    incompatible++;
                }
                else if (writer != reader)
                {
                    compatible++;
                    (Func<string, bool> writes, Func<string, bool> reads) = (Oracle(writer, i % 4), Oracle(reader, i % 4));
                    foreach (string value in Enumerable.Range(0, 25).Select(_ => maker.Value()).Where(writes))
                    {
                        read++;
                        reads(value).ShouldBeTrue($"{writer} writes {value}, which {reader} refuses");
                    }
                }
            }
        }

        compatible.ShouldBeGreaterThan(Rounds / 2);
        incompatible.ShouldBeGreaterThan(Rounds / 4);
        read.ShouldBeGreaterThan(Rounds * 5);
    }

    [Fact]
    public void Payloads_get_the_verdicts_of_another_validator()
    {
        Random random = new(37);
        int accepted = 0;
        for (int i = 0; i < Rounds; i++)
        {
            RandomSchemas maker = new(random, i % 4);
            string text = maker.Document().ToJsonString();
            (ParsedSchema schema, Func<string, bool> oracle) = (Parse(text), Oracle(text, i % 4));
            foreach (string value in Enumerable.Range(0, 20).Select(_ => maker.Value()))
            {
                PayloadFault? fault = schema.Check(value);
                (fault is null).ShouldBe(oracle(value), $"{text} with {value}: {fault}");
                accepted += fault is null ? 1 : 0;
            }
        }

        accepted.ShouldBeInRange(Rounds * 4, Rounds * 16);
    }

    [Fact]
    public void Patterns_match_as_those_of_dotnet_do()
    {
        Random random = new(38);
        string Pick(string choices) => random.GetItems(choices.Split(' '), 1)[0];
        string Sequence(int depth) => string.Concat(Enumerable.Range(0, random.Next(1, 4)).Select(_ => random.Next(depth > 0 ? 7 : 4) switch
        {
            0 => Pick(@"^ $ \b \B"),
            < 4 => Pick(@"a b . \d \W \s [a-b] [^a] [\d-] [^\Wb] \x61 \u0062 \p{L} \P{Ll} \-") + Pick("   * + ? *? {2} {1,} {0,2}"),
            4 => $"{Pick("(?= (?! (?<= (?<!")}{Sequence(depth - 1)})",
            _ => $"{Pick("( (?: (?<n>")}{Sequence(depth - 1)}|{Sequence(depth - 1)}){Pick("  * ? {2}")}",
        }));

        for (int i = 0; i < Rounds; i++)
        {
            string text = Sequence(2);
            Pattern pattern = new(text, new(10_000));

            // .NET does not find \W+\B in "--1", because it makes the loop atomic.
            Regex oracle = new(text.Replace(@"\B", @"(?!\b)", StringComparison.Ordinal));
            foreach (string input in Enumerable.Range(0, 20).Select(_ => random.GetString("aab1 -", random.Next(7))))
            {
                pattern.IsMatch(input, new(1_000_000)).ShouldBe(oracle.IsMatch(input), $"/{text}/ on '{input}'");
            }
        }
    }

    private static Func<string, bool> Oracle(string text, int draft)
    {
        Dialect[] dialects = [Dialect.Draft06, Dialect.Draft07, Dialect.Draft201909, Dialect.Draft202012];
        JsonSchema schema = JsonSchema.FromText(text, new BuildOptions { SchemaRegistry = new(), Dialect = dialects[draft] });
        return value => schema.Evaluate(JsonElement.Parse(Quoted(value))).IsValid;
    }
}
