using System.Buffers;
using System.Text;
using System.Text.Json;
using StreamHouse.Schemas.Avro;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Tests.Avro;

/// <summary>Short forms for the tests. In their JSON an apostrophe stands for a quotation mark.</summary>
internal static class AvroRig
{
    public static string Quoted(string json) => json.Replace('\'', '"');

    public static AvroSchema Parse(string text, params AvroSchema[] references) =>
        AvroSchema.Parse(Quoted(text), [.. references.Select(schema => new NamedSchema("any", schema))]);

    public static PayloadType TypeOf(string text) => Parse(text).Find("")!;

    public static string RecordOf(string name, params IEnumerable<string> types) =>
        $"{{'type':'record','name':'{name}','fields':[{string.Join(',', types.Select((type, i) => $"{{'name':'f{i}','type':{type}}}"))}]}}";

    public static string Many(int count, Func<int, string> item) => string.Join(',', Enumerable.Range(0, count).Select(item));

    public static byte[] Encode(this PayloadType type, string json) => type.Encode(Encoding.UTF8.GetBytes(Quoted(json)));

    public static string Show(this PayloadType type, byte[] payload) => Written(json => type.Decode(payload, json));

    public static string Written(Action<Utf8JsonWriter> write)
    {
        ArrayBufferWriter<byte> shown = new();
        using (Utf8JsonWriter json = new(shown))
        {
            write(json);
        }
        return Encoding.UTF8.GetString(shown.WrittenSpan).Replace('"', '\'');
    }
}
