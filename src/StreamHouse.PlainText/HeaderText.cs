namespace StreamHouse.PlainText;

/// <summary>Reads a header as people type it: <c>name=value</c>, <c>name = value</c> or <c>name: value</c>.</summary>
internal static class HeaderText
{
    /// <summary>Returns null if the text has no separator.</summary>
    public static (string Name, string Value)? Split(string text)
    {
        // A name can have a colon, as in app:source=web. A value can have an equals sign, as in "link: /a?b=c".
        (int equals, int colon) = (text.IndexOf('='), text.IndexOf(": ", StringComparison.Ordinal));
        int at = colon >= 0 && (equals < 0 || colon < equals) ? colon : equals >= 0 ? equals : text.IndexOf(':');
        return at < 0 ? null : (text[..at].Trim(), text[(at + 1)..].Trim());
    }
}
