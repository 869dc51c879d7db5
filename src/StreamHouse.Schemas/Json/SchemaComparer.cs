using System.Text.Json;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Json;

/// <summary>Proves that a reader accepts every value that a writer accepts. A step that it cannot prove is a fault.</summary>
internal sealed partial class SchemaComparer
{
    private const int StepsMax = 2_000_000;

    private static readonly SchemaNode Strings = Only(JsonTypes.String);
    private static readonly SchemaNode Objects = Only(JsonTypes.Object);

    private static readonly SchemaNode[] SingleTypes =
        [Only(JsonTypes.Null), Only(JsonTypes.Boolean), Only(JsonTypes.Number), Strings, Only(JsonTypes.Array), Objects];

    private readonly WorkBudget _budget = new(StepsMax);
    private readonly Conjunctions _conjunctions;
    private readonly SchemaEquality _equality;
    private readonly Evaluator _evaluator;
    private readonly Dictionary<(Conjunction, SchemaNode), Fault[]> _results = [];

    /// <summary>The pairs that count as compatible, in order. A pair counts while it is compared, so that recursive schemas end.</summary>
    private readonly Stack<(Conjunction, SchemaNode)> _assumed = [];

    private SchemaComparer() => (_conjunctions, _equality, _evaluator) = (new(_budget), new(_budget), new(_budget));

    public static IReadOnlyList<SchemaFault> FindFaults(SchemaNode writer, SchemaNode reader)
    {
        try
        {
            SchemaComparer comparer = new();
            return [.. comparer.Compare(comparer._conjunctions.Of(writer), reader).Select(fault => fault.ToSchemaFault()).Distinct()];
        }
        catch (BudgetSpentException)
        {
            return [new("SCHEMA_TOO_COMPLEX", "#", "The schemas are too large or too intricate to compare. Simplify them, or use the level NONE.")];
        }
    }

    private static SchemaNode Only(JsonTypes type) => new(null, "#") { Types = type };

    private bool Includes(Conjunction writer, SchemaNode reader) => Compare(writer, reader).Length == 0;

    private bool Includes(SchemaNode writer, SchemaNode reader) => Includes(_conjunctions.Of(writer), reader);

    private Conjunction Both(Conjunction writer, SchemaNode? other) => _conjunctions.Of(writer.Parts.Append(other));

    private Fault[] Compare(Conjunction writer, SchemaNode reader)
    {
        _budget.Spend(1);
        if (_results.TryGetValue((writer, reader), out Fault[]? faults))
        {
            return faults;
        }

        // A level takes several frames of the stack.
        _budget.Enter();
        _budget.Enter();
        _budget.Spend(16 + (4 * writer.Parts.Count));
        int mark = _assumed.Count;
        _assumed.Push((writer, reader));
        _results[(writer, reader)] = [];
        faults = writer.Parts.Exists(part => _equality.AreEqual(part, reader)) ? []
            : writer.Values is not null ? First(CompareValues(writer, reader))
            : First(CompareKeywords(writer, reader));
        if (faults.Length > 0 && writer is { Values: null, OpenChoice: { } alternatives })
        {
            faults = First(alternatives.SelectMany(alternative => Compare(Both(writer, alternative), reader)));
        }

        // The proofs since the mark may rest on the assumption that has just failed.
        while (faults.Length > 0 && _assumed.Count > mark)
        {
            _results.Remove(_assumed.Pop());
        }

        _budget.Leave();
        _budget.Leave();
        return _results[(writer, reader)] = faults;
    }

    private Fault[] First(IEnumerable<Fault> faults)
    {
        HashSet<Fault> first = [];
        foreach (Fault fault in faults)
        {
            _budget.Spend(2);
            if (first.Add(fault) && first.Count == SchemaLimits.FaultsMax)
            {
                break;
            }
        }

        return [.. first];
    }

    private IEnumerable<JsonElement> ValuesOf(Conjunction writer) =>
        writer.Values!.Where(value => writer.Parts.TrueForAll(part => _evaluator.Accepts(part, value)));

    private IEnumerable<Fault> CompareValues(Conjunction writer, SchemaNode reader)
    {
        foreach (JsonElement value in ValuesOf(writer).Where(value => !_evaluator.Accepts(reader, value)))
        {
            Conjunction expected = _conjunctions.Of(reader);
            string text = value.ValueKind == JsonValueKind.String ? $"'{value.GetString()}'" : value.GetRawText();
            _budget.SpendOn(text);
            yield return !expected.Types.HasFlag(SchemaNode.TypeOf(value)) ? TypeFault(writer.Types, expected.Types, SchemaNode.TypeOf(value), reader)
                : new(expected.Values is null ? "VALUE_REFUSED" : "ENUM_ARRAY_NARROWED", reader, "",
                    $"The reader refuses the writer's value {CompactJson.Shown(text)}");
        }
    }

    private static Fault TypeFault(JsonTypes written, JsonTypes read, JsonTypes refused, SchemaNode reader) => new(
        (written & read) == 0 ? "TYPE_CHANGED" : "TYPE_NARROWED", reader, "type",
        $"The writer allows {SchemaNode.NameOf(refused)}, but the reader allows {SchemaNode.NameOf(read)}");

    private IEnumerable<Fault> CompareKeywords(Conjunction writer, SchemaNode reader)
    {
        _budget.SpendOn(reader.Pattern?.Text);
        JsonTypes refused = writer.Types & ~reader.Types, shared = writer.Types & reader.Types;
        if (refused == JsonTypes.Fraction && writer.Parts.Exists(part => part.Limits.MultipleOf?.IsInteger == true))
        {
            refused = JsonTypes.None;
        }

        IEnumerable<Fault>[] groups =
        [
            refused != 0 ? [TypeFault(writer.Types, reader.Types, refused, reader)] : [],
            reader.Values is not null
                ? [new("ENUM_ARRAY_NARROWED", reader, "enum", "The reader allows only listed values, but the writer allows others")]
                : [],
            (shared & JsonTypes.Number) != 0 ? LimitRules.CompareNumbers(writer, reader) : [],
            shared.HasFlag(JsonTypes.String) ? LimitRules.CompareStrings(writer, reader) : [],
            shared.HasFlag(JsonTypes.Array) ? CompareArrays(writer, reader) : [],
            shared.HasFlag(JsonTypes.Object) ? CompareObjects(Both(writer, writer.Types == JsonTypes.Object ? null : Objects), reader) : [],
            reader.AllOf.Append(_conjunctions.RestOf(reader)?.Schema).OfType<SchemaNode>().SelectMany(part => Compare(writer, part)),
            CompareChoice(writer, reader, reader.AnyOf, "anyOf"),
            CompareChoice(writer, reader, reader.OneOf, "oneOf"),
            CompareConditions(writer, reader),
        ];
        return groups.SelectMany(group => group);
    }

    private IEnumerable<Fault> CompareChoice(Conjunction writer, SchemaNode reader, SchemaNode[] alternatives, string keyword)
    {
        if (alternatives.Length == 0)
        {
            return [];
        }

        // Each type of the writer may have an alternative of its own.
        SchemaNode[] types = Array.FindAll(SingleTypes, type => (type.Types & writer.Types) != 0);
        if (types.Length > 1)
        {
            return types.SelectMany(type => Compare(Both(writer, type), reader));
        }

        _budget.Spend(alternatives.Length);
        SchemaNode[] candidates = Array.FindAll(alternatives, alternative => !AreDisjoint(writer, alternative));
        if (!Array.Exists(candidates, candidate => Includes(writer, candidate)))
        {
            return candidates is [var only]
                ? Compare(writer, only)
                : [new("SUM_TYPE_NARROWED", reader, keyword,
                    $"No alternative of the reader accepts every {SchemaNode.NameOf(writer.Types)} of the writer")];
        }

        return keyword == "oneOf" && candidates.Length > 1
            ? [new("SUM_TYPE_AMBIGUOUS", reader, keyword,
                "Use anyOf, or a required tag. A value of the writer may fit several alternatives of the reader, which oneOf refuses")]
            : [];
    }

    private IEnumerable<Fault> CompareConditions(Conjunction writer, SchemaNode reader)
    {
        if (reader.Not is not null && !AreDisjoint(writer, reader.Not))
        {
            yield return new("NOT_TYPE_EXTENDED", reader, "not", "The reader's 'not' refuses values that the writer may allow");
        }

        if (reader.If is not { } condition)
        {
            yield break;
        }

        SchemaNode? twin = writer.Parts.Find(part => part.If is not null && Includes(part.If, condition) && Includes(condition, part.If));
        Fault[] then = reader.Then is null || AreDisjoint(writer, condition) ? [] : Compare(Both(Both(writer, condition), twin?.Then), reader.Then);
        Fault[] otherwise = reader.Else is null || Includes(writer, condition) ? [] : Compare(Both(writer, twin?.Else), reader.Else);
        foreach (Fault fault in then.Concat(otherwise))
        {
            yield return fault;
        }
    }

    /// <summary>Whether it is proven that no value of the writer fits the schema.</summary>
    private bool AreDisjoint(Conjunction writer, SchemaNode schema)
    {
        Conjunction other = _conjunctions.Of(schema);
        return AreDisjoint(writer, other, levels: 3) || writer.Excluded.Exists(excluded => Includes(other, excluded));
    }

    private bool AreDisjoint(Conjunction a, Conjunction b, int levels)
    {
        _budget.Spend(a.Parts.Count + b.Parts.Count);
        JsonTypes shared = a.Types & b.Types;
        if (shared == 0)
        {
            return true;
        }

        if ((a.Values ?? b.Values) is not null)
        {
            (a, b) = a.Values is null ? (b, a) : (a, b);
            return !ValuesOf(a).Any(value => b.Parts.TrueForAll(part => _evaluator.Accepts(part, value)));
        }

        shared &= ~LimitRules.TypesKeptApart(a, b);
        return shared == 0 || (levels > 0 && (
            (shared == JsonTypes.Object && a.Required.Concat(b.Required)
                .Any(name => AreDisjoint(_conjunctions.Of(a.SchemasOf(name)), _conjunctions.Of(b.SchemasOf(name)), levels - 1)))
            || b.OpenChoice?.All(alternative => AreDisjoint(a, Both(b, alternative), levels - 1)) == true));
    }
}
