using System.Globalization;
using System.Text;
using System.Text.Json;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Services.Browsing.Matching;

/// <summary>A JSON path, and optionally a comparison. It holds if any value that the path selects passes the comparison.</summary>
internal sealed class JsonCondition
{
    private static readonly (string Sign, Order Accepted)[] Operators =
    [
        ("==", Order.Equal), ("!=", Order.Any & ~Order.Equal), ("<=", Order.Less | Order.Equal), (">=", Order.Greater | Order.Equal),
        ("<", Order.Less), (">", Order.Greater), ("=", Order.Equal),
    ];

    private readonly JsonPath _path;
    private readonly Order _accepted = Order.Any;
    private readonly JsonTokenType _type;
    private readonly byte[] _text = [];
    private readonly double _number;
    private readonly Int128? _integer;

    /// <exception cref="FormatException">The text is not a condition.</exception>
    public JsonCondition(string text)
    {
        _path = JsonPath.Parse(text, out string rest);
        if (rest.Length == 0)
        {
            return;
        }
        (string? sign, _accepted) = Array.Find(Operators, o => rest.StartsWith(o.Sign, StringComparison.Ordinal));
        try
        {
            string literal = sign is null ? "" : rest[sign.Length..].Trim();
            Utf8JsonReader reader = new(Encoding.UTF8.GetBytes(literal is ['\'', .. string quoted, '\''] ? $"\"{quoted}\"" : literal));
            reader.Read();
            _type = reader.TokenType;
            _text = _type == JsonTokenType.String ? Encoding.UTF8.GetBytes(reader.GetString()!) : [];
            (_number, _integer) = _type == JsonTokenType.Number ? (reader.GetDouble(), IntegerOf(ref reader)) : (0, null);
            if (reader.Read())
            {
                throw new JsonException();
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new FormatException($"'{rest}' is not a comparison. Use ==, !=, <, <=, > or >= with a number, \"text\", true, false or null.", e);
        }
    }

    [Flags]
    private enum Order
    {
        Less = 1,
        Equal = 2,
        Greater = 4,
        OtherType = 8,
        Any = Less | Equal | Greater | OtherType,
    }

    public bool Matches(ReadOnlySpan<byte> json)
    {
        try
        {
            Utf8JsonReader reader = new(json);
            return JsonValues.LooksLikeJson(json) && reader.Read() && Find(ref reader, JsonPath.Root);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    private static Int128? IntegerOf(ref Utf8JsonReader reader) =>
        Int128.TryParse(reader.ValueSpan, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out Int128 integer) ? integer : null;

    private static Order OrderOf(int comparison) => comparison < 0 ? Order.Less : comparison > 0 ? Order.Greater : Order.Equal;

    // The reader refuses more than 64 levels, which limits the recursion.
    private bool Find(ref Utf8JsonReader reader, uint states)
    {
        if (_path.Selects(states) && (Compare(ref reader) & _accepted) != 0)
        {
            return true;
        }
        if (states == 0)
        {
            reader.Skip();
        }
        else if (reader.TokenType == JsonTokenType.StartObject)
        {
            while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
            {
                uint member = _path.EnterMember(states, ref reader);
                if (reader.Read() && Find(ref reader, member))
                {
                    return true;
                }
            }
        }
        else if (reader.TokenType == JsonTokenType.StartArray)
        {
            for (int index = 0; reader.Read() && reader.TokenType != JsonTokenType.EndArray; index++)
            {
                if (Find(ref reader, _path.EnterItem(states, index)))
                {
                    return true;
                }
            }
        }
        return false;
    }

    private Order Compare(ref Utf8JsonReader reader) => reader.TokenType != _type ? Order.OtherType : _type switch
    {
        JsonTokenType.String when !reader.ValueIsEscaped => OrderOf(reader.ValueSpan.SequenceCompareTo(_text)),
        JsonTokenType.String when _accepted is Order.Equal or (Order.Any & ~Order.Equal) => reader.ValueTextEquals(_text) ? Order.Equal : Order.Less,
        JsonTokenType.String => OrderOf(Encoding.UTF8.GetBytes(reader.GetString()!).AsSpan().SequenceCompareTo(_text)),

        // Ids have more digits than a double keeps.
        JsonTokenType.Number when _integer is { } wanted && IntegerOf(ref reader) is { } found => OrderOf(found.CompareTo(wanted)),
        JsonTokenType.Number => reader.TryGetDouble(out double found) ? OrderOf(found.CompareTo(_number)) : Order.OtherType,
        _ => Order.Equal,
    };
}
