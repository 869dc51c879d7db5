using System.Text;
using System.Text.Json;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Avro;

/// <summary>Prints a schema as Avro's library for Java does. The registry stores hashes of this text, so it must never change.</summary>
internal sealed class AvroPrinter
{
    private readonly StringBuilder _text = new();
    private readonly HashSet<AvroType> _unprinted;
    private readonly HashSet<AvroType> _defined;
    private readonly bool _sorts;
    private string? _sent;
    private bool _qualifies;
    private int _depth;

    private AvroPrinter(IEnumerable<AvroType> defined, bool sorts) => (_unprinted, _defined, _sorts) = ([.. defined], [.. defined], sorts);

    /// <param name="root">The type to print.</param>
    /// <param name="defined">The named types to define at their first use. Others stay names.</param>
    /// <param name="sorts">Whether to sort properties and aliases.</param>
    /// <param name="sent">A text whose way of naming referenced types is kept: in full, or not. Null shortens the names as Java does.</param>
    /// <exception cref="InvalidDataException">The text gets too deep or too long, because definitions move to their first use.</exception>
    public static string Print(AvroType root, IEnumerable<AvroType> defined, bool sorts, string? sent = null)
    {
        AvroPrinter printer = new(defined, sorts) { _sent = sent };
        printer.Write(root, "");
        return printer._text.ToString();
    }

    private void Write(AvroType type, string space)
    {
        if (type.Kind == AvroKind.Union)
        {
            WriteList('[', type.Branches, branch => Write(branch, space));
        }
        else if (type.IsNamed ? !_unprinted.Remove(type) : type is { Items: null, Properties: [] })
        {
            _text.AppendQuoted(type.IsNamed ? NameOf(type, space) : type.Keyword);
        }
        else
        {
            WriteDefinition(type, space);
        }
    }

    // The first referenced type decides for all, so that the text is searched only once.
    private string NameOf(AvroType type, string space)
    {
        if (_defined.Contains(type) || type.Name.Space != space || space.Length == 0)
        {
            return type.Name.Within(space);
        }
        (_qualifies, _sent) = (_qualifies || _sent?.Contains($"\"{type.Name}\"", StringComparison.Ordinal) == true, null);
        return _qualifies ? type.Name.ToString() : type.Name.Within(space);
    }

    private void WriteDefinition(AvroType type, string space)
    {
        Open('{').Append("\"type\":").AppendQuoted(type.IsError ? "error" : type.Keyword);
        if (type.IsNamed)
        {
            WriteMember("name", type.Name.Short);
            WriteMember("namespace", type.Name.Space == space ? null : type.Name.Space);
            WriteMember("doc", type.Doc);
        }
        switch (type.Kind)
        {
            case AvroKind.Record:
                Key("fields");
                WriteList('[', type.Fields, field => WriteField(field, type.Name.Space));
                break;
            case AvroKind.Enum:
                Key("symbols");
                WriteList('[', type.Symbols, symbol => _text.AppendQuoted(symbol));
                WriteMember("default", type.DefaultSymbol);
                break;
            case AvroKind.Fixed:
                Key("size").Append(type.Size);
                break;
            case AvroKind.Array or AvroKind.Map:
                Key(type.Kind == AvroKind.Array ? "items" : "values");
                Write(type.Items!, space);
                break;
        }
        WriteProperties(type.Properties);
        WriteAliases(type.Aliases is null ? [] : [.. type.Aliases.Keys.Select(alias => alias.Within(type.Name.Space))]);
        Close('}');
    }

    private void WriteField(AvroField field, string space)
    {
        Open('{').Append("\"name\":").AppendQuoted(field.Name);
        Key("type");
        Write(field.Type, space);
        WriteMember("doc", field.Doc);
        if (field.Default is { } value)
        {
            Key("default");
            WriteJson(value);
        }
        WriteMember("order", field.Order);
        WriteAliases(field.Aliases);
        WriteProperties(field.Properties);
        Close('}');
    }

    private void WriteAliases(string[] aliases)
    {
        if (aliases.Length > 0)
        {
            Key("aliases");
            WriteList('[', _sorts ? [.. aliases.Order(StringComparer.Ordinal)] : aliases, alias => _text.AppendQuoted(alias));
        }
    }

    private void WriteProperties(KeyValuePair<string, JsonElement>[] properties)
    {
        foreach ((string name, JsonElement value) in Arrange(properties))
        {
            Key(name);
            WriteJson(value);
        }
    }

    private IEnumerable<KeyValuePair<string, JsonElement>> Arrange(IEnumerable<KeyValuePair<string, JsonElement>> members) =>
        _sorts ? members.OrderBy(member => member.Key, StringComparer.Ordinal) : members;

    private void WriteJson(JsonElement json)
    {
        switch (json.ValueKind)
        {
            case JsonValueKind.Object:
                WriteList('{', Arrange(json.Members()), member =>
                {
                    _text.AppendQuoted(member.Key).Append(':');
                    WriteJson(member.Value);
                });
                break;
            case JsonValueKind.Array:
                WriteList('[', json.EnumerateArray(), WriteJson);
                break;
            case JsonValueKind.String:
                _text.AppendQuoted(json.GetString()!);
                break;
            default:
                _text.Append(json.ValueKind == JsonValueKind.Number ? AvroJson.PrintNumber(json.GetRawText()) : json.GetRawText());
                break;
        }
    }

    private void WriteMember(string name, string? value)
    {
        if (value is not null)
        {
            Key(name).AppendQuoted(value);
        }
    }

    private void WriteList<T>(char bracket, IEnumerable<T> items, Action<T> write)
    {
        int start = Open(bracket).Length;
        foreach (T item in items)
        {
            _text.Append(',', _text.Length > start ? 1 : 0);
            write(item);
        }
        Close(bracket == '[' ? ']' : '}');
    }

    private StringBuilder Key(string name) => _text.Append(',').AppendQuoted(name).Append(':');

    private StringBuilder Open(char bracket) => ++_depth <= AvroJson.DepthMax ? _text.Append(bracket)
        : throw new InvalidDataException($"The schema exceeds a depth of {AvroJson.DepthMax} when each type is defined at its first use.");

    private void Close(char bracket)
    {
        _depth--;
        if (_text.Append(bracket).Length > SchemaLimits.ClosureCharsMax)
        {
            throw new InvalidDataException($"The schema has more than {SchemaLimits.ClosureCharsMax} characters when it is printed.");
        }
    }
}
