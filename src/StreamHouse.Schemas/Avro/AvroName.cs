namespace StreamHouse.Schemas.Avro;

/// <summary>The name of a type. The parts stay apart, so that many names can share the text of one namespace.</summary>
/// <param name="Space">The namespace. May be empty.</param>
/// <param name="Short">The name without the namespace.</param>
internal readonly record struct AvroName(string Space, string Short)
{
    public const int CharsMax = 250;

    /// <summary>Splits a full name. A short name gets the namespace <paramref name="space"/>.</summary>
    public static AvroName Of(string name, string space) =>
        name.LastIndexOf('.') is >= 0 and int dot ? new AvroName(name[..dot], name[(dot + 1)..]) : new AvroName(space, name);

    /// <summary>Letters beyond ASCII count, as they do for Java.</summary>
    public static bool IsIdentifier(string text) => text.Length > 0 && !char.IsDigit(text[0]) && text.All(c => c == '_' || char.IsLetterOrDigit(c));

    /// <summary>Quotes a user's text for a message, and shortens it.</summary>
    public static string Quote(string text) =>
        $"'{string.Concat(text.EnumerateRunes().Take(100).Select(r => System.Text.Rune.IsControl(r) ? "?" : r.ToString()))}'";

    /// <summary>Returns the shortest form that means this name inside a namespace.</summary>
    public string Within(string space) => Space == space && AvroType.KindOf(Short) is null ? Short : ToString();

    public override string ToString() => Space.Length == 0 ? Short : $"{Space}.{Short}";
}
