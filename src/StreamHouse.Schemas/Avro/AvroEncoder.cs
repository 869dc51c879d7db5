using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Avro;

/// <summary>
/// Turns JSON into Avro's binary encoding. A document is first read as the plain JSON of <see cref="AvroDecoder"/>, and then as Avro's own JSON.
/// So a document that fits both has its bytes in Base64.
/// </summary>
internal sealed class AvroEncoder(long stepsLeft)
{
    private const int BytesPerStep = 16;
    private const int DoubtsMax = 10;

    private readonly AvroOutput _output = new();
    private readonly List<string> _fields = [];
    private readonly List<PayloadFault> _doubts = [];
    private AvroTrail _trail;
    private long _stepsLeft = stepsLeft;
    private bool _sawWrapper;

    private enum Dialect
    {
        /// <summary>A union is its value. Bytes are in Base64.</summary>
        Plain,

        /// <summary>An object names the branch of a union. Each character is a byte.</summary>
        Wrapped,

        /// <summary>A union is its value. Each character is a byte.</summary>
        Default,
    }

    private bool IsExhausted => _stepsLeft < 0 || _output.Length > SchemaLimits.EncodedBytesMax;

    /// <exception cref="InvalidDataException">The JSON does not fit.</exception>
    public static byte[] Encode(AvroType type, ReadOnlySpan<byte> text, out IReadOnlyList<PayloadFault> doubts)
    {
        JsonElement json = AvroJson.Parse(text, JsonValues.DepthMax);
        long steps = 1_000_000 + (8L * text.Length);
        AvroEncoder plain = new(steps);
        if (plain.Write(type, json, Dialect.Plain, 0))
        {
            doubts = plain._doubts;
            return plain._output.ToArray();
        }
        AvroEncoder wrapped = new(steps);
        if (!plain.IsExhausted && wrapped.Write(type, json, Dialect.Wrapped, 0))
        {
            doubts = wrapped._doubts;
            return wrapped._output.ToArray();
        }
        PayloadFault fault = (wrapped._sawWrapper ? wrapped : plain)._trail.ToFault();
        throw new InvalidDataException($"{fault.Field}: {fault.Problem}");
    }

    /// <summary>Whether a field's default fits its type. The work is deducted from <paramref name="stepsLeft"/>.</summary>
    public static bool HasValidDefault(AvroField field, ref long stepsLeft)
    {
        AvroEncoder encoder = new(stepsLeft);
        bool isValid = encoder.WriteDefault(field, 0);
        stepsLeft = encoder._stepsLeft;
        return isValid;
    }

    // Defaults can contain each other, and branches are found by trial. So the size of the JSON bounds neither the depth nor the work.
    private bool Write(AvroType type, JsonElement json, Dialect dialect, int depth)
    {
        _stepsLeft--;
        bool fits = !IsExhausted && type.Kind switch
        {
            AvroKind.Union => dialect == Dialect.Wrapped ? WriteWrapped(type, json, depth) : WriteBare(type, json, dialect, depth),
            AvroKind.Record or AvroKind.Array or AvroKind.Map when depth >= AvroCheck.DepthMax => _trail.Fail(AvroCheck.TooDeep),
            AvroKind.Record or AvroKind.Map when json.ValueKind != JsonValueKind.Object => _trail.Fail("The value must be an object."),
            AvroKind.Array when json.ValueKind != JsonValueKind.Array => _trail.Fail("The value must be an array."),
            AvroKind.Record => WriteRecord(type, MembersOf(json), dialect, depth + 1),
            AvroKind.Map => WriteMap(type, MembersOf(json), dialect, depth + 1),
            AvroKind.Array => WriteArray(type, json, dialect, depth + 1),
            _ => WriteScalar(type, json, dialect),
        };
        return IsExhausted ? _trail.Fail("The value is too large, or needs too much work.") : fits;
    }

    private bool WriteScalar(AvroType type, JsonElement json, Dialect dialect)
    {
        _stepsLeft -= json.ValueKind is JsonValueKind.String or JsonValueKind.Number ? JsonMarshal.GetRawUtf8Value(json).Length / BytesPerStep : 0;
        if (dialect != Dialect.Default && _doubts.Count < DoubtsMax && AvroTimes.Doubt(type, json) is { } reason)
        {
            PayloadFault doubt = new(string.Join('.', _fields.Prepend("$")), reason);
            if (!_doubts.Contains(doubt))
            {
                _doubts.Add(doubt);
            }
        }
        return AvroScalars.Write(type, json, dialect == Dialect.Plain, dialect == Dialect.Default, _output) is not { } problem
            || _trail.Fail(problem);
    }

    private OrderedDictionary<string, JsonElement> MembersOf(JsonElement json)
    {
        foreach (JsonProperty member in json.EnumerateObject())
        {
            _stepsLeft -= 1 + (JsonMarshal.GetRawUtf8PropertyName(member).Length / BytesPerStep);
        }
        return json.Members();
    }

    private bool WriteRecord(AvroType record, OrderedDictionary<string, JsonElement> members, Dialect dialect, int depth)
    {
        foreach (string name in members.Keys)
        {
            if (!record.Positions!.ContainsKey(name))
            {
                return _trail.Fail("The record has no such field.")
                    || _trail.InField(name.Length <= AvroName.CharsMax && AvroName.IsIdentifier(name) ? name : AvroName.Quote(name));
            }
        }
        foreach (AvroField field in record.Fields)
        {
            _fields.Add(field.Name);
            bool fits = members.TryGetValue(field.Name, out JsonElement value)
                ? Write(field.Type, value, dialect, depth) : WriteDefault(field, depth);
            _fields.RemoveAt(_fields.Count - 1);
            if (!fits)
            {
                return _trail.InField(field.Name);
            }
        }
        return true;
    }

    private bool WriteDefault(AvroField field, int depth) => field.Default is not { } value
        ? _trail.Fail("The field is missing, and has no default.")
        : Write(field.Type, value, Dialect.Default, depth) || (!IsExhausted && _trail.Fail("The field is missing, and its default is invalid."));

    private bool WriteArray(AvroType array, JsonElement json, Dialect dialect, int depth)
    {
        _output.WriteLong(json.GetArrayLength());
        int index = 0;
        foreach (JsonElement item in json.EnumerateArray())
        {
            if (!Write(array.Items!, item, dialect, depth))
            {
                return _trail.InItem(index);
            }
            index++;
        }
        _output.Write(index > 0 ? [0] : []);
        return true;
    }

    private bool WriteMap(AvroType map, OrderedDictionary<string, JsonElement> entries, Dialect dialect, int depth)
    {
        _output.WriteLong(entries.Count);
        foreach ((string key, JsonElement value) in entries)
        {
            _output.WriteBytes(Encoding.UTF8.GetBytes(key));
            if (!Write(map.Items!, value, dialect, depth))
            {
                return _trail.InEntry();
            }
        }
        _output.Write(entries.Count > 0 ? [0] : []);
        return true;
    }

    private bool WriteWrapped(AvroType union, JsonElement json, int depth)
    {
        bool isWrapper = json.ValueKind == JsonValueKind.Object && json.GetPropertyCount() == 1;
        JsonProperty wrapper = isWrapper ? json.EnumerateObject().First() : default;
        int position = isWrapper || json.ValueKind == JsonValueKind.Null
            ? union.BranchIndex.PositionOf(AvroName.Of(isWrapper ? wrapper.Name : "null", ""))
            : -1;
        if (position < 0)
        {
            return _trail.Fail("The value must name a branch of the union, as other unions in this JSON do.");
        }
        _sawWrapper |= isWrapper;
        _output.WriteLong(position);
        return Write(union.Branches[position], isWrapper ? wrapper.Value : json, Dialect.Wrapped, depth);
    }

    // The first branch that fits wins. The second round tries the branches that would round a number or take a text for bytes.
    private bool WriteBare(AvroType union, JsonElement json, Dialect dialect, int depth)
    {
        if (dialect == Dialect.Plain && json.ValueKind == JsonValueKind.Object && json.GetPropertyCount() == 1
            && json.EnumerateObject().First() is { Name: ['$', .. var name] } marked
            && union.BranchIndex.PositionOf(AvroName.Of(name, "")) is >= 0 and var position
            && union.BranchIndex.MarkOf(union.Branches[position]) is not null)
        {
            _output.WriteLong(position);
            return Write(union.Branches[position], marked.Value, dialect, depth);
        }
        int start = _output.Length, doubts = _doubts.Count, tried = 0;
        for (int round = 0; round < 2; round++)
        {
            for (int i = 0; i < union.Branches.Length && --_stepsLeft >= 0; i++)
            {
                AvroType branch = union.Branches[i];
                if ((branch.Kind == AvroKind.Null) != (json.ValueKind == JsonValueKind.Null) || RoundOf(branch, json, dialect) != round)
                {
                    continue;
                }
                tried++;
                _output.WriteLong(i);
                bool fits = Write(branch, json, dialect, depth);
                if (fits || IsExhausted)
                {
                    return fits;
                }
                _output.Truncate(start);
                _doubts.RemoveRange(doubts, _doubts.Count - doubts);
            }
        }

        // The fault of the only possible branch says more.
        return tried != 1 && _trail.Fail("The value fits no branch of the union.");
    }

    private static int RoundOf(AvroType branch, JsonElement json, Dialect dialect) => dialect == Dialect.Plain && branch.Kind switch
    {
        AvroKind.Float or AvroKind.Double => !AvroScalars.KeepsDigits(branch, json),
        AvroKind.Bytes or AvroKind.Fixed => json.ValueKind == JsonValueKind.String && branch.Logical?.Form != AvroForm.Uuid,
        _ => false,
    } ? 1 : 0;
}
