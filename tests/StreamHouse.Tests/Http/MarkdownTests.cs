using System.Text.RegularExpressions;
using StreamHouse.Server.Guides;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Http;

public sealed partial class MarkdownTests
{
    [Theory]
    [InlineData("## A `b`: c\n", "<h2 id=\"a-b-c\">A <code>b</code>: c</h2>\n")]
    [InlineData("one\ntwo **three** *four*\n", "<p>one\ntwo <strong>three</strong> <em>four</em></p>\n")]
    [InlineData("- a\n  b\n- `*c*`\n", "<ul>\n<li>a\nb</li>\n<li><code>*c*</code></li>\n</ul>\n")]
    [InlineData("1. a\n2. b\n", "<ol>\n<li>a</li>\n<li>b</li>\n</ol>\n")]
    [InlineData("```sh\na <b\n# c\n```\n", "<pre><code class=\"language-sh\">a &lt;b\n# c\n</code></pre>\n")]
    [InlineData("[x](kafka.md#tls) [*y*](../LICENSE) [z](#a)\n", "<p><a href=\"/kafka.md#tls\">x</a> <em>y</em> <a href=\"#a\">z</a></p>\n")]
    [InlineData("![a](b.png)![c](../d.png)![e](https://example.org/f.png)\n", "<p><img src=\"/b.png\" alt=\"a\" /></p>\n")]
    [InlineData("[a](https://example.org/?b&c)\n", "<p><a href=\"https://example.org/?b&amp;c\">a</a></p>\n")]
    [InlineData("| a | b |\n| --- | --- |\n| `c \\| d` | <e> |\n",
        "<div class=\"wide\">\n<table>\n<thead>\n<tr>\n<th>a</th>\n<th>b</th>\n</tr>\n</thead>\n"
            + "<tbody>\n<tr>\n<td><code>c | d</code></td>\n<td>&lt;e&gt;</td>\n</tr>\n</tbody>\n</table>\n</div>\n")]
    public void Each_element_becomes_HTML(string markdown, string html) => ToHtml(markdown).ShouldBe(html);

    [Theory]
    [InlineData("<script>a</script>", "&lt;script&gt;a&lt;/script&gt;")]
    [InlineData("a <img src=b onerror=c>", "a &lt;img src=b onerror=c&gt;")]
    [InlineData("[a](javascript:b) [c](JAVASCRIPT&#58;d) [e](data:text/html,f)", "a c e")]
    [InlineData("[a](//example.org) [b](/\\example.org) [c]()", "a b c")]
    [InlineData("<javascript:a>", "javascript:a")]
    [InlineData("[a][b]\n\n[b]: javascript:c", "a")]
    public void Raw_HTML_and_unsafe_links_stay_text(string markdown, string text) => ToHtml(markdown).ShouldBe($"<p>{text}</p>\n");

    [Fact]
    public void No_syntax_is_left_in_any_guide()
    {
        foreach (string file in Directory.EnumerateFiles(Repository.PathOf("docs"), "*.md", SearchOption.AllDirectories))
        {
            string text = CodeOrTag().Replace(ToHtml(File.ReadAllText(file)), "");
            Leftover().Match(text).Value.ShouldBeEmpty(file);
        }
    }

    private static string ToHtml(string markdown) =>
        Markdown.ToHtml(markdown, static target => target.StartsWith("..", StringComparison.Ordinal) ? null : "/" + target);

    [GeneratedRegex("<pre>.*?</pre>|<code>.*?</code>|<[^>]+>", RegexOptions.Singleline)]
    private static partial Regex CodeOrTag();

    [GeneratedRegex(@"^.*(`|\*\*|\]\(|^#+ |^\||^- ).*$", RegexOptions.Multiline)]
    private static partial Regex Leftover();
}
