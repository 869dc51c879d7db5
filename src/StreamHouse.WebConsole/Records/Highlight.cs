using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Components;

namespace StreamHouse.WebConsole.Records;

/// <summary>Marks what a search has found in a text.</summary>
public sealed class Highlight
{
    private const int MarksMax = 100, PatternCharsMax = 1000;

    private readonly string _text;
    private readonly StringComparison _comparison;
    private readonly Regex? _regex;

    internal Highlight(string? text, bool ignoresCase, string? pattern = null)
    {
        (_text, _comparison) = (text ?? "", ignoresCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal);
        try
        {
            _regex = pattern is { Length: > 0 and <= PatternCharsMax }
                ? new(pattern, RegexOptions.NonBacktracking | (ignoresCase ? RegexOptions.IgnoreCase : RegexOptions.None)) : null;
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            // The server refuses the search, and says why.
        }
    }

    internal RenderFragment In(string text) => builder =>
    {
        int at = 0;
        for (int marks = 0; marks < MarksMax && Find(text, at) is (var start, > 0 and var length); marks++, at = start + length)
        {
            builder.AddContent(0, text[at..start]);
            builder.OpenElement(1, "mark");
            builder.AddContent(2, text.Substring(start, length));
            builder.CloseElement();
        }
        builder.AddContent(3, text[at..]);
    };

    /// <summary>Like <see cref="In"/>, for one line of a table. It begins shortly before the first match, which the cell might cut off.</summary>
    internal RenderFragment Near(string text) =>
        In(Find(text, 0) is ( > 60 and var start, > 0) ? $"…{text[(start - (char.IsLowSurrogate(text[start - 20]) ? 21 : 20))..]}" : text);

    private (int Start, int Length) Find(string text, int from)
    {
        int plain = _text.Length > 0 ? text.IndexOf(_text, from, _comparison) : -1;
        return _regex?.Match(text, from) is { Length: > 0 } match && (plain < 0 || match.Index < plain)
            ? (match.Index, match.Length) : (plain, plain < 0 ? 0 : _text.Length);
    }
}

/// <summary>The marks of a search.</summary>
/// <param name="Key">Those in keys.</param>
/// <param name="Value">Those in values.</param>
/// <param name="Header">Those in the values of headers.</param>
public sealed record Highlights(Highlight Key, Highlight Value, Highlight Header);
