using System.Text.RegularExpressions;
using StreamHouse.Server.Guides;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Http;

public sealed partial class MarkdownTests
{
    [Theory]
    [InlineData("## A `b`: c\n", "<h2 id=\"a-b-c\">A <code>b</code>: c</h2>\n")]
    [InlineData("one\ntwo **three** *four*\n", "<p>one two <strong>three</strong> <em>four</em></p>\n")]
    [InlineData("- a\n  b\n- `*c*`\n", "<ul>\n<li>a b</li>\n<li><code>*c*</code></li>\n</ul>\n")]
    [InlineData("a\n![b](pictures/c.png)\n", "<p>a</p>\n")]
    [InlineData("1. a\n2. b\n", "<ol>\n<li>a</li>\n<li>b</li>\n</ol>\n")]
    [InlineData("```sh\na <b\n# c\n```\n", "<pre><code>a &lt;b\n# c</code></pre>\n")]
    [InlineData("[x](kafka.md#tls) [y](../LICENSE)\n", "<p><a href=\"kafka#tls\">x</a> y</p>\n")]
    [InlineData("| a | b |\n| --- | --- |\n| `c \\| d` | <e> |\n",
        "<div class=\"wide\"><table>\n<tr><th>a</th><th>b</th></tr>\n<tr><td><code>c | d</code></td><td>&lt;e&gt;</td></tr>\n</table></div>\n")]
    public void Each_element_becomes_HTML(string markdown, string html) => Markdown.ToHtml(markdown).ShouldBe(html);

    [Fact]
    public void No_syntax_is_left_in_any_guide()
    {
        foreach (string file in Directory.EnumerateFiles(Repository.PathOf("docs"), "*.md", SearchOption.AllDirectories))
        {
            string text = CodeOrTag().Replace(Markdown.ToHtml(File.ReadAllText(file)), "");
            Leftover().Match(text).Value.ShouldBeEmpty(file);
        }
    }

    [GeneratedRegex("<pre>.*?</pre>|<code>.*?</code>|<[^>]+>", RegexOptions.Singleline)]
    private static partial Regex CodeOrTag();

    [GeneratedRegex(@"^.*(`|\*\*|\]\(|^#+ |^\||^- ).*$", RegexOptions.Multiline)]
    private static partial Regex Leftover();
}
