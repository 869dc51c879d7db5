using System.Text;
using StreamHouse.Cli.Shell;

namespace StreamHouse.Tests.Cli;

public sealed class TableTests
{
    [Fact]
    public void Columns_align_by_the_width_that_a_terminal_shows() =>
        Write(["NAME", ">N", "NOTE"], [["日本語", "1", "a\tb"], ["", "", ""], ["é", "100", ""]])
            .ShouldBe("NAME      N  NOTE\n日本語    1  a\\tb\né       100\n");

    [Fact]
    public void Row_costs_little_more_than_its_text()
    {
        string[][] rows = [.. Enumerable.Repeat<string[]>(["orders", "17", "active"], 100)];

        Allocations.Of(() => Write(["TOPIC", ">PARTITION", "STATE"], rows)).ShouldBeLessThan(rows.Length * 500);
    }

    private static string Write(string[] columns, string[][] rows)
    {
        using MemoryStream output = new();
        Output.Table(new Terminal { Input = Stream.Null, Output = output, Error = TextWriter.Null }, columns, rows);
        return Encoding.UTF8.GetString(output.ToArray());
    }
}
