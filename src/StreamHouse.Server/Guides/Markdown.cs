using System.Text;
using System.Text.RegularExpressions;
using StreamHouse.FrontEnds.Http.Home;

namespace StreamHouse.Server.Guides;

/// <summary>
/// Converts the Markdown that our guides use to HTML: headings, paragraphs, flat lists, tables, fenced code, code spans, bold, emphasis and links.
/// </summary>
internal static partial class Markdown
{
    private const string Fence = "```";

    public static string ToHtml(string markdown)
    {
        StringBuilder html = new(markdown.Length * 2);
        string[] lines = markdown.Split('\n');
        for (int at = 0; at < lines.Length;)
        {
            string line = lines[at];

            // The server does not contain the pictures.
            if (line.Length == 0 || line.StartsWith("![", StringComparison.Ordinal))
            {
                at++;
            }
            else if (line.StartsWith(Fence, StringComparison.Ordinal))
            {
                string[] code = TakeWhile(lines, at + 1, static l => !l.StartsWith(Fence, StringComparison.Ordinal));
                html.Append("<pre><code>").AppendJoin('\n', code.Select(Html.Encode)).Append("</code></pre>\n");
                at += code.Length + 2;
            }
            else if (line[0] == '#')
            {
                html.Append(Heading(line));
                at++;
            }
            else if (line[0] == '|')
            {
                string[] rows = TakeWhile(lines, at, static l => l.StartsWith('|'));
                WriteTable(html, rows);
                at += rows.Length;
            }
            else
            {
                string[] block = TakeWhile(lines, at, IsText);
                html.Append(ListItem().IsMatch(line) ? List(block) : Paragraph(block));
                at += block.Length;
            }
        }
        return html.ToString();
    }

    private static string[] TakeWhile(string[] lines, int from, Func<string, bool> belongs) => [.. lines.Skip(from).TakeWhile(belongs)];

    private static bool IsText(string line) => line.Length > 0 && line[0] is not ('#' or '|')
        && !line.StartsWith(Fence, StringComparison.Ordinal) && !line.StartsWith("![", StringComparison.Ordinal);

    private static string Heading(string line)
    {
        string[] parts = line.Split(' ', 2);
        string tag = $"h{parts[0].Length}";
        return $"<{tag} id=\"{Anchor(parts[1])}\">{Inline(parts[1])}</{tag}>\n";
    }

    private static void WriteTable(StringBuilder html, string[] rows)
    {
        html.Append("<div class=\"wide\"><table>\n");
        for (int i = 0; i < rows.Length; i++)
        {
            // The second row only separates the header from the rest.
            if (i != 1)
            {
                string cell = i == 0 ? "th" : "td";
                IEnumerable<string> cells = CellBorder().Split(rows[i].Trim().Trim('|'))
                    .Select(c => $"<{cell}>{Inline(c.Trim().Replace("\\|", "|", StringComparison.Ordinal))}</{cell}>");
                html.Append("<tr>").AppendJoin("", cells).Append("</tr>\n");
            }
        }
        html.Append("</table></div>\n");
    }

    private static string Paragraph(string[] lines) => $"<p>{Inline(string.Join(' ', lines))}</p>\n";

    private static string List(string[] lines)
    {
        string tag = char.IsAsciiDigit(lines[0][0]) ? "ol" : "ul";
        List<string> items = [];
        foreach (string line in lines)
        {
            if (ListItem().Match(line) is { Success: true } start)
            {
                items.Add(line[start.Length..]);
            }
            else
            {
                items[^1] += " " + line.Trim();
            }
        }
        return $"<{tag}>\n{string.Concat(items.Select(i => $"<li>{Inline(i)}</li>\n"))}</{tag}>\n";
    }

    private static string Inline(string text)
    {
        StringBuilder html = new();
        int done = 0;
        foreach (Match span in Span().Matches(text))
        {
            html.Append(Html.Encode(text[done..span.Index])).Append(Convert(span));
            done = span.Index + span.Length;
        }
        return html.Append(Html.Encode(text[done..])).ToString();
    }

    private static string Convert(Match span) =>
        span.Groups["code"] is { Success: true } code ? $"<code>{Html.Encode(code.Value)}</code>"
        : span.Groups["bold"] is { Success: true } bold ? $"<strong>{Inline(bold.Value)}</strong>"
        : span.Groups["em"] is { Success: true } emphasis ? $"<em>{Inline(emphasis.Value)}</em>"
        : Link(Inline(span.Groups["text"].Value), span.Groups["target"].Value);

    // Guides refer to each other by file name. The server has only the folder docs, so links to other files become text.
    private static string Link(string text, string target)
    {
        bool isGuide = !target.Contains("..", StringComparison.Ordinal)
            && (target.StartsWith('#') || target.Contains(".md", StringComparison.Ordinal));
        return isGuide || target.StartsWith("http", StringComparison.Ordinal)
            ? $"<a href=\"{Html.Encode(target.Replace(".md", "", StringComparison.Ordinal))}\">{text}</a>"
            : text;
    }

    // The same anchors as on GitHub, because links between guides use them.
    private static string Anchor(string title) =>
        string.Concat(title.ToLowerInvariant().Where(static c => char.IsLetterOrDigit(c) || c is ' ' or '-' or '_')).Replace(' ', '-');

    [GeneratedRegex(@"^(?:[-*]|\d+\.) +")]
    private static partial Regex ListItem();

    [GeneratedRegex(@"(?<!\\)\|")]
    private static partial Regex CellBorder();

    [GeneratedRegex(@"`(?<code>[^`]+)`|\*\*(?<bold>.+?)\*\*|\*(?<em>[^*\s][^*]*)\*|\[(?<text>(?:`[^`]*`|[^\]])+)\]\((?<target>[^)]+)\)")]
    private static partial Regex Span();
}
