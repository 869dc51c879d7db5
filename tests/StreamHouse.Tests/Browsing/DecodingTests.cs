using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Avro.Generic;
using Avro.IO;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using MessagePack;
using StreamHouse.Client;
using StreamHouse.Schemas.Avro;
using StreamHouse.Schemas.Model;
using StreamHouse.Schemas.Protobuf;
using StreamHouse.Services.Browsing.Decoding;
using static StreamHouse.Tests.Browsing.BrowsingRig;

namespace StreamHouse.Tests.Browsing;

/// <summary>The valid values come from the writers of the formats' own libraries.</summary>
[Collection(typeof(BrowsingTests))]
public sealed class DecodingTests(BrowsingRig rig)
{
    internal const string Order = """
        {"type":"record","name":"Order","fields":[
          {"name":"id","type":"long"},{"name":"email","type":["null","string"]},{"name":"tags","type":{"type":"array","items":"string"}},
          {"name":"state","type":{"type":"enum","name":"State","symbols":["OPEN","PAID"]}},{"name":"rates","type":{"type":"map","values":"float"}},
          {"name":"at","type":{"type":"long","logicalType":"timestamp-millis"}},
          {"name":"total","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}},{"name":"next","type":["null","Order"]}]}
        """;

    private static readonly string OrderJson =
        """{"id":0,"email":"anna@example.org","tags":["a","b"],"state":"PAID","rates":{"vat":0.19},"""
        + """ "at":"2026-01-01T00:00:00Z","total":-0.05,"next":null}""".Trim();

    private const string Shop = """
        syntax = "proto3";
        package shop;
        import "google/protobuf/struct.proto";
        message First { string name = 1; }
        message Outer {
          enum State { OPEN = 0; PAID = 1; }
          message Order { sint64 id = 1; repeated int32 counts = 2; State state = 3; google.protobuf.Struct extra = 4; map<int32, double> rates = 5; }
        }
        """;

    private static readonly byte[] Frame = [0, 0, 0, 0, 42];

    internal static byte[] AvroOrder()
    {
        var schema = (Avro.RecordSchema)Avro.Schema.Parse(Order);
        GenericRecord order = new(schema);
        object?[] fields =
        [
            0L, "anna@example.org", "a b".Split(' '), new GenericEnum((Avro.EnumSchema)schema["state"].Schema, "PAID"),
            new Dictionary<string, object> { ["vat"] = 0.19f }, new DateTime(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc), new Avro.AvroDecimal(-0.05m),
            null,
        ];
        schema.Fields.ForEach(field => order.Add(field.Name, fields[field.Pos]));
        using MemoryStream bytes = new();
        new GenericDatumWriter<GenericRecord>(schema).Write(order, new BinaryEncoder(bytes));
        return bytes.ToArray();
    }

    [Fact]
    public async Task Avro_is_shown_and_searched_with_and_without_framing()
    {
        string topic = await rig.TopicWithAsync(AvroOrder(), [.. Frame, .. AvroOrder()], Utf8("plain"));
        await rig.Records.SetSchemaAsync(topic, new RecordSchema(SchemaType.Avro, Order));

        List<BrowsedRecord> shown = await rig.AllAsync(topic);
        shown.Select(r => (r.Format, Text(r.Value)))
            .ShouldBe([(ValueFormat.Avro, OrderJson), (ValueFormat.Avro, OrderJson), (ValueFormat.Text, "plain")]);
        shown[2].Problem.ShouldNotBeNull().ShouldContain("cannot be read as Avro");
        (await rig.OffsetsAsync(new RecordQuery(topic) { JsonPath = "$.state == 'PAID'" })).ShouldBe([1, 0]);
        (await rig.AllAsync(topic, ValueDecoding.None))[0].Value!.Value.ToArray().ShouldBe(AvroOrder());

        (await rig.Records.GetRulesAsync(topic)).Schema.ShouldBe(new RecordSchema(SchemaType.Avro, Order));
        await rig.Records.SetSchemaAsync(topic, null);
        (await rig.AllAsync(topic))[0].Format.ShouldBe(ValueFormat.Binary);
    }

    [Fact]
    public async Task Protobuf_uses_the_message_of_the_framing_or_the_named_one()
    {
        const string Json = """{"id":-7,"counts":[1,-1,3],"state":"PAID","extra":{"fields":{"k":{"bool_value":true}}},"rates":{"9":0"""
            + """},"#15":"(not in the schema)"}""";
        string topic = await rig.TopicWithAsync([.. Frame, 4, 2, 0, .. ProtoOrder()], [.. Frame, 0, 0x0a, 1, (byte)'x'], ProtoOrder());

        await rig.Records.SetSchemaAsync(topic, new RecordSchema(SchemaType.Protobuf, Shop));
        List<BrowsedRecord> shown = await rig.AllAsync(topic);
        shown[..2].Select(r => Text(r.Value)).ShouldBe([Json, """{"name":"x"}"""]);
        shown[2].Problem.ShouldNotBeNull().ShouldContain("'name' has another type");

        await rig.Records.SetSchemaAsync(topic, new RecordSchema(SchemaType.Protobuf, Shop, "shop.Outer.Order"));
        Text((await rig.AllAsync(topic))[2].Value).ShouldBe(Json);
    }

    [Fact]
    public void MessagePack_shows_the_kinds_that_json_lacks()
    {
        using MemoryStream text = new();
        using (Utf8JsonWriter json = new(text))
        {
            byte[] value = Convert.FromHexString("96" + "C0" + "CFFFFFFFFFFFFFFFFF" + "CA3DCCCCCD" + "C40161" + "D6FF00000001" + "D40562");
            MessagePackDecoder.Instance.Decode(value, isFramed: false, json);
        }

        Encoding.UTF8.GetString(text.ToArray()).ShouldBe("""[null,18446744073709551615,0.1,"YQ==","1970-01-01T00:00:01Z","Yg=="]""");
    }

    [Fact]
    public async Task MessagePack_is_recognized_or_chosen()
    {
        const string Json = """{"a":[1,-2,0.5,true,null],"b":{"c":"ü"}}""";
        string topic = await rig.TopicWithAsync(MessagePackSerializer.ConvertFromJson(Json), [0xa1, (byte)'x'], [0x92, 1]);

        (await rig.AllAsync(topic)).Select(r => r.Format).ShouldBe([ValueFormat.MessagePack, ValueFormat.Binary, ValueFormat.Binary]);
        (await rig.AllAsync(topic, ValueDecoding.MessagePack))[..2].Select(r => Text(r.Value)).ShouldBe([Json, "\"x\""]);
    }

    [Fact]
    public void Hostile_values_take_neither_memory_nor_stack()
    {
        byte[] huge = [0xfe, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f];
        byte[] nested = [0x10, 1];
        for (int level = 0; level < 500; level++)
        {
            nested = new BytesValue { Value = ByteString.CopyFrom(nested) }.ToByteArray();
        }
        var tree = ProtobufDecoder.Parse("syntax = \"proto3\"; message T { repeated T t = 1; }", "");
        (IValueDecoder, byte[])[] cases =
        [
            (AvroDecoder.Parse("""{"type":"array","items":"null"}"""), huge), (AvroDecoder.Parse("\"bytes\""), [0xfe, 0xff, 0xff, 0xff, 0x07]),
            (AvroDecoder.Parse("""{"type":"fixed","name":"F","size":2000000000}"""), [1]),
            (AvroDecoder.Parse("""{"type":"record","name":"R","fields":[{"name":"r","type":"R"}]}"""), []),
            (MessagePackDecoder.Instance, [.. Enumerable.Repeat((byte)0x91, 1_000_000)]),
            (MessagePackDecoder.Instance, [0xdd, 0x7f, 0xff, 0xff, 0xff]),
            (MessagePackDecoder.Instance, [0xc6, 0x7f, 0xff, 0xff, 0xff]), (tree, nested), (tree, [0x0a, 0xff, 0xff, 0xff, 0xff, 0x07]),
            (tree, [.. Enumerable.Repeat((byte)0x13, 1_000_000)]), (tree, [.. Enumerable.Repeat<byte[]>([0x0a, 0], 200_000).SelectMany(b => b)]),
        ];
        foreach ((IValueDecoder decoder, byte[] value) in cases)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            new ValueTranslator().Translate(decoder, value).ShouldNotBeNull();
            (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(64 << 20);
        }
    }

    [Fact]
    public void Damaged_values_and_schemas_give_JSON_or_a_reason()
    {
        Random random = new(3);
        ValueTranslator translator = new();
        (IValueDecoder, byte[])[] valid =
        [
            (AvroDecoder.Parse(Order), AvroOrder()), (ProtobufDecoder.Parse(Shop, "shop.Outer.Order"), ProtoOrder()),
            (MessagePackDecoder.Instance, MessagePackSerializer.ConvertFromJson(OrderJson)),
        ];
        int rounds = Tier.IsLong ? 100_000 : 900, decoded = 0;
        for (int round = 0; round < rounds; round++)
        {
            (IValueDecoder decoder, byte[] value) = valid[round % 3];
            value = [.. value];
            value[random.Next(value.Length)] = (byte)random.Next(256);
            if (translator.Translate(decoder, value) is null)
            {
                decoded++;
                Should.NotThrow(() => JsonNode.Parse(translator.Json));
            }
            if (round % 10 == 0)
            {
                string text = Shop.Remove(random.Next(Shop.Length - 9), random.Next(9));
                Xunit.Record.Exception(() => ProtoFile.Parse(text))?.ShouldBeOfType<InvalidDataException>();
            }
        }
        decoded.ShouldBeInRange(1, rounds - 1);
    }

    [Fact]
    public async Task Hostile_schemas_are_refused()
    {
        string topic = await rig.NewTopicAsync();
        string file = Path.Combine(AppContext.BaseDirectory, "StreamHouse.Tests.deps.json");
        (SchemaType, string, string)[] cases =
        [
            (SchemaType.Avro, new string('[', 100_000), "depth"), (SchemaType.Avro, """{"type":"nothing"}""", "type is unknown"),
            (SchemaType.Avro, new string(' ', 200_000), "128 KiB"), (SchemaType.Protobuf, "message A { B b = 1; }", "Line 1"),
            (SchemaType.Protobuf, string.Concat(Enumerable.Repeat("message A{/*}*/", 1500)), "32 levels"),
            (SchemaType.Protobuf, $"message A {{ {string.Concat(Enumerable.Repeat("map<int32,", 12_000))} }}", "Line 1"),
            (SchemaType.Protobuf, $"syntax = \"proto3\"; import \"{file}\"; message A {{}}", "disallowed"),
            (SchemaType.Protobuf, "", "no message"),
        ];
        foreach ((SchemaType type, string text, string words) in cases)
        {
            await ShouldRefuseAsync(rig.Records.SetSchemaAsync(topic, new RecordSchema(type, text)), words);
        }
        (await rig.Records.GetRulesAsync(topic)).Schema.ShouldBeNull();
    }

    private static byte[] ProtoOrder()
    {
        using MemoryStream bytes = new();
        using (CodedOutputStream output = new(bytes, leaveOpen: true))
        {
            output.WriteTag(1, WireFormat.WireType.Varint);
            output.WriteSInt64(-7);
            Google.Protobuf.Collections.RepeatedField<int> packed = [1, -1];
            packed.WriteTo(output, FieldCodec.ForInt32(18));
            output.WriteTag(3, WireFormat.WireType.Varint);
            output.WriteEnum(1);
            output.WriteTag(2, WireFormat.WireType.Varint);
            output.WriteInt32(3);
            output.WriteTag(4, WireFormat.WireType.LengthDelimited);
            output.WriteMessage(new Struct { Fields = { ["k"] = Value.ForBool(true) } });
            new Google.Protobuf.Collections.MapField<int, double> { [9] = 0 }
                .WriteTo(output, new(FieldCodec.ForInt32(8), FieldCodec.ForDouble(17), 42));
            output.WriteTag(15, WireFormat.WireType.LengthDelimited);
            output.WriteString("secret");
        }
        return bytes.ToArray();
    }
}
