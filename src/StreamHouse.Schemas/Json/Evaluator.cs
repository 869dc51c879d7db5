using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Json;

/// <summary>Applies a schema to a value. It pays for all its work from a budget. Not thread-safe.</summary>
/// <remarks>
/// A parameter <c>evaluated</c> marks the properties or items that a keyword has seen. It is null unless an <c>unevaluated</c> keyword asks.
/// </remarks>
internal sealed partial class Evaluator(WorkBudget budget)
{
    private const int BytesPerStep = 16;

    private char[] _chars = [];
    private bool _explains;
    private string _field = "";
    private string _problem = "";

    public PayloadFault? FindFault(SchemaNode schema, JsonElement value)
    {
        (_explains, _field) = (true, "");
        return Apply(schema, value, null) ? null : new("$" + _field, _problem);
    }

    /// <summary>Whether the value fits. It builds no message.</summary>
    public bool Accepts(SchemaNode schema, JsonElement value, bool[]? evaluated = null)
    {
        (bool explains, _explains) = (_explains, false);
        bool[]? own = evaluated is null ? null : NewMarks(evaluated.Length);
        bool fits = Apply(schema, value, own) && Merge(own, evaluated);
        _explains = explains;
        return fits;
    }

    private static bool Merge(bool[]? from, bool[]? into)
    {
        for (int i = 0; into is not null && i < into.Length; i++)
        {
            into[i] |= from![i];
        }

        return true;
    }

    private static int SizeOf(JsonElement value) => JsonMarshal.GetRawUtf8Value(value).Length;

    private bool[] NewMarks(int count)
    {
        budget.Spend(count / 4);
        return new bool[count];
    }

    private bool Apply(SchemaNode schema, JsonElement value, bool[]? evaluated)
    {
        budget.Enter();
        JsonValueKind kind = value.ValueKind;
        budget.Spend(kind == JsonValueKind.Number ? SizeOf(value) / 4 : 0);
        SchemaNode? rest =
            kind switch { JsonValueKind.Object => schema.UnevaluatedProperties, JsonValueKind.Array => schema.UnevaluatedItems, _ => null };
        bool[]? own = rest is null ? evaluated : NewMarks(kind == JsonValueKind.Object ? value.GetPropertyCount() : value.GetArrayLength());
        bool fits = HasType(schema, value)
            && (schema.Values is null || schema.Values.ContainsKey(KeyOf(value)) || Fail("The value is not one that enum or const allows."))
            && kind switch
            {
                JsonValueKind.Object => ApplyToObject(schema, value, own),
                JsonValueKind.Array => ApplyToArray(schema, value, own),
                JsonValueKind.String => ApplyToString(schema, value),
                JsonValueKind.Number => ReferenceEquals(schema.Limits, ValueLimits.None) || ApplyToNumber(schema.Limits, JsonNumber.Of(value)),
                _ => true,
            }
            && ApplyInPlace(schema, value, own)
            && (rest is null || (ApplyToRest(rest, value, own!) && Merge(own, evaluated)));
        budget.Leave();
        return fits;
    }

    private bool HasType(SchemaNode schema, JsonElement value) => schema.Types == JsonTypes.All
        || (schema.Types & SchemaNode.TypeOf(value)) != 0
        || (_explains && Fail(schema.Types == JsonTypes.None
            ? "The schema allows no value here."
            : $"The type must be {SchemaNode.NameOf(schema.Types)}, but is {SchemaNode.NameOf(SchemaNode.TypeOf(value))}."));

    private bool ApplyToNumber(ValueLimits limits, JsonNumber number)
    {
        budget.Spend(limits.MultipleOf is null ? 1 : 8);
        return (limits.Minimum?.Admits(new(number, false), 1) != false || Fail("The number is too small for the schema's minimum."))
            && (limits.Maximum?.Admits(new(number, false), -1) != false || Fail("The number is too large for the schema's maximum."))
            && (limits.MultipleOf is not { } divisor || number.IsMultipleOf(divisor) || Fail("The number does not fit the schema's multipleOf."));
    }

    private bool ApplyToString(SchemaNode schema, JsonElement value)
    {
        if (schema.Pattern is null && schema.Limits.Length == CountRange.Any)
        {
            return true;
        }

        ReadOnlySpan<byte> raw = JsonMarshal.GetRawUtf8Value(value)[1..^1];
        ReadOnlySpan<char> text = raw.Contains((byte)'\\') ? Paid(value.GetString()!, raw.Length) : CharsOf(raw);
        int length = text.Length;
        for (int i = text.IndexOfAnyInRange('\uDC00', '\uDFFF'); i >= 0 && i < text.Length; i++)
        {
            length -= char.IsLowSurrogate(text[i]) ? 1 : 0;
        }

        return HasCount(schema.Limits.Length, length, "characters")
            && (schema.Pattern?.IsMatch(text, budget) != false || Fail("The string does not match the schema's pattern."));
    }

    private bool ApplyInPlace(SchemaNode schema, JsonElement value, bool[]? evaluated)
    {
        foreach (SchemaNode part in schema.AllOf)
        {
            if (!Apply(part, value, evaluated))
            {
                return false;
            }
        }

        return (schema.AnyOf.Length == 0 || Choose(schema.AnyOf, value, evaluated, evaluated is null ? 1 : int.MaxValue) > 0)
            && (schema.OneOf.Length == 0 || Choose(schema.OneOf, value, evaluated, 2) switch
            {
                0 => false,
                1 => true,
                _ => Fail("The value fits more than one alternative of oneOf."),
            })
            && (schema.Not is null || !Accepts(schema.Not, value) || Fail("The value fits the schema of 'not'."))
            && (schema.If is null || (Accepts(schema.If, value, evaluated) ? schema.Then : schema.Else) is not { } next
                || Apply(next, value, evaluated));
    }

    /// <summary>Counts the alternatives that fit. If none does, and only one has the value's type, that one explains the fault.</summary>
    private int Choose(SchemaNode[] alternatives, JsonElement value, bool[]? evaluated, int enough)
    {
        int count = 0;
        for (int i = 0; i < alternatives.Length && count < enough; i++)
        {
            count += Accepts(alternatives[i], value, evaluated) ? 1 : 0;
        }

        if (count == 0 && _explains)
        {
            _ = OnlyOfType(alternatives, SchemaNode.TypeOf(value)) is { } only
                ? Apply(only, value, null)
                : Fail("The value fits none of the alternatives.");
        }

        return count;
    }

    private static SchemaNode? OnlyOfType(SchemaNode[] alternatives, JsonTypes type) =>
        Array.FindAll(alternatives, other => (other.Types & (other.AllOf is [var target, ..] ? target.Types : type) & type) != 0) is [var only]
            ? only
            : null;

    private bool HasCount(CountRange range, int count, string things) => range.Contains(count)
        || (_explains && Fail(count < range.Min ? $"It must have at least {range.Min} {things}." : $"It must have at most {range.Max} {things}."));

    private string KeyOf(JsonElement value)
    {
        budget.Spend(2 + (SizeOf(value) / (value.ValueKind == JsonValueKind.String ? 4 : 1)));
        return CompactJson.KeyOf(value);
    }

    /// <summary>The result is valid until the next call.</summary>
    private ReadOnlySpan<char> CharsOf(ReadOnlySpan<byte> utf8)
    {
        budget.Spend(utf8.Length / BytesPerStep);
        _chars = _chars.Length < utf8.Length ? new char[Math.Max(32, 2 * utf8.Length)] : _chars;
        return _chars.AsSpan(0, Encoding.UTF8.GetChars(utf8, _chars));
    }

    private string Paid(string text, int bytes)
    {
        budget.Spend(bytes / 4);
        return text;
    }

    private bool Fail(string problem)
    {
        _problem = problem;
        return false;
    }
}
