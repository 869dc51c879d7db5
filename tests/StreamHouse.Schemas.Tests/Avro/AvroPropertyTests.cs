using System.Text.RegularExpressions;
using Avro;
using Avro.Generic;
using Avro.IO;
using StreamHouse.Schemas.Avro;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Tests.Avro;

/// <summary>Random schemas and records with fixed seeds. Apache's library for .NET is the independent writer and reader.</summary>
[Full]
public sealed partial class AvroPropertyTests
{
    private static readonly int Factor = Tier.IsLong ? 30 : 1;

    private static readonly string[] Splinters =
    [
        "null", "-1", "1.5e300", "true", "[]", "{}", "\"\"", "\"int\"", "\"record\"", "\"error\"", "\"union\"", "\"R\"", "\"p.R\"", "\".R\"", "\"p\"",
        "\"a-b\"", "\"name\"", "\"namespace\"", "\"type\"", "\"aliases\"", "\"default\"", "\"doc\"", "\"x\"", "\"\\ud800\"", "[\"R\"]", "/**/", ",",
    ];

    [Fact]
    public void A_compatible_reader_reads_every_record_and_an_incompatible_one_fails_at_some()
    {
        RandomAvro random = new(1);
        int pairs = 1_000 * Factor, compatible = 0, confirmed = 0, refuted = 0;
        for (int round = 0; round < pairs; round++)
        {
            (string writerText, string readerText) = random.NextPair();
            AvroSchema writer = AvroSchema.Parse(writerText, []), reader = AvroSchema.Parse(readerText, []);

            // The library demands a default of a field that it has read by an alias. So it gets the writer's names for such fields.
            Schema theirWriter = Schema.Parse(writerText), theirReader = Schema.Parse(FieldAlias().Replace(readerText, "$1"));
            byte[][] payloads = [.. Enumerable.Range(0, 20).Select(_ => random.NextPayload(theirWriter))];
            bool readsAll = payloads.All(payload => writer.Find("")!.CheckRead(payload, reader) is null);
            if (reader.FindFaults(writer).Count > 0)
            {
                refuted += readsAll ? 0 : 1;
                continue;
            }
            compatible++;
            readsAll.ShouldBeTrue($"{writerText} read as {readerText}");

            // The library does not promote between strings and bytes. It judges the pairs that are compatible without that rule.
            if (WithoutBytes(readerText).FindFaults(WithoutBytes(writerText)).Count == 0)
            {
                confirmed++;
                GenericReader<object> theirs = new(theirWriter, theirReader);
                Should.NotThrow(
                    () => Array.ForEach(payloads, payload => theirs.Read(null!, new BinaryDecoder(new MemoryStream(payload)))),
                    $"{writerText} read as {readerText}");
            }
        }
        confirmed.ShouldBeGreaterThan(pairs / 2);
        refuted.ShouldBeGreaterThan(Math.Max(pairs / 5, (pairs - compatible) * 9 / 10));
    }

    [Fact]
    public void Records_survive_decoding_and_encoding()
    {
        RandomAvro random = new(2);
        for (int round = 0; round < 1_000 * Factor; round++)
        {
            string text = random.NextPair().Writer;
            PayloadType type = AvroRig.TypeOf(text);
            var theirs = Schema.Parse(text);
            byte[] payload = random.NextPayload(theirs);
            string shown = type.Show(payload);

            byte[] again = type.Encode(shown);

            // Plain JSON does not say which branch a value has. Without unions the bytes are the same too.
            type.Show(again).ShouldBe(shown, text);
            (Union().IsMatch(text) || again.SequenceEqual(payload)).ShouldBeTrue(text);
            using MemoryStream stream = new(again);
            new GenericReader<object>(theirs, theirs).Read(null!, new BinaryDecoder(stream));
            stream.Position.ShouldBe(again.Length);
        }
    }

    [Fact]
    public void A_damaged_payload_gets_a_fault_or_decodes()
    {
        RandomAvro avro = new(3);
        Random random = new(3);
        int valid = 0, schemas = 300 * Factor;
        for (int round = 0; round < schemas; round++)
        {
            (string writer, string readerText) = avro.NextPair();
            (PayloadType type, ParsedSchema reader) = (AvroRig.TypeOf(writer), AvroRig.Parse(readerText));
            byte[] whole = avro.NextPayload(Schema.Parse(writer));
            for (int i = 0; i < 50; i++)
            {
                int at = random.Next(whole.Length + 1);
                byte[] payload = [.. whole[..at], (byte)random.Next(256), .. whole.Skip(at + random.Next(3))];
                PayloadFault? fault = type.Check(payload), readFault = type.CheckRead(payload, reader);
                if (fault is null)
                {
                    valid++;
                    type.Show(payload).ShouldStartWith("{");
                }
                else
                {
                    readFault.ShouldBe(fault);
                }
            }
        }
        valid.ShouldBeInRange(schemas, 40 * schemas);
    }

    [Fact]
    public void A_damaged_schema_is_refused_or_printed_in_a_stable_form()
    {
        Random random = new(4);
        int accepted = 0, rounds = 8_000 * Factor;
        for (int round = 0; round < rounds; round++)
        {
            string text = Damage(random);
            AvroSchema schema;
            try
            {
                schema = AvroSchema.Parse(text, []);
            }
            catch (InvalidDataException)
            {
                continue;
            }
            accepted++;
            var again = AvroSchema.Parse(schema.Text, []);
            again.Text.ShouldBe(schema.Text, text);
            AvroSchema.Parse(schema.NormalizedText, []).NormalizedText.ShouldBe(schema.NormalizedText, text);
            again.FindFaults(schema).Where(fault => fault.Rule != "AMBIGUOUS_FIELD_ALIAS").ShouldBeEmpty(text);
        }
        accepted.ShouldBeInRange(rounds / 20, rounds / 2);
    }

    // Earlier releases parsed the schemas of topics with that library.
    [Fact]
    public void A_topic_accepts_every_schema_that_the_library_for_dotnet_accepts()
    {
        Random random = new(5);
        int accepted = 0;
        for (int round = 0; round < 5_000 * Factor; round++)
        {
            string text = Damage(random);
            if (Record.Exception(() => AvroDecoder.Parse(text)) is not { } refusal)
            {
                accepted++;
            }
            else if (refusal.ShouldBeOfType<InvalidDataException>(text).InnerException is null)
            {
                Record.Exception(() => Schema.Parse(text).ShouldNotBeNull()).ShouldNotBeNull($"{refusal.Message} {text}");
            }
        }
        accepted.ShouldBeGreaterThan(500);
    }

    private static string Damage(Random random)
    {
        string text = AvroPairTests.Pairs[random.Next(AvroPairTests.Pairs.Length)].GetProperty("reader").GetRawText();
        string[] tokens = [.. Token().Matches(text).Select(match => match.Value)];
        string[] words = [.. tokens.Where(token => token[0] == '"'), .. Splinters];
        for (int changes = random.Next(1, 3); changes > 0; changes--)
        {
            int at = random.Next(tokens.Length);
            string word = words[random.Next(words.Length)];
            tokens[at] = tokens[at] == "}" ? $",{word}:{words[random.Next(words.Length)]}}}" : word;
        }
        return string.Concat(tokens);
    }

    private static AvroSchema WithoutBytes(string text) => AvroRig.Parse(
        $"{{'type':'record','name':'Top','fields':[{{'name':'b','type':{{'type':'fixed','name':'B','size':1}}}},{{'name':'a','type':{text}}}]}}"
            .Replace("\"bytes\"", "'B'"));

    [GeneratedRegex("\"[^\"]*\"|\\w+|\\S")]
    private static partial Regex Token();

    [GeneratedRegex(""" "g\d","aliases":\[("f\d")\] """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex FieldAlias();

    [GeneratedRegex("\"(type|items|values)\":\\[")]
    private static partial Regex Union();
}
