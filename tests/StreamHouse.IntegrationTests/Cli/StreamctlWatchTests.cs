using System.Text;
using System.Text.Json;
using StreamHouse.Cli.Groups;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Cli;

/// <summary><c>group lag --watch</c> and output templates.</summary>
public sealed class StreamctlWatchTests
{
    [Fact]
    public async Task Lag_is_watched_and_every_kind_of_output_takes_a_template()
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        await RunAsync("topic", "create", "orders", "--partitions", "2");
        await RunAsync("produce", "orders", "--partition", "1", "a", "<b>", "c");
        await RunAsync("group", "reset-offsets", "g", "--topic", "orders", "--to-offset", "1", "--execute");

        string[] watch = ["group", "lag", "g", "--watch", "--interval", "1ms", "--count", "2"];
        (await RunAsync(watch)).Lines.Where(line => line.Contains("  lag ")).Select(line => line.Split("  ")[1]).ShouldBe(["lag 2", "lag 2, steady"]);
        (await RunAsync([.. watch, "-o", "json"])).Lines.Select(line => JsonElement.Parse(line).GetProperty("lag").GetInt64()).ShouldBe([2, 2]);
        (await RunAsync("group", "lag", "g", "--count", "2")).ExitCode.ShouldBe(ExitCode.Usage);
        (await RunAsync("group", "lag", "nobody", "--watch")).ExitCode.ShouldBe(ExitCode.NotFound);

        // A list, a document, and streams of documents.
        (await RunAsync("group", "lag", "g", "-o", @"template={{ partition }}\t{{ lag }}{{ member }}")).Output.ShouldBe("0\t0\n1\t2\n");
        (await RunAsync("group", "lag", "g", "-o", "template={% if lag > 0 %}{{ topic | upcase }}{% endif %}")).Output.ShouldBe("ORDERS\n");
        (await RunAsync("group", "describe", "g", "--output=template={{ state }} {{ members.size }}")).Output.ShouldBe("empty 0\n");
        (await RunAsync("consume", "orders", "-o", "template={{ offset }}={{ value }}")).Output.ShouldBe("0=a\n1=<b>\n2=c\n");
        (await RunAsync([.. watch, "-o", "template={{ partitions[1].lag }}"])).Output.ShouldBe("2\n2\n");

        CliRun typo = await RunAsync("group", "list", "-o", "template={{ grup }}");
        (typo.ExitCode, typo.Output).ShouldBe((ExitCode.Usage, ""));
        typo.Error.ShouldContain("The fields are group, state");
        (await RunAsync("consume", "orders", "-o", "template={{ valeu }}")).ExitCode.ShouldBe(ExitCode.Usage);
        (await RunAsync("topic", "delete", "orders", "-o", "template={% if")).ExitCode.ShouldBe(ExitCode.Usage);
        (await RunAsync("topic", "list", "-o", "template={{ name }}")).Output.ShouldBe("orders\n", "An invalid template stops the command.");

        Task<CliRun> RunAsync(params string[] args) => CliRun.RunAsync(server.Grpc, args);
    }

    [Fact]
    public async Task Watch_outlasts_a_server_that_goes_away_and_ends_with_an_interrupt()
    {
        using MemoryStream output = new();
        await using StringWriter error = new();
        using CancellationTokenSource interrupt = new();
        Queue<long?> committed = new([0, null, 90]);

        await new LagWatch(new Terminal { Input = Stream.Null, Output = output, Error = error }, OutputFormat.Plain)
            .RunAsync(MeasureAsync, TimeSpan.FromMilliseconds(1), long.MaxValue, interrupt.Token);

        Encoding.UTF8.GetString(output.ToArray()).ShouldMatch(@"(?s)lag 100\n.*lag 10, shrinks by [\d.]+ a second, gone in");
        error.ToString().ShouldContain("Gone. Trying again.");

        async Task<List<PartitionLag>> MeasureAsync()
        {
            long offset = committed.Dequeue() ?? throw new StreamHouseException(StreamHouseErrorCode.Unavailable, "Gone.", isRetriable: true);
            await (committed.Count == 0 ? interrupt.CancelAsync() : Task.CompletedTask);
            return [new PartitionLag(new("orders", 0), offset, 0, 100, 100 - offset, null)];
        }
    }
}
