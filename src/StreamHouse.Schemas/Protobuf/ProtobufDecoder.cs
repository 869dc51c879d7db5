using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using StreamHouse.Schemas.Model;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>
/// Turns Protobuf into JSON, with the field names of the .proto file. An absent field gets its default if writers omit that value, and is otherwise
/// left out.
/// </summary>
internal sealed class ProtobufDecoder(ProtoFile file, ProtoMessage? named) : IValueDecoder
{
    private const int FieldsMax = 100_000;

    private static readonly byte[] Zeros = new byte[sizeof(long)];

    /// <exception cref="InvalidDataException">The schema is invalid.</exception>
    public static ProtobufDecoder Parse(string text, string message)
    {
        var file = ProtoFile.Parse(text);
        return file.Messages.Count == 0 ? throw new InvalidDataException("It has no message.")
            : new ProtobufDecoder(file, message.Length == 0 ? null : file.FindMessage($".{message}")
                ?? throw new InvalidDataException($"It has no message '{message}'. The name includes the package."));
    }

    public void Decode(ArraySegment<byte> value, bool isFramed, Utf8JsonWriter json)
    {
        ProtoMessage message = file.Messages[0];
        if (isFramed)
        {
            // Confluent's framing continues with the path to the message in its file. An empty path means the first message.
            using CodedInputStream path = Open(value);
            IReadOnlyList<ProtoMessage> level = file.Messages;
            for (int left = path.ReadSInt32(); left > 0; left--)
            {
                int index = path.ReadSInt32();
                message = named ?? level[index];
                level = message.Nested;
            }
            value = value[((int)path.Position - value.Offset)..];
        }
        Write(named ?? message, value, json);
    }

    /// <summary>Writes a payload that has no framing.</summary>
    public static void Write(ProtoMessage message, ArraySegment<byte> payload, Utf8JsonWriter json)
    {
        int fieldsLeft = FieldsMax;
        WriteMessage(message, payload.Array is null ? ArraySegment<byte>.Empty : payload, json, ref fieldsLeft);
    }

    // The default of each type is empty or all zero.
    private static Part DefaultOf(ProtoField field) => new(field.Number, field.Wire, field.IsNumeric ? Zeros : ArraySegment<byte>.Empty);

    private static CodedInputStream Open(ArraySegment<byte> bytes) => new(bytes.Array!, bytes.Offset, bytes.Count);

    private static List<Part> Split(ArraySegment<byte> message, ref int fieldsLeft)
    {
        List<Part> parts = [];
        using CodedInputStream input = Open(message);
        while (input.ReadTag() is not 0 and var tag)
        {
            if (--fieldsLeft < 0)
            {
                throw new InvalidDataException($"It has more than {FieldsMax} fields.");
            }
            int start = (int)input.Position;
            input.SkipLastField();
            ArraySegment<byte> bytes = new(message.Array!, start, (int)input.Position - start);
            WireFormat.WireType wire = WireFormat.GetTagWireType(tag);

            // The length ends with the first byte below 128.
            int lengthBytes = wire == WireFormat.WireType.LengthDelimited ? bytes.AsSpan().IndexOfAnyInRange((byte)0, (byte)127) + 1 : 0;
            int endTagBytes = wire == WireFormat.WireType.StartGroup ? CodedOutputStream.ComputeRawVarint32Size(tag) : 0;
            parts.Add(new Part(WireFormat.GetTagFieldNumber(tag), wire, bytes[lengthBytes..^endTagBytes]));
        }
        return parts;
    }

    private static string IntegerText(ProtoField field, CodedInputStream input) => field.IntegerOf(field.Wire switch
    {
        WireFormat.WireType.Fixed32 => input.ReadFixed32(),
        WireFormat.WireType.Fixed64 => input.ReadFixed64(),
        _ => input.ReadUInt64(),
    }).ToString(CultureInfo.InvariantCulture);

    private static string KeyOf(ProtoField field, Part? key)
    {
        if (field.Type == ProtoType.Bool)
        {
            ReadOnlySpan<byte> bytes = key is null ? [] : key.Bytes;
            return WireReader.TryVarint(ref bytes, out ulong bits) && bits != 0 ? "true" : "false";
        }
        if (key is null || field.Type == ProtoType.String)
        {
            return key is not null ? JsonValues.TextOf(key.Bytes) : field.Type == ProtoType.String ? "" : "0";
        }
        using CodedInputStream input = Open(key.Bytes);
        return IntegerText(field, input);
    }

    private static void WriteMessage(ProtoMessage message, ArraySegment<byte> bytes, Utf8JsonWriter json, ref int fieldsLeft)
    {
        ILookup<int, Part> present = Split(bytes, ref fieldsLeft).ToLookup(part => part.Number);
        if (WellKnownJson.FormatTimestamp(message, bytes) is { } time)
        {
            json.WriteRawValue(time);
            return;
        }
        json.WriteStartObject();
        foreach (int number in present.Select(parts => parts.Key).Union(message.NeverAbsent).Order())
        {
            if (message.Find(number) is not { } field)
            {
                // No mask can name this field, so its content is not shown.
                json.WriteString($"#{number}", "(not in the schema)");
                continue;
            }
            IEnumerable<Part> parts = present[number];
            json.WritePropertyName(field.Name);
            if (field.Message is { IsMapEntry: true } entry)
            {
                WriteMap(entry, parts, json, ref fieldsLeft);
            }
            else if (field.IsRepeated)
            {
                json.WriteStartArray();
                foreach (Part part in parts)
                {
                    WriteField(field, part, json, ref fieldsLeft);
                }
                json.WriteEndArray();
            }
            else
            {
                WriteField(field, parts.LastOrDefault() ?? DefaultOf(field), json, ref fieldsLeft);
            }
        }
        json.WriteEndObject();
    }

    private static void WriteMap(ProtoMessage entry, IEnumerable<Part> entries, Utf8JsonWriter json, ref int fieldsLeft)
    {
        (ProtoField keyField, ProtoField valueField) = (entry.Find(1)!, entry.Find(2)!);
        json.WriteStartObject();
        foreach (Part pair in entries)
        {
            List<Part> parts = Split(pair.Bytes, ref fieldsLeft);
            json.WritePropertyName(KeyOf(keyField, parts.FindLast(part => part.Number == 1)));
            WriteField(valueField, parts.FindLast(part => part.Number == 2) ?? DefaultOf(valueField), json, ref fieldsLeft);
        }
        json.WriteEndObject();
    }

    private static void WriteField(ProtoField field, Part part, Utf8JsonWriter json, ref int fieldsLeft)
    {
        bool isPacked = part.Wire != field.Wire;
        if (isPacked && (part.Wire != WireFormat.WireType.LengthDelimited || !field.IsRepeated || !field.IsNumeric))
        {
            throw new InvalidDataException($"The field '{field.Name}' has another type.");
        }
        if (field.Message is { } message)
        {
            WriteMessage(message, part.Bytes, json, ref fieldsLeft);
        }
        else if (field.Type == ProtoType.String)
        {
            json.WriteStringValue(JsonValues.TextOf(part.Bytes));
        }
        else if (field.Type == ProtoType.Bytes)
        {
            json.WriteBase64StringValue(part.Bytes);
        }
        else
        {
            using CodedInputStream input = Open(part.Bytes);
            for (bool isFirst = true; isPacked ? !input.IsAtEnd : isFirst; isFirst = false)
            {
                WriteNumber(field, input, json);
            }
        }
    }

    private static void WriteNumber(ProtoField field, CodedInputStream input, Utf8JsonWriter json)
    {
        switch (field.Type)
        {
            case ProtoType.Double:
                json.WriteFloating(input.ReadDouble());
                break;
            case ProtoType.Float:
                json.WriteFloating(input.ReadFloat());
                break;
            case ProtoType.Bool:
                json.WriteBooleanValue(input.ReadBool());
                break;
            case ProtoType.Enum:
                int number = input.ReadEnum();
                json.WriteStringValue(field.Enum?.Names.GetValueOrDefault(number) ?? number.ToString(CultureInfo.InvariantCulture));
                break;
            default:
                json.WriteRawValue(IntegerText(field, input));
                break;
        }
    }

    /// <summary>One occurrence of a field, without its tag and length.</summary>
    private sealed record Part(int Number, WireFormat.WireType Wire, ArraySegment<byte> Bytes);
}
