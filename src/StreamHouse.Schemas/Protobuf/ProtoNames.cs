using System.Buffers;
using System.Text;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>The names of scalar types, and the names that protoc derives from others.</summary>
internal static class ProtoNames
{
    public static readonly SearchValues<char> WordChars = SearchValues.Create("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz");

    private static readonly Dictionary<ProtoType, string> Keywords =
        Enum.GetValues<ProtoType>().ToDictionary(type => type, type => type.ToString().ToLowerInvariant());

    private static readonly Dictionary<string, ProtoType> Scalars =
        Keywords.Where(pair => IsScalar(pair.Key)).ToDictionary(pair => pair.Value, pair => pair.Key);

    public static bool IsScalar(ProtoType type) => Keywords.ContainsKey(type) && type is not (ProtoType.Message or ProtoType.Group or ProtoType.Enum);

    public static string KeywordOf(ProtoType type) => Keywords[type];

    public static bool TryGetScalar(string keyword, out ProtoType type) => Scalars.TryGetValue(keyword, out type);

    public static bool IsWord(string name) =>
        name.Length is > 0 and <= ProtoText.NameCharsMax && !char.IsAsciiDigit(name[0]) && !name.AsSpan().ContainsAnyExcept(WordChars);

    public static string JsonNameOf(string field) => field.Contains('_') ? Camel(field, isUpper: false) : field;

    public static string EntryNameOf(string field) => Camel(field, isUpper: true) + "Entry";

    /// <summary>Full names repeat the names around them, so long ones would take much memory.</summary>
    /// <exception cref="InvalidDataException">The result is too long.</exception>
    public static string Join(string scope, string name) => scope.Length + name.Length >= ProtoText.NameCharsMax
        ? throw new InvalidDataException($"The full name of '{name}' is too long. It may have {ProtoText.NameCharsMax} characters.")
        : scope.Length == 0 ? name : $"{scope}.{name}";

    /// <summary>Shortens a user's text for a message, and removes its control characters.</summary>
    public static string Show(ReadOnlySpan<char> text) =>
        string.Concat(text[..Math.Min(text.Length, 100)].ToString().Select(c => c is < ' ' or > '~' ? '?' : c));

    private static string Camel(string name, bool isUpper)
    {
        StringBuilder result = new(name.Length);
        foreach (char c in name)
        {
            if (c != '_')
            {
                result.Append(isUpper ? char.ToUpperInvariant(c) : c);
            }
            isUpper = c == '_';
        }
        return result.ToString();
    }
}
