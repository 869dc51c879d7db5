using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using StreamHouse.ApplyFiles;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.PlainText;

namespace StreamHouse.Hosting.Applying.Reading;

/// <summary>Reads the value of a key as the type that the key needs. Each error is a <see cref="FileMistake"/>.</summary>
internal static partial class FieldValues
{
    public static FileMistake Refuse(this Field field, string cause) => new(field.Line, $"'{field.Key}' {cause}");

    /// <summary>Runs a check of the server, and gives its error the field's line.</summary>
    public static T Check<T>(this Field field, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (BrokerException e)
        {
            throw new FileMistake(field.Line, e.Message);
        }
        catch (FormatException e)
        {
            throw new FileMistake(field.Line, $"{field.Key}: {e.Message}");
        }
    }

    public static string Text(this Field field) => field.Value switch
    {
        TextNode { IsNull: true } => throw field.Refuse("has no value. Give it one, or remove it."),
        TextNode text => text.Text,
        _ => throw field.Refuse("needs a single value."),
    };

    /// <summary>Reads a name. A right for a mangled name would silently match nobody.</summary>
    public static string Name(this Field field, Action<string>? check = null) => field.Check(() =>
    {
        string name = field.Text();
        if (name.Length == 0)
        {
            throw field.Refuse("is empty.");
        }
        if (field.Value is TextNode { IsQuoted: false } && (name[0] is '“' or '‘' or '„' || name != ForeignText.Printable(name).Trim()))
        {
            throw field.Refuse("has typographic quotes or an invisible character. Remove them, or put the name in straight quotes.");
        }
        check?.Invoke(name);
        return name;
    });

    public static bool Flag(this Field field) => field.Text().ToLowerInvariant() switch
    {
        "true" or "yes" or "on" => true,
        "false" or "no" or "off" => false,
        _ => throw field.Refuse($"is '{field.Text()}'. It must be true or false."),
    };

    /// <summary>Reads a number, which may have a unit. Some generators write a large one as <c>2.592e+08</c>.</summary>
    public static string Amount(this Field field) => field.Text().Trim() switch
    {
        var text when LeadingZero().IsMatch(text) => throw field.Refuse($"is {text}, which some programs read as octal. Remove the leading zero."),
        var text when WholeFloat().IsMatch(text) && long.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out long number) =>
            number.ToString(CultureInfo.InvariantCulture),
        var text => text,
    };

    public static int Count(this Field field, int max = int.MaxValue) =>
        int.TryParse(field.Amount(), CultureInfo.InvariantCulture, out int count) && count >= 1 && count <= max ? count
            : throw field.Refuse($"is '{field.Text()}'. It must be a whole number from 1{(max < int.MaxValue ? $" to {max}" : "")}.");

    /// <summary>Reads one of Kafka's settings, and converts its unit.</summary>
    public static string Setting(this Field field, TopicSettingKind kind) => kind switch
    {
        TopicSettingKind.Flag => field.Flag() ? "true" : "false",
        TopicSettingKind.Int or TopicSettingKind.Long => SettingUnits.ToStored(field.Key, field.Amount()),
        _ => string.Join(',', field.OneOrMore().Select(Text)),
    };

    /// <summary>Reads a word in any of the forms <c>describe-configs</c>, <c>DescribeConfigs</c> and <c>DESCRIBE_CONFIGS</c>.</summary>
    public static T Choice<T>(this Field field, IReadOnlyCollection<T> choices)
        where T : struct, Enum
    {
        string word = string.Concat(field.Text().Where(c => c is not ('-' or '_' or ' ')));
        return choices.Cast<T?>().FirstOrDefault(choice => word.Equals(choice.ToString(), StringComparison.OrdinalIgnoreCase))
            ?? throw field.Refuse($"cannot be '{field.Text()}'. {Suggest(field.Text(), choices.Select(choice => WordOf(choice)))}");
    }

    public static string WordOf(Enum choice) => JsonNamingPolicy.KebabCaseLower.ConvertName(choice.ToString());

    public static IEnumerable<Field> OneOrMore(this Field field) => field.Value is ListNode ? field.Items() : [field];

    public static IEnumerable<Field> Items(this Field? field) => field?.Value switch
    {
        null or TextNode { IsNull: true } => [],
        ListNode list => list.Items.Select(item => new Field(field.Key, item.Line, item)),
        _ => throw field.Refuse("needs a list. In YAML, each entry begins with '- '."),
    };

    public static IEnumerable<Field> Members(this Field? field) => field?.Value switch
    {
        null or TextNode { IsNull: true } => [],
        MapNode map => map.Fields,
        _ => throw field.Refuse("needs keys with values here, in the form 'key: value'."),
    };

    /// <summary>Reads a document that is either a text, or a part of the file's own structure.</summary>
    public static string Document(this Field field) => field.Value is TextNode ? field.Text() : JsonOf(field.Value)!.ToJsonString();

    public static FileMistake Unknown(this Field field, IEnumerable<string> keys) => new(
        field.Line,
        OddSpaces.Find(field.Key) ?? (field.Key.Contains('.') && keys.Contains("settings")
            ? $"There is no key '{field.Key}' here. Move it under 'settings'."
            : $"There is no key '{field.Key}' here. {Suggest(field.Key, keys)}"));

    private static string Suggest(string word, IEnumerable<string> known) =>
        Spelling.Nearest(word.ToLowerInvariant(), known) is { } nearest ? $"Did you mean '{nearest}'?" : $"Use {string.Join(", ", known)}.";

    private static JsonNode? JsonOf(FileNode node) => node switch
    {
        MapNode map => new JsonObject(map.Fields.Select(field => KeyValuePair.Create(field.Key, JsonOf(field.Value)))),
        ListNode list => new JsonArray([.. list.Items.Select(JsonOf)]),
        TextNode { IsQuoted: false } plain when JsonLiteral().IsMatch(plain.Text) => JsonNode.Parse(plain.Text),
        TextNode { IsQuoted: false } plain when YamlNumber().IsMatch(plain.Text) =>
            throw new FileMistake(plain.Line, $"{plain.Text} is no number of JSON. Write it in plain decimal digits, or as text in quotes."),
        TextNode { IsNull: false } text => text.Text,
        _ => null,
    };

    [GeneratedRegex(@"\A[-+]?0[0-9]+\z")]
    private static partial Regex LeadingZero();

    // 1.000 is left out, because it can mean a thousand.
    [GeneratedRegex(@"\A-?[0-9]+(?:\.0|(?:\.[0-9]+)?[eE]\+?[0-9]+)\z")]
    private static partial Regex WholeFloat();

    [GeneratedRegex(@"\A(?:true|false|-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][-+]?[0-9]+)?)\z")]
    private static partial Regex JsonLiteral();

    [GeneratedRegex(@"\A[-+]?(?:0[xob][0-9a-fA-F_]+|(?:[0-9][0-9_]*(?:\.[0-9_]*)?|\.[0-9]+)(?:[eE][-+]?[0-9]+)?)\z")]
    private static partial Regex YamlNumber();
}
