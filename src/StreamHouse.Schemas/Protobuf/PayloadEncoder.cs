using System.Globalization;
using System.Text;
using System.Text.Json;
using StreamHouse.PlainText;
using StreamHouse.Schemas.Model;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>Turns JSON into a payload. It accepts what <see cref="ProtobufDecoder"/> writes, and the JSON mapping of proto3.</summary>
internal sealed class PayloadEncoder
{
    // The steps to the present value: a field's name or a map's key, or else an index.
    private readonly List<(string? Name, int Index)> _path = [];

    /// <exception cref="InvalidDataException">The JSON does not fit. The message names the field.</exception>
    public static byte[] Encode(ProtoMessage message, ReadOnlyMemory<byte> json)
    {
        PayloadEncoder encoder = new();
        try
        {
            using var document = JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = JsonValues.DepthMax });
            return encoder.EncodeMessage(message, document.RootElement);
        }
        catch (JsonException e)
        {
            throw encoder.Error($"It is not JSON. {JsonText.Describe(e)}");
        }
        catch (InvalidOperationException)
        {
            throw encoder.Error("A string is not valid Unicode.");
        }
    }

    private static Int128? IntegerOf(string text) =>
        text.Length <= 100 && Int128.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out Int128 number) ? number : null;

    private static ulong? BitsOf(ProtoField field, string text) => field.Type switch
    {
        ProtoType.Float or ProtoType.Double => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number)
            && (double.IsFinite(field.Type == ProtoType.Float ? (float)number : number) || text is "NaN" or "Infinity" or "-Infinity")
            ? field.BitsOfFloating(field.Type == ProtoType.Float ? float.Parse(text, CultureInfo.InvariantCulture) : number) : null,
        ProtoType.Enum when field.Enum!.Numbers.TryGetValue(text, out int number) => field.BitsOf(number),
        _ => IntegerOf(text) is { } integer ? field.BitsOf(integer) : null,
    };

    private InvalidDataException Error(string problem) =>
        new($"${string.Concat(_path.Select(step => step.Name is null ? $"[{step.Index}]" : "." + ProtoNames.Show(step.Name)))}: {problem}");

    private InvalidDataException Mismatch(ProtoField field) => Error($"The value does not fit the type {field.TypeName}.");

    private byte[] EncodeMessage(ProtoMessage message, JsonElement json)
    {
        if (WellKnownJson.IsWrapper(message) && json.ValueKind != JsonValueKind.Object)
        {
            WireWriter wrapped = new();
            WriteValue(message.Fields[0], json, wrapped);
            return wrapped.ToArray();
        }
        if (WellKnownJson.HasOwnForm(message, json))
        {
            return WellKnownJson.Encode(message, json) ?? throw Error($"The value does not fit the type {message.FullName}.");
        }
        if (json.ValueKind != JsonValueKind.Object)
        {
            throw Error($"The message {message.FullName} needs an object.");
        }
        SortedDictionary<int, (ProtoField Field, JsonElement Value)> values = ReadFields(message, json);
        WireWriter output = new();
        foreach ((ProtoField field, JsonElement value) in values.Values)
        {
            _path.Add((field.Name, 0));
            WriteField(field, value, output);
            _path.RemoveAt(_path.Count - 1);
        }
        if (message.Required.FirstOrDefault(field => !values.ContainsKey(field.Number)) is { } missing)
        {
            _path.Add((missing.Name, 0));
            throw Error("The required field is missing.");
        }
        return output.ToArray();
    }

    private SortedDictionary<int, (ProtoField, JsonElement)> ReadFields(ProtoMessage message, JsonElement json)
    {
        SortedDictionary<int, (ProtoField, JsonElement)> values = [];
        HashSet<string>? oneofs = null;
        foreach (JsonProperty property in json.EnumerateObject())
        {
            _path.Add((property.Name, 0));
            ProtoField field = message.Find(property.Name) ?? throw Error($"The message {message.FullName} has no such field.");
            if (property.Value.ValueKind != JsonValueKind.Null || WellKnownJson.TakesNull(field))
            {
                if (!values.TryAdd(field.Number, (field, property.Value)))
                {
                    throw Error("The field is given twice.");
                }
                if (field.Oneof is not null && !(oneofs ??= []).Add(field.Oneof))
                {
                    throw Error($"Another field of the oneof '{field.Oneof}' is given too.");
                }
            }
            _path.RemoveAt(_path.Count - 1);
        }
        return values;
    }

    private void WriteField(ProtoField field, JsonElement json, WireWriter output)
    {
        if (field.IsMap)
        {
            WriteMap(field, json, output);
        }
        else if (field.IsRepeated)
        {
            WriteList(field, json, output);
        }
        else
        {
            WriteValue(field, json, output);
        }
    }

    private void WriteList(ProtoField field, JsonElement json, WireWriter output)
    {
        WireWriter? packed = field.IsPacked ? new() : null;
        int index = 0;
        foreach (JsonElement item in json.ValueKind == JsonValueKind.Array ? json.EnumerateArray() : throw Error("A repeated field needs an array."))
        {
            _path.Add((null, index++));
            if (packed is null)
            {
                WriteValue(field, item, output);
            }
            else
            {
                packed.WriteBits(field.Wire, ReadBits(field, item));
            }
            _path.RemoveAt(_path.Count - 1);
        }
        if (packed is not null && index > 0)
        {
            output.WriteBytes(field, packed.ToArray());
        }
    }

    private void WriteMap(ProtoField field, JsonElement json, WireWriter output)
    {
        (ProtoField key, ProtoField value) = (field.Message!.Fields[0], field.Message.Fields[1]);
        foreach (JsonProperty pair in json.ValueKind == JsonValueKind.Object ? json.EnumerateObject() : throw Error("A map needs an object."))
        {
            _path.Add((pair.Name, 0));
            WireWriter entry = new();
            if (key.IsNumeric)
            {
                ulong? bits = key.Type != ProtoType.Bool ? BitsOf(key, pair.Name)
                    : pair.Name is "true" or "1" ? 1UL : pair.Name is "false" or "0" ? 0UL : null;
                entry.WriteNumber(key, bits ?? throw Error($"The key does not fit the type {key.TypeName}."));
            }
            else
            {
                entry.WriteBytes(key, Encoding.UTF8.GetBytes(pair.Name));
            }
            WriteValue(value, pair.Value, entry);
            output.WriteBytes(field, entry.ToArray());
            _path.RemoveAt(_path.Count - 1);
        }
    }

    private void WriteValue(ProtoField field, JsonElement json, WireWriter output)
    {
        if (field.IsNumeric)
        {
            output.WriteNumber(field, ReadBits(field, json));
            return;
        }
        output.WriteBytes(field, field.Message is not null ? EncodeMessage(field.Message, json)
            : json.ValueKind != JsonValueKind.String ? throw Mismatch(field)
            : field.Type == ProtoType.String ? Encoding.UTF8.GetBytes(json.GetString()!) : ReadBase64(json.GetString()!));
    }

    private ulong ReadBits(ProtoField field, JsonElement json) => (json.ValueKind, field.Type == ProtoType.Bool) switch
    {
        (JsonValueKind.True, true) => 1UL,
        (JsonValueKind.False, true) => 0UL,
        (JsonValueKind.Number, false) => BitsOf(field, json.GetRawText()),
        (JsonValueKind.String, false) => BitsOf(field, json.GetString()!),
        (JsonValueKind.Null, _) when field.TypeName == WellKnownJson.NullName => 0UL,
        _ => (ulong?)null,
    } ?? throw Mismatch(field);

    // Both alphabets are valid, with or without padding.
    private byte[] ReadBase64(string text)
    {
        string padded = text.Replace('-', '+').Replace('_', '/').PadRight((text.Length + 3) / 4 * 4, '=');
        byte[] bytes = new byte[padded.Length / 4 * 3];
        return Convert.TryFromBase64String(padded, bytes, out int length) ? bytes[..length] : throw Error("The bytes are not in Base64.");
    }
}
