using StreamHouse.Server.Guides;

namespace StreamHouse.Tests.Server;

public sealed class LinkedGuideTests
{
    [Fact]
    public void A_page_is_found_in_the_checkout() =>
        GuideFiles.FindIn(Repository.PathOf("docs"), "use/kafka.md").ShouldBe(Repository.PathOf("docs/use/kafka.md"));

    [Theory]
    [InlineData("docs", "../README.md")]
    [InlineData("docs", "use/../../README.md")]
    [InlineData("docs", "use/*.md")]
    [InlineData("docs", "use/kafka\0.md")]
    [InlineData("docs/internals", "glossary.md")]
    [InlineData("missing", "README.md")]
    public void Nothing_but_the_manual_is_found(string folder, string path) => GuideFiles.FindIn(Repository.PathOf(folder), path).ShouldBeNull();

    [Theory]
    [InlineData("# Draft\n\nText", "Draft")]
    [InlineData("# Draft", "Draft")]
    [InlineData("", "")]
    public void A_page_that_is_being_written_has_a_title(string text, string title) => new Guide("draft", text).Title.ShouldBe(title);
}
