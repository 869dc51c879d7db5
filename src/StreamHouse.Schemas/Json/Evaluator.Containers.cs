using System.Runtime.InteropServices;
using System.Text.Json;

namespace StreamHouse.Schemas.Json;

// The keywords of objects and arrays.
internal sealed partial class Evaluator
{
    private bool ApplyToObject(SchemaNode schema, JsonElement value, bool[]? evaluated)
    {
        int index = 0, required = 0;
        bool hasDependencies = schema.DependentRequired.Count + schema.DependentSchemas.Count > 0;
        if (hasDependencies || schema.Properties.Count + schema.PatternProperties.Length + schema.Required.Length > 0
            || (schema.AdditionalProperties ?? schema.PropertyNames) is not null)
        {
            foreach (JsonProperty member in value.EnumerateObject())
            {
                required += IsAmong(schema.Required, NameOf(member)) ? 1 : 0;
                if (!ApplyToMember(schema, member, out bool isEvaluated))
                {
                    return _explains && FailIn(member.Name);
                }

                if (hasDependencies && !ApplyDependencies(schema, member.Name, value, evaluated))
                {
                    return false;
                }

                evaluated?[index] |= isEvaluated;
                index++;
            }
        }

        return (required == schema.Required.Length || (_explains && HasAll(schema.Required, value, "The required property is missing.")))
            && HasCount(schema.Limits.Properties, value.GetPropertyCount(), "properties");
    }

    private static bool IsAmong(string[] sorted, ReadOnlySpan<char> name)
    {
        for (int low = 0, high = sorted.Length - 1; low <= high;)
        {
            int middle = (low + high) / 2, order = name.SequenceCompareTo(sorted[middle]);
            if (order == 0)
            {
                return true;
            }

            (low, high) = order < 0 ? (low, middle - 1) : (middle + 1, high);
        }

        return false;
    }

    private bool ApplyToMember(SchemaNode schema, JsonProperty member, out bool isEvaluated)
    {
        isEvaluated = schema.Properties.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(NameOf(member), out SchemaNode? declared);
        if (isEvaluated && !Apply(declared!, member.Value, null))
        {
            return false;
        }

        foreach ((Pattern pattern, SchemaNode matching) in schema.PatternProperties)
        {
            if (pattern.IsMatch(NameOf(member), budget))
            {
                isEvaluated = true;
                if (!Apply(matching, member.Value, null))
                {
                    return false;
                }
            }
        }

        SchemaNode? additional = isEvaluated ? null : schema.AdditionalProperties;
        isEvaluated |= additional is not null;
        return (additional is null || ApplyToOther(additional, member))
            && (schema.PropertyNames is null || AcceptsName(schema.PropertyNames, member.Name) || Fail("The name does not fit propertyNames."));
    }

    public bool AcceptsName(SchemaNode schema, string name)
    {
        budget.Spend(8 + name.Length);
        return Accepts(schema, JsonElement.Parse($"\"{JsonEncodedText.Encode(name)}\""));
    }

    private bool ApplyToOther(SchemaNode schema, JsonProperty member) =>
        schema.Types == JsonTypes.None ? Fail("The schema does not allow this property.") : Apply(schema, member.Value, null);

    private bool ApplyDependencies(SchemaNode schema, string name, JsonElement value, bool[]? evaluated) =>
        (!schema.DependentRequired.TryGetValue(name, out string[]? names)
            || HasAll(names, value, "The property is missing, but another depends on it."))
        && (!schema.DependentSchemas.TryGetValue(name, out SchemaNode? dependent) || Apply(dependent, value, evaluated));

    private bool HasAll(string[] names, JsonElement value, string problem)
    {
        HashSet<string> present = [];
        foreach (JsonProperty member in value.EnumerateObject())
        {
            present.Add(NameOf(member).ToString());
        }

        foreach (string name in names)
        {
            budget.Spend(1 + (name.Length / BytesPerStep));
            if (!present.Contains(name))
            {
                return Fail(problem) || (_explains && FailIn(name));
            }
        }

        return true;
    }

    private bool ApplyToArray(SchemaNode schema, JsonElement value, bool[]? evaluated)
    {
        int index = 0, contained = 0;
        HashSet<string>? keys = schema.Limits.HasUniqueItems ? [] : null;
        foreach (JsonElement item in value.EnumerateArray())
        {
            SchemaNode? expected = schema.ItemAt(index);
            if (expected is null && keys is null && schema.Contains is null)
            {
                break;
            }

            if ((expected is not null && !Apply(expected, item, null))
                || !(keys?.Add(KeyOf(item)) != false || Fail("The item repeats an earlier one.")))
            {
                return _explains && FailAt(index);
            }

            bool isContained = schema.Contains is not null && Accepts(schema.Contains, item);
            contained += isContained ? 1 : 0;
            evaluated?[index] |= expected is not null || (isContained && schema.EvaluatesContained);
            index++;
        }

        return HasCount(schema.Limits.Items, value.GetArrayLength(), "items")
            && (schema.Contains is null || HasCount(schema.Limits.Contains, contained, "items that fit 'contains'"));
    }

    private bool ApplyToRest(SchemaNode rest, JsonElement value, bool[] evaluated)
    {
        int index = 0;
        budget.Spend(evaluated.Length);
        if (value.ValueKind == JsonValueKind.Object)
        {
            foreach (JsonProperty member in value.EnumerateObject())
            {
                if (!evaluated[index++] && !ApplyToOther(rest, member))
                {
                    return _explains && FailIn(member.Name);
                }
            }
        }
        else
        {
            foreach (JsonElement item in value.EnumerateArray())
            {
                if (!evaluated[index++] && !Apply(rest, item, null))
                {
                    return _explains && FailAt(index - 1);
                }
            }
        }

        Array.Fill(evaluated, true);
        return true;
    }

    private ReadOnlySpan<char> NameOf(JsonProperty member)
    {
        budget.Spend(1);
        ReadOnlySpan<byte> raw = JsonMarshal.GetRawUtf8PropertyName(member);
        return raw.Contains((byte)'\\') ? Paid(member.Name, raw.Length) : CharsOf(raw);
    }

    private bool FailIn(string name)
    {
        _field = $".{CompactJson.Shown(name)}{_field}";
        return false;
    }

    private bool FailAt(int index)
    {
        _field = $"[{index}]{_field}";
        return false;
    }
}
