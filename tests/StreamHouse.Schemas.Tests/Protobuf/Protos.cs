using System.Text;
using System.Text.Json;
using StreamHouse.Schemas.Model;
using StreamHouse.Schemas.Protobuf;

namespace StreamHouse.Schemas.Tests.Protobuf;

internal static class Protos
{
    public const string Proto2 = "syntax = \"proto2\"; ", Proto3 = "syntax = \"proto3\"; ";

    public static ProtobufSchema Parse(string text, params (string Path, ParsedSchema Schema)[] references) =>
        ProtobufSchema.Parse(text, [.. references.Select(reference => new NamedSchema(reference.Path, reference.Schema))]);

    public static string Case(string file) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Protobuf", "Cases", file));

    public static string Refusal(string text) => Should.Throw<InvalidDataException>(() => Parse(text)).Message;

    public static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    public static byte[] FromJson(this PayloadType type, string json) => type.Encode(Encoding.UTF8.GetBytes(json));

    public static string ToJson(this PayloadType type, byte[] payload)
    {
        using MemoryStream text = new();
        using (Utf8JsonWriter json = new(text))
        {
            type.Decode(payload, json);
        }
        return Encoding.UTF8.GetString(text.ToArray());
    }
}
