using System.Text.Json;
using StreamHouse.Schemas.Avro;
using StreamHouse.Schemas.Model;
using static StreamHouse.Schemas.Tests.Avro.AvroRig;

namespace StreamHouse.Schemas.Tests.Avro;

public sealed class AvroPairTests
{
    internal static readonly JsonElement[] Pairs =
        [.. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Avro", "Cases", "avro-pairs.jsonl")).Select(line => JsonElement.Parse(line))];

    [Fact]
    public void Every_reader_is_printed_as_Java_prints_it()
    {
        Pairs.Length.ShouldBe(496);
        Pairs.Where(pair => SchemaOf(pair, "reader").Text != pair.GetProperty("reader_printed").GetString()).Select(NameOf).ShouldBeEmpty();
    }

    [Fact]
    public void Every_pair_has_the_verdict_rules_and_paths_of_Java()
    {
        List<string> differences = [];
        foreach (JsonElement pair in Pairs)
        {
            IReadOnlyList<SchemaFault> faults = SchemaOf(pair, "reader").FindFaults(SchemaOf(pair, "writer"));
            JsonValueKind verdict = pair.GetProperty("compatible").ValueKind;
            string found = string.Join(", ", faults.Select(fault => verdict == JsonValueKind.Null ? fault.Rule : $"{fault.Rule} {fault.Path}"));
            string wanted = verdict == JsonValueKind.Null ? "AMBIGUOUS_FIELD_ALIAS" : string.Join(", ", pair.GetProperty("faults").EnumerateArray());
            if (found != wanted || (faults.Count == 0) != (verdict == JsonValueKind.True))
            {
                differences.Add($"{NameOf(pair)}: found {found}, wanted {wanted}");
            }
        }
        differences.ShouldBeEmpty();
    }

    [Fact]
    public void A_fault_inside_a_union_names_its_field_and_its_cause()
    {
        static AvroSchema With(params string[] types) => Parse(RecordOf("Order", $"['null',{RecordOf("Address", types)}]"));

        With("'int'", "'int'").FindFaults(With("'int'")).ShouldHaveSingleItem().Description.ShouldBe(
            "Field 'f0': No branch of the reader's union can read the writer's type record Address. "
            + "Field 'f0.f1': The reader's field has no default, and the writer's record Address lacks it.");
    }

    [Theory]
    [InlineData("'long','logicalType':'timestamp-millis'", "'long','logicalType':'timestamp-micros'", "'timestamp-millis' to 'timestamp-micros'")]
    [InlineData("'bytes','logicalType':'decimal','precision':9", "'bytes','logicalType':'decimal','precision':9,'scale':2", "scale 2")]
    [InlineData("'bytes','logicalType':'decimal','precision':9", "'bytes','logicalType':'decimal','precision':4", "precision 4")]
    [InlineData("'int','logicalType':'date'", "'long'", "'date' to none")]
    public void A_changed_logical_type_is_a_warning(string before, string after, string words)
    {
        static AvroSchema With(string type) => Parse(RecordOf("R", "'int'", $"['null',{{'type':{type}}}]"));

        With(after).FindFaults(With(before)).ShouldBeEmpty();
        With(after).FindWarnings(With(after)).ShouldBeEmpty();
        SchemaFault warning = With(after).FindWarnings(With(before)).ShouldHaveSingleItem();
        warning.Path.ShouldBe("/fields/1/type/1");
        warning.Description.ShouldStartWith("Field 'f1'");
        warning.Description.ShouldContain(words);
    }

    private static string? NameOf(JsonElement pair) => pair.GetProperty("name").GetString();

    private static AvroSchema SchemaOf(JsonElement pair, string role) => AvroSchema.Parse(pair.GetProperty(role).GetRawText(), []);
}
