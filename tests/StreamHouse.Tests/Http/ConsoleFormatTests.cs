using StreamHouse.WebConsole.Parts;
using StreamHouse.WebConsole.Records;

namespace StreamHouse.Tests.Http;

/// <summary>How the web console writes figures and draws lines.</summary>
public sealed class ConsoleFormatTests
{
    [Theory]
    [InlineData(0, "0 B")]
    [InlineData(999, "999 B")]
    [InlineData(1234, "1.23 kB")]
    [InlineData(999_600, "1 MB")]
    [InlineData(double.NaN, "–")]
    public void Bytes_have_three_digits_at_most(double bytes, string text) => Formats.Bytes(bytes).ShouldBe(text);

    [Theory]
    [InlineData(0.00025, "250 µs")]
    [InlineData(0.0009999, "1 ms")]
    [InlineData(90, "90 s")]
    [InlineData(604_800, "7 d")]
    public void Duration_has_a_fitting_unit(double seconds, string text) => Formats.Duration(TimeSpan.FromSeconds(seconds)).ShouldBe(text);

    /// <summary>An address can have megabytes, and the server refuses more than 256 partitions anyway.</summary>
    [Fact]
    public void Ranges_of_partitions_in_an_address_take_bounded_memory() =>
        new SearchForm { Partitions = string.Concat(Enumerable.Repeat("0-255,", 1000)) }.ToQuery("t", default).Partitions.Count.ShouldBe(257);

    [Fact]
    public void Missing_value_leaves_a_gap_in_the_line_and_in_its_area() =>
        ChartPaths.Draw([(0, 0), (0.25, 0.5), (0.5, double.NaN), (1, 1)])
            .ShouldBe(("M0 100L0 100L250 50M1000 0L1000 0", "M0 100L0 100L250 50V100ZM1000 100L1000 0V100Z"));

    [Theory]
    [InlineData(0, 2)]
    [InlineData(41, 60)]
    [InlineData(1000, 1000)]
    [InlineData(double.PositiveInfinity, 2)]
    public void Axis_ends_at_a_round_number(double highest, double top) => ChartPaths.TopOf([highest]).ShouldBe(top);
}
