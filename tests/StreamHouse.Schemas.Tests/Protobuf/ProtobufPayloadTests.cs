using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using StreamHouse.Schemas.Model;
using StreamHouse.Schemas.Protobuf;
using static StreamHouse.Schemas.Tests.Protobuf.Protos;

namespace StreamHouse.Schemas.Tests.Protobuf;

public sealed class ProtobufPayloadTests
{
    private const string Defaults =
        """{"small":0,"full_name":"","items":[],"steps":[],"codes":[],"raw":"","state":"OPEN","rates":{},"large":0,"rate":0}""";

    private static readonly PayloadType All = Parse(Proto3 + """
        import "google/protobuf/timestamp.proto"; import "google/protobuf/duration.proto";
        import "google/protobuf/wrappers.proto"; import "google/protobuf/struct.proto";
        message All {
          int32 small = 1; string full_name = 2; repeated All items = 3; repeated sint64 steps = 4; repeated fixed32 codes = 5; bytes raw = 6;
          enum State { OPEN = 0; PAID = 1; }
          State state = 7; map<bool, double> rates = 8; uint64 large = 9; float rate = 10; oneof pay { bool cash = 11; sfixed64 card = 12; }
          google.protobuf.Timestamp at = 13; google.protobuf.Duration took = 14; google.protobuf.Int64Value count = 15;
          google.protobuf.Struct extra = 16;
        }
        """).Find("")!;

    private static readonly PayloadType Legacy = Parse(Case("legacy.proto")).Find("")!;

    [Theory]
    [InlineData("00", "p.A")]
    [InlineData("0200", "p.A")]
    [InlineData("0202", "p.B")]
    [InlineData("040202", "p.B.C")]
    [InlineData("040204", "p.B.D")]
    [InlineData("040200", "p.B.C")]
    [InlineData("06020400", "p.B.D.A")]
    [InlineData("0204", null)]
    [InlineData("0201", null)]
    [InlineData("01", null)]
    [InlineData("FEFFFFFF0F00", null)]
    public void Indexes_select_a_message(string indexes, string? name)
    {
        ProtobufSchema schema = Parse(
            Proto3 + "package p; message A {} message B { map<int32, A> m = 1; message C {} message D { message A {} } }");
        ReadOnlySpan<byte> rest = Convert.FromHexString(indexes + "7F");

        PayloadType? type = schema.Select(ref rest);

        (type?.Name).ShouldBe(name);
        if (type is not null)
        {
            rest.ToArray().ShouldBe([0x7f]);
            rest = type.Indexes.Span;
            schema.Select(ref rest).ShouldBeSameAs(type);
            schema.Find(name!).ShouldBeSameAs(type);
            schema.Find("A")!.Indexes.ToArray().ShouldBe([0]);
        }
    }

    [Theory]
    [InlineData("""{"small":-1,"full_name":"a","items":[{},{"steps":[-9223372036854775808,0]}],"codes":[4294967295],"raw":"AP8="}""")]
    [InlineData("""{"state":"PAID","rates":{"false":0,"true":"NaN"},"large":18446744073709551615,"rate":0.1,"cash":false}""")]
    [InlineData("""{"state":"-7","card":-2,"at":"1970-01-01T00:00:05Z","count":{"value":1},"extra":{"fields":{"k":{"null_value":"NULL_VALUE"}}}}""")]
    public void Decoded_JSON_encodes_again(string json)
    {
        byte[] payload = All.FromJson(json);

        All.Check(payload).ShouldBeNull();
        All.FromJson(All.ToJson(payload)).ShouldBe(payload);
        WithoutDefaults(All.ToJson(payload)).ShouldBe(json);
    }

    [Fact]
    public void Fields_that_writers_omit_are_shown_with_their_defaults() => All.ToJson([]).ShouldBe(Defaults);

    [Fact]
    public void Groups_encode_and_decode()
    {
        const string Json = """{"id":0,"item":[{"sku":"a","deep":{"on":true}}],"tight":[1,2]}""";

        Convert.ToHexString(Legacy.FromJson(Json)).ShouldBe("0800" + "4B0A0161" + "13080114" + "4C" + "62020102");
        Legacy.ToJson(Legacy.FromJson(Json)).ShouldBe(Json);
    }

    [Fact]
    public void Features_of_an_edition_decide_the_encoding() => Convert.ToHexString(Parse(Case("edition.proto")).Find("")!
        .FromJson("""{"id":0,"loose":[1,2],"next":{"id":1},"name":""}""")).ShouldBe("0800" + "10011002" + "1B08011C");

    [Theory]
    [InlineData("""{"fullName":"a","small":"1e2","state":1,"raw":"-_8","items":null}""",
        """{"small":100,"full_name":"a","raw":"+/8=","state":"PAID"}""")]
    [InlineData("""{"at":"1970-01-01T01:00:01.5+01:00","took":"-2s"}""", """{"at":"1970-01-01T00:00:01.500Z","took":{"seconds":-2,"nanos":0}}""")]
    [InlineData("""{"count":"7","large":"9","rates":{"true":"-Infinity"}}""", """{"rates":{"true":"-Infinity"},"large":9,"count":{"value":7}}""")]
    [InlineData("""{"extra":{"fields":1}}""", """{"extra":{"fields":{"fields":{"number_value":1}}}}""")]
    public void Mapping_of_proto3_is_accepted(string json, string decoded) => WithoutDefaults(All.ToJson(All.FromJson(json))).ShouldBe(decoded);

    [Fact]
    public void Bytes_equal_those_of_the_library()
    {
        IMessage[] messages =
        [
            StructReflection.Descriptor.ToProto(), Struct.Parser.ParseJson("""{"a":[1,null,"x",{"b":true}]}"""),
            new Api { Name = "ü", Methods = { new Method { RequestStreaming = true } } },
        ];
        foreach (IMessage message in messages)
        {
            PayloadType type = Parse(message.Descriptor.File.SerializedData.ToBase64()).Find(message.Descriptor.FullName)!;

            type.Check(message.ToByteArray()).ShouldBeNull();
            type.FromJson(JsonFormatter.Default.Format(message)).ShouldBe(message.ToByteArray());
            type.FromJson(type.ToJson(message.ToByteArray())).ShouldBe(message.ToByteArray());
        }
    }

    [Theory]
    [InlineData("""{"items":[{},{"nope":1}]}""", "$.items[1].nope: The message All has no such field")]
    [InlineData("""{"small":2147483648}""", "$.small: The value does not fit the type int32")]
    [InlineData("""{"small":1.5}""", "$.small")]
    [InlineData("""{"small":1e999999999}""", "$.small")]
    [InlineData("""{"rate":1e39}""", "$.rate")]
    [InlineData("""{"steps":[1,null]}""", "$.steps[1]")]
    [InlineData("""{"state":"GONE"}""", "$.state")]
    [InlineData("""{"raw":"%"}""", "$.raw: The bytes are not in Base64")]
    [InlineData("""{"cash":true,"card":1}""", "$.card: Another field of the oneof")]
    [InlineData("""{"full_name":"a","fullName":"b"}""", "given twice")]
    [InlineData("""{"full_name":"\ud800"}""", "$.full_name: A string is not valid Unicode")]
    [InlineData("""{"rates":{"maybe":1}}""", "$.rates.maybe: The key")]
    [InlineData("""{"at":"yesterday"}""", "$.at")]
    [InlineData("[]", "needs an object")]
    [InlineData("{", "not JSON")]
    public void JSON_that_does_not_fit_is_refused(string json, string words) =>
        Should.Throw<InvalidDataException>(() => All.FromJson(json)).Message.ShouldContain(words);

    [Theory]
    [InlineData("0A00", "$.small", "wire type")]
    [InlineData("08", "$.small", "cut off")]
    [InlineData("1205", "$.full_name", "cut off")]
    [InlineData("12FFFFFFFFFFFFFFFFFF01", "$.full_name", "cut off")]
    [InlineData("1A00" + "0801" + "1A031201FF", "$.items[1].full_name", "UTF-8")]
    [InlineData("220180", "$.steps", "cut off")]
    [InlineData("2A03000000", "$.codes", "cut off")]
    [InlineData("F80101", "$.#31", "no field 31")]
    [InlineData("00", "$", "tag")]
    [InlineData("0C", "$", "group")]
    public void Check_names_the_field(string payload, string field, string words)
    {
        PayloadFault fault = All.Check(Convert.FromHexString(payload)).ShouldNotBeNull();

        fault.Field.ShouldBe(field);
        fault.Problem.ShouldContain(words);
    }

    [Theory]
    [InlineData("", "$.id")]
    [InlineData("0801" + "4B4C", "$.item[0].sku")]
    [InlineData("0801" + "4B0A00", "$.item[0]")]
    [InlineData("0801" + "B00901", null)]
    [InlineData("0801" + "C00C01", "$.#200")]
    public void Check_knows_required_fields_and_extension_ranges(string payload, string? field) =>
        (Legacy.Check(Convert.FromHexString(payload))?.Field).ShouldBe(field);

    [Fact]
    public void Check_knows_many_required_fields()
    {
        IEnumerable<int> numbers = Enumerable.Range(1, 70);
        PayloadType type = Parse($"message M {{ {string.Concat(numbers.Select(n => $"required int32 f{n} = {n};"))} }}").Find("")!;
        byte[] payload = type.FromJson(JsonSerializer.Serialize(numbers.ToDictionary(n => $"f{n}")));

        type.Check(payload).ShouldBeNull();
        type.Check(payload.AsSpan(..^3))!.Field.ShouldBe("$.f70");
        Should.Throw<InvalidDataException>(() => type.FromJson("{}")).Message.ShouldBe("$.f1: The required field is missing.");
    }

    [Fact]
    public void Deep_payload_is_refused()
    {
        PayloadType tree = Parse(Proto3 + "message T { T t = 1; }").Find("")!;
        byte[] payload = [];
        for (int depth = 1; depth < 200; depth++)
        {
            (tree.Check(payload) is null).ShouldBe(depth <= 100);
            payload = [0x0a, (byte)(payload.Length | 0x80), (byte)(payload.Length >> 7), .. payload];
        }
        tree.CheckRead([.. Enumerable.Repeat((byte)0x13, 1_000_000)], Parse("message T {}")).ShouldNotBeNull();
    }

    [Fact]
    public void Valid_payload_is_selected_and_checked_without_allocating()
    {
        ProtobufSchema schema = Parse(DescriptorReflection.Descriptor.SerializedData.ToBase64());
        byte[] value = [.. schema.Find("FileDescriptorProto")!.Indexes.Span, .. DescriptorReflection.Descriptor.SerializedData];
        byte[] legacy = Legacy.FromJson("""{"id":0,"item":[{"sku":"a"}]}""");

        Allocations.Of(() => Run()).ShouldBe(0);
        Run().ShouldBeTrue();

        bool Run()
        {
            ReadOnlySpan<byte> rest = value;
            return schema.Select(ref rest)!.Check(rest) is null && Legacy.Check(legacy) is null;
        }
    }

    [Theory]
    [InlineData("message Other {} message All { optional int64 renamed = 1; }", null)]
    [InlineData("message All { optional string small = 1; }", "$.small")]
    [InlineData("message All { required int32 more = 99; }", "$.more")]
    [InlineData("message Other {}", "$")]
    public void Reader_uses_its_message_of_the_same_name(string reader, string? field) =>
        (All.CheckRead(All.FromJson("""{"small":1,"full_name":"a"}"""), Parse(reader))?.Field).ShouldBe(field);

    [Theory]
    [InlineData("optional uint64 n = 1;", "5000000000", "optional uint32 n = 1;", "$.in.n")]
    [InlineData("optional uint64 n = 1;", "4000000000", "optional uint32 n = 1;", null)]
    [InlineData("optional int32 n = 1;", "-1", "optional uint64 n = 1;", "$.in.n")]
    [InlineData("optional int32 n = 1;", "-1", "optional int64 n = 1;", null)]
    [InlineData("optional sint64 n = 1;", "-2147483648", "optional sint32 n = 1;", null)]
    [InlineData("optional sint64 n = 1;", "-2147483649", "optional sint32 n = 1;", "$.in.n")]
    [InlineData("optional fixed32 n = 1;", "3000000000", "optional sfixed32 n = 1;", "$.in.n")]
    [InlineData("optional float n = 1;", "1", "optional fixed32 n = 1;", "$.in.n")]
    [InlineData("repeated int32 n = 1 [packed = true];", "[0,1]", "repeated bool n = 1;", null)]
    [InlineData("repeated int32 n = 1 [packed = true];", "[0,1,2]", "repeated bool n = 1;", "$.in.n")]
    [InlineData("map<string, int64> n = 1;", """{"a":5000000000}""", "map<string, int32> n = 1;", "$.in.n.value")]
    public void Number_that_the_reader_gets_as_another_is_found(string written, string value, string read, string? field)
    {
        const string Outer = "message M { optional In in = 1; } message In";
        PayloadType type = Parse($"{Outer} {{ {written} }}").Find("")!;

        (type.FindChangedValue(type.FromJson($"{{\"in\":{{\"n\":{value}}}}}"), Parse($"{Outer} {{ {read} }}"))?.Field).ShouldBe(field);
    }

    [Fact]
    public void Boolean_keys_of_a_map_are_words()
    {
        PayloadType type = Parse("message M { map<bool, int32> m = 1; }").Find("")!;

        // The second entry has no key.
        type.ToJson([0x0a, 4, 0x08, 1, 0x10, 7, 0x0a, 2, 0x10, 8]).ShouldBe("""{"m":{"true":7,"false":8}}""");
    }

    [Fact]
    public void Uploaded_file_of_a_topic_keeps_its_lenient_parser_and_its_output()
    {
        var decoder = ProtobufDecoder.Parse("""
            import "google/protobuf/api.proto";
            message First {}
            message M {
              enum E { A = 1; B = 1; }
              optional E e = 1; map<sint32, bool> m = 2; optional group G = 3 { optional int32 n = 1; }
              optional .google.protobuf.Api api = 5;
            }
            """, "");
        using MemoryStream text = new();

        using (Utf8JsonWriter json = new(text))
        {
            decoder.Decode(Convert.FromHexString("0202" + "0801" + "120408031001" + "1B08011C" + "2A052A030A0166"), isFramed: true, json);
        }

        Encoding.UTF8.GetString(text.ToArray())
            .ShouldBe("""{"e":"A","m":{"-2":true},"#3":"(not in the schema)","api":"""
                + """{"methods":[],"options":[],"source_context":{"file_name":"f"},"mixins":[]}}""");
    }

    private static string WithoutDefaults(string json) => Defaults.Trim('{', '}').Split(',')
        .Aggregate(json, (text, member) => Regex.Replace(text, $@"(?<=[{{,]){Regex.Escape(member)}(,|(?=}}))", ""))
        .Replace(",}", "}", StringComparison.Ordinal);
}
