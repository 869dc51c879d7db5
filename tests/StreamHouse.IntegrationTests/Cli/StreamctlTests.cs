using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using StreamHouse.Cli;
using StreamHouse.Cli.Shell;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Cli;

/// <summary>Runs streamctl against a real server.</summary>
public sealed class StreamctlTests : IAsyncLifetime
{
    private EmbeddedServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await TestSite.Quiet.StartEmbeddedAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    [Quick]
    public async Task Topics_are_created_listed_described_altered_and_deleted()
    {
        CliRun created = await RunAsync("topic", "create", "orders", "--partitions", "3", "--config", "retention.ms=60000");
        created.ExitCode.ShouldBe(ExitCode.Success, created.Error);
        created.Output.ShouldBe("Created topic orders with 3 partitions, durability local.\n");

        JsonElement listed = (await RunAsync("topic", "list", "-o", "json")).Json;
        listed.GetArrayLength().ShouldBe(1);
        listed[0].GetProperty("name").GetString().ShouldBe("orders");
        listed[0].GetProperty("partitions").GetInt32().ShouldBe(3);
        listed[0].GetProperty("config").GetProperty("retention.ms").GetString().ShouldBe("60000");

        (await RunAsync("topic", "alter", "orders", "--reset", "retention.ms", "--partitions", "5")).ExitCode.ShouldBe(ExitCode.Success);
        JsonElement described = (await RunAsync("topic", "describe", "orders", "-o", "json")).Json;
        described.GetProperty("partitionStates").GetArrayLength().ShouldBe(5);
        described.GetProperty("config").EnumerateObject().ShouldBeEmpty();
        described.GetProperty("effectiveConfig").GetProperty("retention.ms").GetString().ShouldBe("604800000");

        (await RunAsync("topic", "delete", "orders")).Output.ShouldBe("Deleted topic orders.\n");
        (await RunAsync("topic", "list", "-o", "json")).Json.GetArrayLength().ShouldBe(0);
    }

    [Fact]
    [Quick]
    public async Task Exit_codes_tell_what_is_wrong()
    {
        await RunAsync("topic", "create", "there");

        CliRun again = await RunAsync("topic", "create", "there");
        again.ExitCode.ShouldBe(ExitCode.AlreadyExists);
        again.Error.ShouldContain("--if-not-exists");
        (await RunAsync("topic", "create", "there", "--if-not-exists")).ExitCode.ShouldBe(ExitCode.Success);
        (await RunAsync("topic", "create", "no/slash")).ExitCode.ShouldBe(ExitCode.Usage);
        (await RunAsync("topic", "create", "x", "--config", "no.such=1")).ExitCode.ShouldBe(ExitCode.Usage);
        foreach (string[] unknown in (string[][])[["topic", "describe"], ["topic", "delete"], ["consume"], ["produce"], ["offsets"], ["segment", "list"], ["bench", "consume"]])
        {
            string[] args = unknown[0] == "produce" ? [.. unknown, "nowhere", "x"] : [.. unknown, "nowhere"];
            CliRun run = await RunAsync(args);
            run.ExitCode.ShouldBe(ExitCode.NotFound, string.Join(' ', args) + run.Error);
            run.Error.ShouldContain("topic create", customMessage: string.Join(' ', args));
        }
        (await RunAsync("topic", "delete", "nowhere", "--if-exists")).ExitCode.ShouldBe(ExitCode.Success);
        CliRun partition = await RunAsync("consume", "there", "--partition", "7");
        partition.ExitCode.ShouldBe(ExitCode.NotFound);
        partition.Error.ShouldContain("'there'");
        (await RunAsync("consume", "there", "--offset", "10")).ExitCode.ShouldBe(ExitCode.NotFound);
        (await RunAsync("produce", "there", "x", "--partition", "7")).ExitCode.ShouldBe(ExitCode.NotFound);
    }

    [Fact]
    public async Task Similar_names_are_suggested()
    {
        await RunAsync("topic", "create", "orders");
        await RunAsync("group", "reset-offsets", "billing", "--topic", "orders", "--to-latest", "--execute");

        (await RunAsync("consume", "ordres")).Error.ShouldContain("Did you mean 'orders'?");
        (await RunAsync("group", "reset-offsets", "billing", "--topic", "order:0", "--to-latest")).Error.ShouldContain("Did you mean 'orders'?");
        (await RunAsync("group", "lag", "biling")).Error.ShouldContain("Did you mean 'billing'?");
        (await RunAsync("consume", "nothing-like-it")).Error.ShouldNotContain("Did you mean");
    }

    [Fact]
    [Quick]
    public async Task Oldest_records_are_trimmed_on_request()
    {
        await RunAsync("topic", "create", "t", "-p", "2");
        await RunAsync("produce", "t", "--partition", "0", "a", "b", "c");
        await RunAsync("produce", "t", "--partition", "1", "--value", "d");

        CliRun planned = await RunAsync("topic", "trim", "t", "--before-offset", "2", "--dry-run");
        planned.ExitCode.ShouldBe(ExitCode.Success, planned.Error);
        planned.Error.ShouldContain("Nothing was deleted");
        (await RunAsync("consume", "t", "-o", "raw")).Lines.Length.ShouldBe(4, "A dry run deletes nothing.");

        JsonElement trimmed = (await RunAsync("topic", "trim", "t", "--before-offset", "2", "--partition", "0", "-o", "json")).Json;
        trimmed.GetProperty("executed").GetBoolean().ShouldBeTrue();
        trimmed.GetProperty("partitions").GetArrayLength().ShouldBe(1);
        trimmed.GetProperty("partitions")[0].GetProperty("earliest").GetInt32().ShouldBe(2);
        (await RunAsync("consume", "t", "-o", "raw")).Lines.Order().ShouldBe(["c", "d"]);

        CliRun typo = await RunAsync("topic", "trim", "t", "--before-offset", "99", "--partition", "0");
        typo.ExitCode.ShouldBe(ExitCode.NotFound);
        typo.Error.ShouldContain("No partition of t reaches offset 99: the last one ends at 3. Nothing was deleted.");
        (await RunAsync("consume", "t", "-o", "raw")).Lines.Length.ShouldBe(2);

        (await RunAsync("topic", "trim", "t", "--before-time", "1h")).ExitCode.ShouldBe(ExitCode.Success);
        (await RunAsync("consume", "t", "-o", "raw")).Lines.Length.ShouldBe(2, "All records are younger.");
        (await RunAsync("topic", "trim", "t", "--all")).ExitCode.ShouldBe(ExitCode.Success);
        (await RunAsync("consume", "t", "-o", "raw")).Lines.ShouldBeEmpty();
        (await RunAsync("topic", "trim", "t", "--all", "--partition", "7")).ExitCode.ShouldBe(ExitCode.NotFound);
    }

    [Fact]
    public async Task A_topic_can_be_checked_without_being_created()
    {
        CliRun checkedOnly = await RunAsync("topic", "create", "planned", "-p", "2", "--dry-run");

        checkedOnly.ExitCode.ShouldBe(ExitCode.Success, checkedOnly.Error);
        checkedOnly.Output.ShouldBe("Can create topic planned with 2 partitions, durability local.\n");
        (await RunAsync("topic", "describe", "planned")).ExitCode.ShouldBe(ExitCode.NotFound);
    }

    [Fact]
    public async Task A_compacted_topic_says_that_retention_has_no_effect()
    {
        (await RunAsync("topic", "create", "state", "-c", "cleanup.policy=compact")).Error.ShouldBeEmpty();

        JsonElement described = (await RunAsync("topic", "describe", "state", "-o", "json")).Json;

        string?[] unused = [.. described.GetProperty("unusedConfig").EnumerateArray().Select(name => name.GetString())];
        unused.ShouldContain("retention.ms");
        unused.ShouldContain("retention.bytes");
    }

    [Fact]
    public async Task A_copy_keeps_null_and_empty_values_apart()
    {
        await RunAsync("topic", "create", "from", "-p", "1");
        await RunAsync("topic", "create", "to", "-p", "1");
        await RunAsync("produce", "from", "a:1", "a:NULL", "b:", "--key-separator", ":", "--null", "NULL");

        CliRun raw = await RunAsync("consume", "from", "-o", "raw", "--key-separator", ":", "--null", "NULL");
        raw.Lines.ShouldBe(["a:1", "a:NULL", "b:"]);
        await RunAsync(["produce", "to", .. raw.Lines, "--key-separator", ":", "--null", "NULL"]);

        string[] copied = [.. (await RunAsync("consume", "to", "-o", "json")).Lines.Select(l => JsonElement.Parse(l).GetProperty("value").GetRawText())];
        copied.ShouldBe(["\"1\"", "null", "\"\""]);
    }

    [Fact]
    public async Task An_address_with_TLS_gets_the_one_without()
    {
        CliRun run = await CliRun.RunAsync(new UriBuilder(_server.Grpc) { Scheme = "https" }.Uri, "topic", "list");

        run.ExitCode.ShouldBe(ExitCode.Unreachable);
        run.Error.ShouldContain("does not use TLS");
        run.Error.ShouldContain($"--addr {_server.Grpc.ToString().TrimEnd('/')}.");
    }

    [Fact]
    public async Task Wrong_port_is_named_with_the_right_one()
    {
        CliRun http = await CliRun.RunAsync(_server.Http, "topic", "list");
        http.ExitCode.ShouldBe(ExitCode.Unreachable);
        http.Error.ShouldContain($"Port {_server.Http.Port} of 127.0.0.1 is not a gRPC port");
        http.Error.ShouldContain($"--addr {_server.Grpc.ToString().TrimEnd('/')}.");
        (await CliRun.RunAsync(new Uri($"http://{_server.Kafka}"), "topic", "list")).Error.ShouldContain("is not a gRPC port");

        CliRun unknown = await CliRun.RunAsync(new Uri("http://no-such-host.invalid"), "topic", "list");
        unknown.ExitCode.ShouldBe(ExitCode.Unreachable);
        unknown.Error.ShouldContain("host name 'no-such-host.invalid' cannot be resolved");
    }

    [Fact]
    [Long("It starts processes for a rare setting or fault.")]
    public async Task A_slow_server_gets_the_whole_timeout()
    {
        await using ServerProcess slow = await TestSite.Quiet.StartProcessAsync();
        slow.Signal(19);
        Task<CliRun> listing = CliRun.RunAsync(slow.Grpc, "topic", "list", "--timeout", "1m");
        await RealTime.PassAsync(TimeSpan.FromSeconds(6), TestContext.Current.CancellationToken);
        slow.Signal(18);

        CliRun run = await listing;
        run.ExitCode.ShouldBe(ExitCode.Success, run.Error);
    }

    [Fact]
    public async Task Unreachable_server_is_told_at_once_with_what_to_do()
    {
        CliRun run = await CliRun.RunAsync(new Uri("http://127.0.0.1:1"), "topic", "list");

        run.ExitCode.ShouldBe(ExitCode.Unreachable);
        run.Error.ShouldContain("http://127.0.0.1:1");
        run.Error.ShouldContain("Start a server with 'streamhouse'");
        run.Output.ShouldBeEmpty();
    }

    [Fact]
    [Quick]
    public async Task Keys_headers_and_nulls_from_standard_input_come_out_as_json()
    {
        await RunAsync("topic", "create", "t", "-p", "1");
        byte[] input = [.. "a:1\nb:\r\n:nothing\nnil:nil\nx:"u8, 0xFF, .. "\nlast:no end"u8];

        CliRun produced = await RunAsync(
            input, "produce", "t", "--input", "raw", "--key-separator", ":", "--null", "nil", "-H", "from=test", "-H", "empty=", "-o", "json");
        CliRun consumed = await RunAsync("consume", "t", "--output", "json");

        produced.Json.GetProperty("records").GetInt32().ShouldBe(6);
        produced.Json.GetProperty("partitions")[0].GetProperty("lastOffset").GetInt32().ShouldBe(5);
        JsonElement[] records = [.. consumed.Lines.Select(l => JsonElement.Parse(l))];
        records.Select(r => r.GetProperty("offset").GetInt32()).ShouldBe([0, 1, 2, 3, 4, 5]);
        records.Select(r => r.GetProperty("key").GetString()).ShouldBe(["a", "b", "", null, "x", "last"]);
        records.Where((_, i) => i != 4).Select(r => r.GetProperty("value").GetString()).ShouldBe(["1", "", "nothing", null, "no end"]);
        records[4].TryGetProperty("value", out _).ShouldBeFalse();
        records[4].GetProperty("valueBase64").GetBytesFromBase64().ShouldBe([0xFF]);
        records[0].GetProperty("headers").GetRawText().ShouldBe("""[{"name":"from","value":"test"},{"name":"empty","value":""}]""");
        records[0].GetProperty("topic").GetString().ShouldBe("t");
        records[0].GetProperty("timestampMs").GetInt64().ShouldBeInRange(1_700_000_000_000, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
    }

    [Fact]
    public async Task File_comes_out_raw_byte_for_byte()
    {
        await RunAsync("topic", "create", "t", "-p", "1");
        using TempFile file = new();
        byte[] lines = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(0, 20_000).Select(i => string.Create(CultureInfo.InvariantCulture, $"line {i} é\n"))));
        await File.WriteAllBytesAsync(file.Path, lines, TestContext.Current.CancellationToken);
        foreach (string codec in (string[])["none", "gzip", "zstd"])
        {
            CliRun produced = await RunAsync("produce", "t", "--file", file.Path, "--compression", codec);
            produced.ExitCode.ShouldBe(ExitCode.Success, produced.Error);
        }

        CliRun consumed = await RunAsync("consume", "t", "--output", "raw");

        consumed.OutputBytes.ShouldBe([.. lines, .. lines, .. lines]);
    }

    [Fact]
    [Quick]
    public async Task Reading_starts_where_it_is_told_and_ends_at_the_limit()
    {
        await RunAsync("topic", "create", "t", "-p", "2");
        await RunAsync("produce", "t", "--partition", "0", "a", "b", "c");
        await RunAsync("produce", "t", "--partition", "1", "d");
        long between = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + 1;
        await Eventually.TrueAsync(() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() >= between);
        await RunAsync("produce", "t", "--partition", "0", "e");

        (await RunAsync("consume", "t", "-o", "raw", "--partition", "0")).Lines.ShouldBe(["a", "b", "c", "e"]);
        (await RunAsync("consume", "t", "-o", "raw", "--partition", "0", "--offset", "2")).Lines.ShouldBe(["c", "e"]);
        (await RunAsync("consume", "t", "-o", "raw", "--partition", "0", "--offset", "4")).Lines.ShouldBeEmpty();
        (await RunAsync("consume", "t", "-o", "raw", "--partition", "0", "--limit", "2")).Lines.ShouldBe(["a", "b"]);
        (await RunAsync("consume", "t", "-o", "raw", "--since", between.ToString(CultureInfo.InvariantCulture))).Lines.ShouldBe(["e"]);
        (await RunAsync("consume", "t", "-o", "raw", "--since", "1h")).Lines.Order().ShouldBe(["a", "b", "c", "d", "e"]);
        JsonElement offsets = (await RunAsync("offsets", "t", "--time", between.ToString(CultureInfo.InvariantCulture), "-o", "json")).Json;
        offsets.EnumerateArray().Select(o => (o.GetProperty("earliest").GetInt32(), o.GetProperty("latest").GetInt32(), o.GetProperty("atTime").GetInt32()))
            .ShouldBe([(0, 4, 3), (0, 1, -1)]);
    }

    [Fact]
    public async Task Following_shows_what_comes_and_ends_cleanly_when_interrupted()
    {
        await RunAsync("topic", "create", "t", "--partitions", "1");
        await RunAsync("produce", "t", "before");
        using CancellationTokenSource interrupt = new();
        Pipe output = new();
        using StreamReader lines = new(output.Reader.AsStream());
        await using StringWriter error = new();
        Terminal terminal = new() { Input = Stream.Null, Output = output.Writer.AsStream(), Error = error };
        string[] fromEnd = ["consume", "t", "--from-end", "--output", "raw", "--addr", _server.Grpc.Authority];
        Task<int> following = Streamctl.RunAsync(fromEnd, terminal, interrupt.Token);
        Task<CliRun> limited = RunAsync("consume", "t", "--follow", "--limit", "2", "--output", "raw");

        // Nothing shows when the command has found the end, so records come until it prints one.
        Task<string?> first = lines.ReadLineAsync();
        while (!first.IsCompleted && !following.IsCompleted)
        {
            await RunAsync("produce", "t", "after");
        }
        await interrupt.CancelAsync();

        (await following).ShouldBe(ExitCode.Success, error.ToString());
        (await first).ShouldBe("after");
        CliRun ofLimited = await limited.WaitAsync(Eventually.Limit, TestContext.Current.CancellationToken);
        ofLimited.Lines.ShouldBe(["before", "after"]);
        ofLimited.ExitCode.ShouldBe(ExitCode.Success);
    }

    [Theory]
    [InlineData("--latency", "10", JsonValueKind.Object)]
    [InlineData("--latency", "20", JsonValueKind.Null)]
    [InlineData("--one-at-a-time", "20", JsonValueKind.Null)]
    public async Task Bench_measures_the_latency_only_after_the_warm_up(string mode, string warmUp, JsonValueKind latency)
    {
        await RunAsync("topic", "create", "t");

        JsonElement result = (await RunAsync("bench", "produce", "t", "--count", "20", mode, "--warm-up", warmUp, "-o", "json")).Json;

        (result.GetProperty("records").GetInt64(), result.GetProperty("latencyMs").ValueKind).ShouldBe((20, latency));
    }

    [Fact]
    public async Task Bench_tells_throughput_and_latency_as_json()
    {
        await RunAsync("topic", "create", "t", "-p", "3");

        JsonElement all = (await RunAsync("bench", "produce", "t", "--count", "20000", "--size", "50", "-o", "json")).Json;
        JsonElement paced = (await RunAsync("bench", "produce", "t", "--count", "500", "--rate", "1000", "-o", "json")).Json;
        JsonElement single = (await RunAsync("bench", "produce", "t", "--count", "50", "--one-at-a-time", "-o", "json")).Json;
        JsonElement read = (await RunAsync("bench", "consume", "t", "--count", "20550", "-o", "json")).Json;

        all.GetProperty("records").GetInt64().ShouldBe(20_000);
        all.GetProperty("bytes").GetInt64().ShouldBe(1_000_000);
        all.GetProperty("latencyMs").GetProperty("p50").GetDouble().ShouldBeGreaterThan(0);
        paced.GetProperty("latencyMs").GetProperty("p99").GetDouble().ShouldBeGreaterThan(0);
        paced.GetProperty("seconds").GetDouble().ShouldBeGreaterThanOrEqualTo(0.45);
        paced.GetProperty("seconds").GetDouble().ShouldBeLessInLongRun(5);
        single.GetProperty("records").GetInt64().ShouldBe(50);
        single.GetProperty("latencyMs").GetProperty("max").GetDouble()
            .ShouldBeGreaterThanOrEqualTo(single.GetProperty("latencyMs").GetProperty("p50").GetDouble());
        read.GetProperty("records").GetInt64().ShouldBe(20_550);
        read.GetProperty("bytes").GetInt64().ShouldBe(1_000_000 + (550 * 100));
    }

    [Fact]
    [Quick]
    public async Task Status_names_the_server_and_its_folder()
    {
        JsonElement status = (await RunAsync("status", "-o", "json")).Json;

        status.GetProperty("mode").GetString().ShouldBe("unified");
        status.GetProperty("dataDirectory").GetString().ShouldBe(_server.DataFolder);
        status.GetProperty("listeners").GetProperty("grpc").GetString().ShouldNotBeNullOrEmpty();
        (await RunAsync("status")).Output.ShouldContain(_server.DataFolder);
    }

    [Fact]
    public async Task Status_measures_what_the_server_holds()
    {
        await RunAsync("topic", "create", "t", "-p", "1", "--durability", "object");
        await RunAsync("produce", "t", "a", "b", "c");
        await RunAsync("group", "reset-offsets", "billing", "--topic", "t", "--to-offset", "1", "--execute");
        await RunAsync("group", "reset-offsets", "audit", "--topic", "t", "--to-latest", "--execute");

        // A busy server may notice late that the command before has disconnected.
        JsonElement status = await Eventually.ValueAsync(ReadAsync, s => s.GetProperty("connections").GetProperty("grpc").GetInt32() == 1);

        status.GetProperty("isReady").GetBoolean().ShouldBeTrue();
        status.GetProperty("connections").GetProperty("kafka-internal").GetInt32().ShouldBe(0);
        status.GetProperty("groups").GetProperty("count").GetInt32().ShouldBe(2);
        status.GetProperty("groups").GetProperty("lag").GetInt64().ShouldBe(2);
        status.GetProperty("groups").GetProperty("slowest").GetString().ShouldBe("billing");
        long stored = Directory.EnumerateFiles(_server.DataFolder, "*.seg", SearchOption.AllDirectories).Sum(file => new FileInfo(file).Length);
        status.GetProperty("objects").GetProperty("bytes").GetInt64().ShouldBe(stored);
        status.GetProperty("diskFreeBytes").GetInt64().ShouldBeInRange(1, status.GetProperty("diskBytes").GetInt64());
        string[] lines = (await RunAsync("status")).Lines;
        int column = lines[0].IndexOf(lines[0].Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], StringComparison.Ordinal);
        lines.ShouldAllBe(line => line[column - 1] == ' ' && line[column] != ' ', "The values stand in one column.");
        lines.ShouldContain(line => line.StartsWith("groups ", StringComparison.Ordinal) && line.Contains("lag 2 records, most in billing (2)"));

        async Task<JsonElement> ReadAsync() => (await RunAsync("status", "-o", "json")).Json;
    }

    private Task<CliRun> RunAsync(params string[] args) => CliRun.RunAsync(_server.Grpc, args);

    private Task<CliRun> RunAsync(byte[] input, params string[] args) => CliRun.RunAsync(_server.Grpc, input, args, TestContext.Current.CancellationToken);
}
