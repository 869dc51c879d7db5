using StreamHouse.Cli;
using StreamHouse.Cli.Shell;
using StreamHouse.Tests.Client;

namespace StreamHouse.Tests.Cli;

/// <summary>Tests completion without a server. Names of topics and groups are then missing, and nothing fails.</summary>
public sealed class CompleterTests
{
    [Theory]
    [InlineData("to", "topic top")]
    [InlineData("topic d", "describe delete")]
    [InlineData("topic create orders --dur", "--durability")]
    [InlineData("topic create orders --durability ", "local quorum object")]
    [InlineData("topic create orders --durability=o", "--durability=object")]
    [InlineData("topic create orders --durability=", "--durability=local --durability=quorum --durability=object")]
    [InlineData("topic create orders --durability local --dur", "")]
    [InlineData("topic create carts --merge ", "lww counter set")]
    [InlineData("mirror p", "pause promote")]
    [InlineData("topic split orders --partitioner ", "murmur2 crc32")]
    [InlineData("partition list --ho", "--hot")]
    [InlineData("cluster b", "balance")]
    [InlineData("mirror promote orders --f", "--force")]
    [InlineData("produce orders --header a=b --hea", "--header")]
    [InlineData("consume orders -o r", "raw")]
    [InlineData("--timeout 3s stat", "status")]
    [InlineData("help topic cr", "create")]
    [InlineData("help status ", "")]
    [InlineData("segment dump ", ":files")]
    [InlineData("produce orders --file x", ":files")]
    [InlineData("produce orders -- --k", "")]
    [InlineData("topic describe o", "")]
    [InlineData("nonsense ",
        "topic produce consume offsets schema group queue apply export transaction service segment wal status health top cost cluster checkpoint "
        + "backup mirror agent node partition user acl quota context bench completion help")]
    public async Task Words_that_can_follow_are_found(string line, string expected)
    {
        List<string> found = await FindAsync(line);

        found.ShouldBe(expected.Split(' ', StringSplitOptions.RemoveEmptyEntries), ignoreOrder: true);
    }

    [Fact]
    public async Task Options_follow_when_all_arguments_are_there()
    {
        List<string> found = await FindAsync("topic describe orders ");

        found.ShouldContain("--output");
        found.ShouldContain("--addr");
    }

    private static async Task<List<string>> FindAsync(string line)
    {
        using StringWriter error = new();
        using MemoryStream output = new();
        Terminal terminal = new()
        {
            Input = Stream.Null, Output = output, Error = error,
            Environment = name => name == "STREAMHOUSE_ADDR" ? ClosedPort.Address : null,
        };

        (await Streamctl.RunAsync(["complete", "--", .. line.Split(' ')], terminal, CancellationToken.None)).ShouldBe(ExitCode.Success);

        error.ToString().ShouldBeEmpty();
        return [.. System.Text.Encoding.UTF8.GetString(output.ToArray()).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(candidate => candidate.Split('\t')[0])];
    }
}
