extern alias ProtoParser;

using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using StreamHouse.Schemas.Model;
using Field = ProtoParser::Google.Protobuf.Reflection.FieldDescriptorProto;
using FieldType = ProtoParser::Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>Turns Protobuf into JSON, with the field names of the .proto file. Fields that a value does not contain are left out.</summary>
internal sealed class ProtobufDecoder(ProtoFile file, ProtoMessage? named) : IValueDecoder
{
    private const int FieldsMax = 100_000;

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
        int fieldsLeft = FieldsMax;
        WriteMessage(named ?? message, value, json, ref fieldsLeft);
    }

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
            parts.Add(new Part(WireFormat.GetTagFieldNumber(tag), wire, bytes[lengthBytes..]));
        }
        return parts;
    }

    private static WireFormat.WireType WireOf(Field field) => field.type switch
    {
        FieldType.TypeString or FieldType.TypeBytes or FieldType.TypeMessage => WireFormat.WireType.LengthDelimited,
        FieldType.TypeDouble or FieldType.TypeFixed64 or FieldType.TypeSfixed64 => WireFormat.WireType.Fixed64,
        FieldType.TypeFloat or FieldType.TypeFixed32 or FieldType.TypeSfixed32 => WireFormat.WireType.Fixed32,
        _ => WireFormat.WireType.Varint,
    };

    private static Int128 ReadInteger(Field field, CodedInputStream input) => field.type switch
    {
        FieldType.TypeUint32 or FieldType.TypeUint64 => input.ReadUInt64(),
        FieldType.TypeSint32 or FieldType.TypeSint64 => input.ReadSInt64(),
        FieldType.TypeFixed32 => input.ReadFixed32(),
        FieldType.TypeFixed64 => input.ReadFixed64(),
        FieldType.TypeSfixed32 => input.ReadSFixed32(),
        FieldType.TypeSfixed64 => input.ReadSFixed64(),
        _ => (Int128)input.ReadInt64(),
    };

    private static string IntegerText(Field field, CodedInputStream input) =>
        string.Create(CultureInfo.InvariantCulture, $"{ReadInteger(field, input)}");

    private static string KeyOf(Field field, Part? key)
    {
        if (key is null || field.type == FieldType.TypeString)
        {
            return key is not null ? JsonValues.TextOf(key.Bytes) : field.type == FieldType.TypeString ? "" : "0";
        }
        using CodedInputStream input = Open(key.Bytes);
        return IntegerText(field, input);
    }

    private void WriteMessage(ProtoMessage message, ArraySegment<byte> bytes, Utf8JsonWriter json, ref int fieldsLeft)
    {
        json.WriteStartObject();
        foreach (IGrouping<int, Part> parts in Split(bytes, ref fieldsLeft).GroupBy(part => part.Number))
        {
            if (!message.Fields.TryGetValue(parts.Key, out Field? field) || field.type == FieldType.TypeGroup)
            {
                // No mask can name this field, so its content is not shown.
                json.WriteString($"#{parts.Key}", "(not in the schema)");
                continue;
            }
            json.WritePropertyName(field.Name);
            if (file.FindMessage(field.TypeName) is { IsMapEntry: true } entry)
            {
                WriteMap(entry, parts, json, ref fieldsLeft);
            }
            else if (field.label == Field.Label.LabelRepeated)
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
                WriteField(field, parts.Last(), json, ref fieldsLeft);
            }
        }
        json.WriteEndObject();
    }

    private void WriteMap(ProtoMessage entry, IEnumerable<Part> entries, Utf8JsonWriter json, ref int fieldsLeft)
    {
        json.WriteStartObject();
        foreach (Part pair in entries)
        {
            List<Part> parts = Split(pair.Bytes, ref fieldsLeft);
            json.WritePropertyName(KeyOf(entry.Fields[1], parts.FindLast(part => part.Number == 1)));

            // An absent value is the default of its type, which is empty or all zero.
            WireFormat.WireType wire = WireOf(entry.Fields[2]);
            Part value = parts.FindLast(part => part.Number == 2) ?? new(2, wire, new byte[wire == WireFormat.WireType.LengthDelimited ? 0 : 8]);
            WriteField(entry.Fields[2], value, json, ref fieldsLeft);
        }
        json.WriteEndObject();
    }

    private void WriteField(Field field, Part part, Utf8JsonWriter json, ref int fieldsLeft)
    {
        bool isPacked = part.Wire != WireOf(field);
        if (isPacked && (part.Wire != WireFormat.WireType.LengthDelimited || field.label != Field.Label.LabelRepeated))
        {
            throw new InvalidDataException($"The field '{field.Name}' has another type.");
        }
        if (file.FindMessage(field.TypeName) is { } message)
        {
            WriteMessage(message, part.Bytes, json, ref fieldsLeft);
        }
        else if (field.type == FieldType.TypeString)
        {
            json.WriteStringValue(JsonValues.TextOf(part.Bytes));
        }
        else if (field.type == FieldType.TypeBytes)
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

    private void WriteNumber(Field field, CodedInputStream input, Utf8JsonWriter json)
    {
        switch (field.type)
        {
            case FieldType.TypeDouble:
                json.WriteFloating(input.ReadDouble());
                break;
            case FieldType.TypeFloat:
                json.WriteFloating(input.ReadFloat());
                break;
            case FieldType.TypeBool:
                json.WriteBooleanValue(input.ReadBool());
                break;
            case FieldType.TypeEnum:
                int number = input.ReadEnum();
                json.WriteStringValue(file.FindEnum(field.TypeName)?.GetValueOrDefault(number) ?? number.ToString(CultureInfo.InvariantCulture));
                break;
            default:
                json.WriteRawValue(IntegerText(field, input));
                break;
        }
    }

    /// <summary>One occurrence of a field, without its tag and length.</summary>
    private sealed record Part(int Number, WireFormat.WireType Wire, ArraySegment<byte> Bytes);
}
