using StreamHouse.Cli.Shell;
using StreamHouse.PlainText;

namespace StreamHouse.Tests.Cli;

public sealed class TyposTests
{
    private static readonly string[] Commands = ["topic", "produce", "consume", "offsets", "group", "segment", "status"];

    [Theory]
    [InlineData("topc", "topic")]
    [InlineData("topics", "topic")]
    [InlineData("TOPIC", "topic")]
    [InlineData("tpoic", "topic")]
    [InlineData("prodcue", "produce")]
    [InlineData("seg", "segment")]
    [InlineData("nonsense")]
    [InlineData("x")]
    [InlineData("")]
    public void Closest_name_is_suggested_if_it_is_similar(string word, params string[] expected) =>
        Typos.Closest(word, Commands).ShouldBe(expected);

    [Fact]
    public void Equally_close_names_are_all_suggested() =>
        Typos.Question("order", ["orders", "border", "billing"]).ShouldBe("Did you mean 'border' or 'orders'?");

    [Theory]
    [InlineData("", "abc", 3)]
    [InlineData("abc", "abc", 0)]
    [InlineData("abc", "acb", 1)]
    [InlineData("kitten", "sitting", 3)]
    public void Changes_are_counted(string from, string to, int expected) => EditDistance.Between(from, to).ShouldBe(expected);
}
