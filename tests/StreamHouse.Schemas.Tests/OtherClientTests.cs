using System.Text.Json;
using StreamHouse.Schemas.Avro;
using StreamHouse.Schemas.Json;
using StreamHouse.Schemas.Model;
using StreamHouse.Schemas.Protobuf;

namespace StreamHouse.Schemas.Tests;

/// <summary>Schemas and payloads as the clients for Java and Go write them.</summary>
public sealed class OtherClientTests
{
    [Theory]
    [InlineData("02", "P.Sent")]
    [InlineData("04", "P.Lost")]
    public void The_text_of_the_schema_numbers_the_messages_after_a_map(string index, string name)
    {
        ParsedSchema schema = ProtobufSchema.Parse(
            """
            syntax = "proto3";
            message P { map<string, string> m = 1; message Sent { string a = 1; bool b = 2; } message Lost { int32 a = 1; int32 c = 2; } }
            """, []);

        PayloadType type = new SchemaFraming(Convert.FromHexString($"00000000010400{index}1001"), []).Open(schema, out ReadOnlySpan<byte> payload)!;

        type.Name.ShouldBe(name);
        type.Check(payload).ShouldBeNull();
        Convert.ToHexString(type.Indexes.Span).ShouldBe($"0400{index}");
    }

    [Theory]
    [InlineData("""["string","bytes"]""", "02040102")]
    [InlineData("""["string","bytes"]""", "00084151493d")]
    [InlineData("""[{"type":"fixed","name":"a.F","size":2},"string"]""", "000102")]
    [InlineData("""["bytes",{"type":"fixed","name":"F","size":2}]""", "020102")]
    [InlineData("""["null","string",{"type":"enum","name":"E","symbols":["A"]}]""", "0400")]
    public void Bytes_beside_a_string_keep_their_branch(string schema, string bytes)
    {
        PayloadType type = AvroSchema.Parse(schema, []).Find("")!;
        using MemoryStream shown = new();
        using (Utf8JsonWriter json = new(shown))
        {
            type.Decode(Convert.FromHexString(bytes), json);
        }

        Convert.ToHexStringLower(type.Encode(shown.ToArray())).ShouldBe(bytes);
    }

    [Theory]
    [InlineData("(?i)^a[b-c]$", "AC", "AD")]
    [InlineData("^(?i:a)b$", "Ab", "AB")]
    [InlineData(@"\\A\\p{Alpha}\\P{Digit}\\z", "a-", "a1")]
    public void Patterns_have_the_commonest_forms_of_Java(string pattern, string fits, string other)
    {
        PayloadType type = JsonSchemaDocument.Parse($$"""{"pattern":"{{pattern}}"}""", []).Find("")!;

        type.Check(JsonSerializer.SerializeToUtf8Bytes(fits)).ShouldBeNull();
        type.Check(JsonSerializer.SerializeToUtf8Bytes(other)).ShouldNotBeNull();
    }
}
