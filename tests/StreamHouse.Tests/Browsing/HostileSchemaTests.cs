using System.Text;
using StreamHouse.Schemas.Avro;
using StreamHouse.Schemas.Protobuf;
using StreamHouse.Services.Browsing.Decoding;

namespace StreamHouse.Tests.Browsing;

/// <summary>Small schemas that would take a library's parser any amount of stack, time or memory.</summary>
public sealed class HostileSchemaTests
{
    private const string Proto3 = "syntax = \"proto3\"; ";

    [Fact]
    public void Proto_file_cannot_import_itself() =>
        ShouldRefuse(Proto3 + "import public \"schema.proto\"; message A { B b = 1; }", "disallowed");

    /// <summary>Each part of the name exists in several scopes. A search that backtracks would never end.</summary>
    [Fact]
    public void Ambiguous_type_name_is_resolved_without_backtracking() =>
        ShouldRefuse(Proto3 + $"message a {{ message a {{ message a {{ {Repeat("a.", 60)}z f = 1; }} }} }}", "is unknown");

    /// <summary>The parser copies the name of an option for each value in its block.</summary>
    [Theory]
    [InlineData(" a", 3000, 1)]
    [InlineData(" a/*;*/", 3000, 1)]
    [InlineData(" a", 100, 30)]
    public void Option_with_a_long_name_is_refused(string part, int parts, int levels) => ShouldRefuse(
        Proto3 + $"option (o) = {{ {Repeat(Repeat(part, parts) + " {", levels)} {Repeat("b:1 ", 3000)} {Repeat("}", levels)} }}; message A {{}}",
        "too long");

    [Fact]
    public void Option_with_a_long_name_through_lists_is_refused() => ShouldRefuse(
        Proto3 + $"option (o) = {{ {Repeat(Repeat(" a", 100) + ": [{}, {", 28)} b:1 {Repeat("}]", 28)} }}; message A {{}}", "too long");

    [Fact]
    public void Package_with_a_long_name_is_refused() => ShouldRefuse(Proto3 + $"package {Repeat("a-", 5000)}a; message A {{}}", "too long");

    /// <summary>Each alias and each named type repeats the namespace.</summary>
    [Theory]
    [InlineData("\"name\":\"R\",\"namespace\":\"@\"")]
    [InlineData("\"n\\u0061me\":\"@.R\"")]
    public void Avro_namespace_that_is_long_is_refused(string names)
    {
        string aliases = string.Join(',', Enumerable.Range(0, 500).Select(i => $"\"a{i}\""));
        string text = $$"""{"type":"record",{{names.Replace("@", Repeat("n", 20_000))}},"aliases":[{{aliases}}],"fields":[]}""";

        Should.Throw<InvalidDataException>(() => AvroDecoder.Parse(text)).Message.ShouldContain("250 characters");
    }

    [Fact]
    public void Ordinary_options_comments_and_scopes_still_work()
    {
        const string Text = """
            syntax = "proto3"; // import "other.proto";
            package shop.v1;
            import "google/protobuf/api.proto";
            option go_package = "example.org/shop;shop"; /* { */
            message Order {
              enum State { option allow_alias = true; OPEN = 0; PAID = 1; SETTLED = 1; }
              reserved "import", "old";
              State state = 1 [json_name = "the state"];
              v1.State outer = 2;
              .google.protobuf.Api api = 3;
              map<string, Order.State> states = 4;
            }
            message State { string option = 1; }
            """;
        ValueTranslator translator = new();
        byte[] value = [0x08, 1, 0x12, 3, 0x0a, 1, (byte)'x', 0x1a, 5, 0x2a, 3, 0x0a, 1, (byte)'f', 0x22, 5, 0x0a, 1, (byte)'k', 0x10, 1];

        translator.Translate(ProtobufDecoder.Parse(Text, ""), value).ShouldBeNull();

        Encoding.UTF8.GetString(translator.Json)
            .ShouldBe("""{"state":"PAID","outer":{"option":"x"},"""
                + "\"api\":" + """{"methods":[],"options":[],"source_context":{"file_name":"f"},"mixins":[]},"states":{"k":"PAID"}}""");
    }

    private static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    private static void ShouldRefuse(string text, string words) =>
        Should.Throw<InvalidDataException>(() => ProtoFile.Parse(text)).Message.ShouldContain(words);
}
