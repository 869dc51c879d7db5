using System.Text;
using StreamHouse.Client;

namespace StreamHouse.WebConsole.Schemas;

/// <summary>Names and explains the terms of the registry, and indents schemas.</summary>
internal static class SchemaText
{
    /// <summary>The longest schema that the registry accepts.</summary>
    public const int CharsMax = 1 << 20;

    public static IReadOnlyDictionary<string, string> Levels { get; } = new OrderedDictionary<string, string>
    {
        ["BACKWARD"] = "A new version must read the records of the latest one. Upgrade the consumers first.",
        ["BACKWARD_TRANSITIVE"] = "A new version must read the records of all earlier ones. Upgrade the consumers first.",
        ["FORWARD"] = "The latest version must read the records of a new one. Upgrade the producers first.",
        ["FORWARD_TRANSITIVE"] = "All earlier versions must read the records of a new one. Upgrade the producers first.",
        ["FULL"] = "A new version and the latest one must read each other's records.",
        ["FULL_TRANSITIVE"] = "A new version and all earlier ones must read each other's records.",
        ["NONE"] = "Every valid schema is accepted.",
    };

    public static IReadOnlyDictionary<string, string> Modes { get; } = new OrderedDictionary<string, string>
    {
        ["READWRITE"] = "Versions can be registered and deleted.",
        ["READONLY"] = "Versions cannot be registered or deleted.",
        ["READONLY_OVERRIDE"] = "Like READONLY. On the registry, it also overrides the modes of all subjects.",
        ["IMPORT"] = "New versions bring their own ids and numbers, and are not checked for compatibility.",
    };

    public static string NameOf(SchemaType type) => type == SchemaType.Json ? "JSON Schema" : type.ToString();

    /// <summary>Returns a schema's text for reading. The registry stores JSON in one line.</summary>
    public static string Indent(SchemaDefinition schema) => schema.Type == SchemaType.Protobuf ? schema.Text : IndentJson(schema.Text);

    /// <summary>Changes only the white space. Returns the text unchanged if it has comments, or if it would become too long to register.</summary>
    public static string IndentJson(string json)
    {
        StringBuilder text = new();
        int depth = 0;
        char previous = '\0';
        for (int at = 0; at < json.Length; at++)
        {
            char next = json[at];
            if (char.IsWhiteSpace(next))
            {
                continue;
            }
            (bool hasOpened, bool closes) = (previous is '{' or '[', next is '}' or ']');
            depth += (hasOpened ? 1 : 0) - (closes ? 1 : 0);
            if (next == '/' || depth < 0 || text.Length > CharsMax)
            {
                return json;
            }
            if (hasOpened != closes || previous == ',')
            {
                text.Append('\n').Append(' ', 2 * depth);
            }
            int start = at;
            at = next == '"' ? EndOfString(json, at) : at;
            text.Append(json, start, at + 1 - start).Append(next == ':' ? " " : "");
            previous = next;
        }
        return text.Length > CharsMax ? json : text.ToString();
    }

    private static int EndOfString(string json, int start)
    {
        int at = start + 1;
        while (at < json.Length && json[at] != '"')
        {
            at += json[at] == '\\' ? 2 : 1;
        }
        return Math.Min(at, json.Length - 1);
    }
}
