using System.Buffers;
using System.Globalization;
using System.Text.Json;
using MessagePack;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Services.Browsing.Decoding;

/// <summary>Turns MessagePack into JSON.</summary>
internal sealed class MessagePackDecoder : IValueDecoder
{
    public static MessagePackDecoder Instance { get; } = new();

    /// <summary>Whether a value begins like a map or an array.</summary>
    public static bool Recognizes(ReadOnlySpan<byte> value) => value is [(>= 0x80 and <= 0x9f) or (>= 0xdc and <= 0xdf), ..];

    public void Decode(ArraySegment<byte> value, bool isFramed, Utf8JsonWriter json)
    {
        MessagePackReader reader = new(value.AsMemory());
        Write(ref reader, json);
        if (!reader.End)
        {
            throw new InvalidDataException("Bytes follow its end.");
        }
    }

    private static void Write(ref MessagePackReader reader, Utf8JsonWriter json)
    {
        switch (reader.NextMessagePackType)
        {
            case MessagePackType.Map:
                json.WriteStartObject();
                for (int left = reader.ReadMapHeader(); left > 0; left--)
                {
                    json.WritePropertyName(reader.NextMessagePackType == MessagePackType.Integer
                        ? reader.ReadInt64().ToString(CultureInfo.InvariantCulture) : reader.ReadString() ?? "null");
                    Write(ref reader, json);
                }
                json.WriteEndObject();
                break;
            case MessagePackType.Array:
                json.WriteStartArray();
                for (int left = reader.ReadArrayHeader(); left > 0; left--)
                {
                    Write(ref reader, json);
                }
                json.WriteEndArray();
                break;
            case MessagePackType.Integer when reader.NextCode == MessagePackCode.UInt64:
                json.WriteNumberValue(reader.ReadUInt64());
                break;
            case MessagePackType.Integer:
                json.WriteNumberValue(reader.ReadInt64());
                break;
            case MessagePackType.Float when reader.NextCode == MessagePackCode.Float32:
                json.WriteFloating(reader.ReadSingle());
                break;
            case MessagePackType.Float:
                json.WriteFloating(reader.ReadDouble());
                break;
            case MessagePackType.Boolean:
                json.WriteBooleanValue(reader.ReadBoolean());
                break;
            case MessagePackType.String:
                json.WriteStringValue(reader.ReadString());
                break;
            case MessagePackType.Binary:
                json.WriteBase64StringValue(reader.ReadBytes()!.Value.ToArray());
                break;
            case MessagePackType.Extension when reader.CreatePeekReader().ReadExtensionFormatHeader().TypeCode == -1:
                json.WriteStringValue(reader.ReadDateTime());
                break;
            case MessagePackType.Extension:
                json.WriteBase64StringValue(reader.ReadExtensionFormat().Data.ToArray());
                break;
            default:
                reader.ReadNil();
                json.WriteNullValue();
                break;
        }
    }
}
