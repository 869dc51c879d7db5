using System.Globalization;
using System.Text;
using System.Text.Json;
using Members = System.Collections.Generic.OrderedDictionary<string, System.Text.Json.JsonElement>;

namespace StreamHouse.Schemas.Avro;

/// <summary>Builds the types of one schema by the rules of Avro 1.12 for Java. The depth of the JSON limits its recursion.</summary>
/// <param name="referenced">The named types of other schemas.</param>
/// <param name="isLenient">
/// Whether to accept what Avro's library for .NET accepts too, such as names with hyphens. Schemas that were uploaded for topics need that.
/// Such types serve only for decoding.
/// </param>
internal sealed class AvroParser(IReadOnlyDictionary<AvroName, AvroType> referenced, bool isLenient)
{
    private static readonly string[] TypeWords = ["doc", "fields", "items", "name", "namespace", "size", "symbols", "values", "type", "aliases"];
    private static readonly string[] EnumWords = [.. TypeWords, "default"];
    private static readonly string[] FieldWords = ["default", "doc", "name", "order", "type", "aliases"];

    // The types that were used before their definition. The definition fills the same node.
    private readonly Dictionary<AvroName, AvroType> _awaited = [];
    private readonly Dictionary<AvroName, string?> _firstUses = [];
    private string? _field;

    /// <summary>The named types that the text defines.</summary>
    public Dictionary<AvroName, AvroType> Defined { get; } = [];

    /// <exception cref="InvalidDataException">The schema is invalid.</exception>
    public AvroType Parse(string text)
    {
        AvroType root = ReadType(AvroJson.Parse(Encoding.UTF8.GetBytes(text), AvroJson.DepthMax), "");
        if (_awaited.Count == 0)
        {
            return root;
        }
        AvroName unknown = _awaited.Keys.First();
        string place = _firstUses[unknown] is { } field ? $", in the field {AvroName.Quote(field)}" : "";
        throw new InvalidDataException(
            $"A type is unknown: {AvroName.Quote(unknown.ToString())}{place}. Neither the schema nor a reference defines it.");
    }

    private AvroType ReadType(JsonElement json, string space) => json.ValueKind switch
    {
        JsonValueKind.String => Resolve(json.GetString()!, space),
        JsonValueKind.Array => ReadUnion(json, space),
        JsonValueKind.Object => ReadObject(json.Members(), space),
        JsonValueKind.Null when isLenient => new AvroType { Kind = AvroKind.Null },
        _ => throw new InvalidDataException($"A type must be a name, an object or an array, but is {AvroName.Quote(json.GetRawText())}."),
    };

    private AvroType Resolve(string text, string space)
    {
        if (AvroType.KindOf(text) is <= AvroKind.String and { } primitive)
        {
            return new AvroType { Kind = primitive };
        }
        AvroName name = Qualify(AvroName.Of(text, space), space);
        if ((Known(name) ?? Known(AvroName.Of(text, "")) ?? _awaited.GetValueOrDefault(name)) is { } known)
        {
            return known;
        }
        _firstUses[name] = _field;
        return _awaited[name] = new AvroType { Name = name };
    }

    // The library for .NET takes an empty namespace for the enclosing one.
    private AvroName Qualify(AvroName name, string space) => isLenient && name.Space == "" ? name with { Space = space } : name;

    private AvroType? Known(AvroName name) => Defined.GetValueOrDefault(name) ?? referenced.GetValueOrDefault(name);

    private AvroType ReadUnion(JsonElement json, string space)
    {
        List<AvroType> branches = [];
        HashSet<AvroName> names = [];
        foreach (JsonElement item in json.EnumerateArray())
        {
            AvroType branch = ReadType(item, space);
            if (!isLenient && branch.Kind == AvroKind.Union)
            {
                throw new InvalidDataException("A union cannot contain another union.");
            }
            if (!isLenient && !names.Add(branch.BranchName))
            {
                throw new InvalidDataException($"A union has the type {AvroName.Quote(branch.BranchName.ToString())} twice.");
            }
            branches.Add(branch);
        }
        return new AvroType { Kind = AvroKind.Union, Branches = [.. branches] };
    }

    private AvroType ReadObject(Members members, string space)
    {
        string? keyword = members.TextOf("type");
        if ((keyword == "error" ? AvroKind.Record : AvroType.KindOf(keyword ?? "")) is not ({ } kind and not AvroKind.Union))
        {
            return isLenient ? Annotate(ReadType(Required(members, "type", "An object"), space), members)
                : Resolve(keyword ?? throw new InvalidDataException("An object that describes a type needs a 'type' that is a string."), space);
        }
        AvroType type = kind is AvroKind.Record or AvroKind.Enum or AvroKind.Fixed ? Define(members, space) : new AvroType();
        type.Kind = kind;
        type.IsError = keyword == "error";
        switch (kind)
        {
            case AvroKind.Record:
                ReadFields(type, members);
                break;
            case AvroKind.Enum:
                ReadSymbols(type, members);
                break;
            case AvroKind.Fixed:
                type.Size = members.GetValueOrDefault("size") is { ValueKind: JsonValueKind.Number } size && size.TryGetInt32(out int bytes)
                    && bytes >= 0 ? bytes : throw new InvalidDataException($"The {type} needs a 'size' that is a whole number, and not negative.");
                break;
            case AvroKind.Array:
                type.Items = ReadType(Required(members, "items", "An array"), space);
                break;
            case AvroKind.Map:
                type.Items = ReadType(Required(members, "values", "A map"), space);
                break;
        }
        type.Properties = PropertiesOf(members, kind == AvroKind.Enum ? EnumWords : TypeWords);
        type.Logical = AvroLogicalType.Of(members, type);
        return type;
    }

    // The library for .NET lets an object around a type give it a logical type.
    private static AvroType Annotate(AvroType inner, Members members) => AvroLogicalType.Of(members, inner) is { Form: not AvroForm.Stored } logical
        ? new AvroType { Kind = inner.Kind, Size = inner.Size, Logical = logical }
        : inner;

    private AvroType Define(Members members, string space)
    {
        if (members.TextOf("name") is not { } text)
        {
            return isLenient ? new AvroType { Name = new AvroName(space, "") }
                : throw new InvalidDataException($"A type '{members.TextOf("type")}' needs a 'name' that is a string.");
        }
        AvroName name = Qualify(AvroName.Of(text, members.TextOf("namespace") ?? space), space);
        CheckName(name.Short, "name");
        if (name.Space.Length > AvroName.CharsMax)
        {
            throw new InvalidDataException($"A namespace may have {AvroName.CharsMax} characters.");
        }
        if (name.Space != "" && name.Space != space)
        {
            // Java checked no namespace before Avro 1.12, so registries have many with hyphens, and with parts that begin with a digit.
            Array.ForEach(
                name.Space.Replace('-', '_').Split('.'),
                part => CheckName(part is [>= '0' and <= '9', ..] ? $"_{part[1..]}" : part, "part of a namespace"));
        }
        if (!isLenient && name.Space == "" && AvroType.KindOf(name.Short) <= AvroKind.String)
        {
            throw new InvalidDataException($"The name '{name}' belongs to a primitive type.");
        }
        AvroType type = _awaited.Remove(name, out AvroType? awaited) ? awaited : new AvroType { Name = name };
        if (!Defined.TryAdd(name, type))
        {
            throw new InvalidDataException($"The type {AvroName.Quote(name.ToString())} is defined twice.");
        }
        type.Doc = members.TextOf("doc");
        foreach (string alias in AliasesOf(members, text))
        {
            // As in Java, a leading dot does not select the empty namespace.
            var full = AvroName.Of(alias, name.Space);
            (type.Aliases ??= []).TryAdd(full.Space == "" ? full with { Space = name.Space } : full, true);
        }
        return type;
    }

    private void ReadFields(AvroType record, Members members)
    {
        JsonElement list = members.GetValueOrDefault(isLenient && !members.ContainsKey("fields") ? "request" : "fields");
        if (list.ValueKind != JsonValueKind.Array)
        {
            throw new InvalidDataException($"The {record} needs 'fields' that are an array.");
        }
        List<AvroField> fields = [];
        record.Positions = [];
        foreach (JsonElement json in list.EnumerateArray())
        {
            Members field = json.ValueKind == JsonValueKind.Object ? json.Members() : [];
            string name = field.TextOf("name") ?? throw new InvalidDataException($"Each field of the {record} must be an object with a 'name'.");
            CheckName(name, "field name");
            if (!record.Positions.TryAdd(name, fields.Count))
            {
                throw new InvalidDataException($"The {record} has the field {AvroName.Quote(name)} twice.");
            }
            (string? outer, _field) = (_field, name);
            AvroType type = ReadType(Required(field, "type", $"The field '{name}'"), record.Name.Space);
            _field = outer;
            fields.Add(isLenient ? new AvroField(name, type) : new AvroField(name, type)
            {
                Doc = field.TextOf("doc"), Default = DefaultOf(field, type, name), Order = OrderOf(field, name),
                Aliases = AliasesOf(field, name), Properties = PropertiesOf(field, FieldWords),
            });
        }
        record.Fields = [.. fields];
    }

    // Defaults are not checked, except that a string for a float or double becomes a number.
    private static JsonElement? DefaultOf(Members field, AvroType type, string name)
    {
        if (type.Kind is not (AvroKind.Float or AvroKind.Double) || field.TextOf("default") is not { } text)
        {
            return field.TryGetValue("default", out JsonElement value) ? value : null;
        }
        return double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number)
            ? JsonElement.Parse(AvroJson.PrintDouble(number))
            : throw new InvalidDataException($"The default of the field '{name}' is not a number.");
    }

    private static string? OrderOf(Members field, string name) => field.TextOf("order")?.ToLowerInvariant() switch
    {
        null when !field.ContainsKey("order") => null,
        "ascending" => null,
        ("descending" or "ignore") and var order => order,
        _ => throw new InvalidDataException($"The 'order' of the field '{name}' must be ascending, descending or ignore."),
    };

    private void ReadSymbols(AvroType type, Members members)
    {
        type.Symbols = TextsOf(members.GetValueOrDefault("symbols"))
            ?? throw new InvalidDataException($"The {type} needs 'symbols' that are an array of strings.");
        type.Positions = [];
        foreach (string symbol in type.Symbols)
        {
            if (!isLenient)
            {
                CheckName(symbol, "symbol");
            }
            if (!type.Positions.TryAdd(symbol, type.Positions.Count))
            {
                throw new InvalidDataException($"The {type} has the symbol {AvroName.Quote(symbol)} twice.");
            }
        }
        type.DefaultSymbol = members.TextOf("default");
        if (type.DefaultSymbol is not null && !type.Positions.ContainsKey(type.DefaultSymbol))
        {
            throw new InvalidDataException($"The default of the {type} is none of its symbols.");
        }
    }

    private void CheckName(string name, string role)
    {
        if (name.Length > AvroName.CharsMax)
        {
            throw new InvalidDataException($"A {role} may have {AvroName.CharsMax} characters.");
        }
        if (!isLenient && !AvroName.IsIdentifier(name))
        {
            throw new InvalidDataException(
                $"{AvroName.Quote(name)} is not a valid {role}. Use letters, digits and underscores, and no digit at the start.");
        }
    }

    private string[] AliasesOf(Members members, string owner) => isLenient || !members.TryGetValue("aliases", out JsonElement list) ? []
        : [.. (TextsOf(list) ?? throw new InvalidDataException($"The 'aliases' of '{owner}' must be an array of strings.")).Distinct()];

    private static string[]? TextsOf(JsonElement list) =>
        list.ValueKind == JsonValueKind.Array && list.EnumerateArray().All(item => item.ValueKind == JsonValueKind.String)
            ? [.. list.EnumerateArray().Select(item => item.GetString()!)]
            : null;

    private static KeyValuePair<string, JsonElement>[] PropertiesOf(Members members, string[] reserved) =>
        [.. members.Where(member => !reserved.Contains(member.Key))];

    private static JsonElement Required(Members members, string name, string owner) =>
        members.TryGetValue(name, out JsonElement value) ? value : throw new InvalidDataException($"{owner} has no '{name}'.");
}
