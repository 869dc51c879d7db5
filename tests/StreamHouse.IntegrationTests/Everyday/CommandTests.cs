using System.Text;
using System.Text.Json.Nodes;
using StreamHouse.Cli;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Everyday;

public sealed class CommandTests(EverydayServer server) : EverydayTest(server)
{
    [Theory]
    [InlineData("delete", "This deletes 3 records")]
    [InlineData("trim --before-offset 2", "This deletes 2 records")]
    [InlineData("alter -c retention.ms=3", "A retention of 3 ms deletes 3 records")]
    [InlineData("alter -c retention.ms=3d", "A retention of 3 d deletes 2 records")]
    [InlineData("alter --reset retention.ms", "A retention of 7 d deletes 1 record")]
    [InlineData("alter -c retention.bytes=1B", "deletes about 3 records")]
    [InlineData("alter -c cleanup.policy=compact", "among 3 records")]
    [InlineData("alter --partitions 2", "which has 3 records")]
    public async Task Deletion_says_how_many_and_asks_on_a_terminal(string command, string loss)
    {
        string topic = await TopicAsync(1, "retention.ms=30d");
        await RunAsync("produce", topic, "-i", "json", """{"value":1,"timestamp":"9d"}""", """{"value":2,"timestamp":"5d"}""", """{"value":3}""");
        string[] args = ["topic", .. command.Split(' '), topic];

        CliRun declined = await AnswerAsync("\n", args);

        declined.Error.ShouldMatch($"(?s){loss}.*Continue.*Nothing was changed");
        (declined.ExitCode, (await ReadAsync(topic)).Length).ShouldBe((1, 3));
        (await Client.Admin.GetTopicAsync(topic, Ct)).Topic.Config.Values.ShouldBe(["2592000000"]);
        (await AnswerAsync("", "topic", "alter", topic, "-c", "retention.ms=20d", "-c", "retention.bytes=1GB")).Error.ShouldBe("");
        (await AnswerAsync("Y\r\n", args)).ExitCode.ShouldBe(0);
        (await AnswerAsync("", "topic", "delete", topic, "--if-exists", "--yes")).ExitCode.ShouldBe(0);
    }

    [Fact]
    public async Task Topic_that_stops_taking_letters_says_what_the_ordinary_retention_deletes()
    {
        string topic = await TopicAsync(1, "errors.deadletterqueue.group.enable=true");
        await RunAsync("produce", topic, "-i", "json", """{"value":1,"timestamp":"9d"}""");

        CliRun declined = await AnswerAsync("\n", "topic", "alter", topic, "--reset", "errors.deadletterqueue.group.enable");

        declined.Error.ShouldMatch("(?s)A retention of 7 d deletes.*Nothing was changed");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Abort_ends_an_open_transaction_and_no_later_one(bool hasRecords)
    {
        string topic = await TopicAsync();
        await using Producer producer = Client.CreateProducer(new() { TransactionalId = topic });
        await using Consumer consumer = Client.CreateConsumer(new() { Group = topic });
        consumer.Assign(topic, ConsumerStart.At(0), [0]);
        await using ProducerTransaction open = await producer.BeginTransactionAsync(Ct);
        await (hasRecords ? producer.SendAsync(topic, "discarded").AsTask() : open.SendOffsetsAsync(consumer, Ct));
        await RunAsync("produce", topic, "kept");
        TransactionInfo earlier = (await Client.Admin.DescribeTransactionAsync(topic, Ct))! with { StartedAt = DateTimeOffset.UnixEpoch };
        await Should.ThrowAsync<StreamHouseException>(Client.Admin.AbortTransactionAsync(earlier, Ct));
        (await AnswerAsync("n\n", "transaction", "abort", topic)).ExitCode.ShouldBe(1);

        (await RunAsync("transaction", "abort", topic)).Output.ShouldContain("Abort");

        (await ReadAsync(topic)).ShouldBe(["|kept"]);
        (await Client.Admin.FetchGroupOffsetsAsync(topic, ct: Ct)).ShouldBeEmpty();
        await Should.ThrowAsync<StreamHouseException>(open.CommitAsync(Ct));
        (await RunAsync("transaction", "abort", topic)).Error.ShouldContain("is not open");
        (await RunAsync("transaction", "abort", "nobody")).ExitCode.ShouldBe(3);
    }

    [Fact]
    public async Task Question_goes_to_the_screen_if_the_messages_go_to_a_file()
    {
        (string topic, MemoryStream screen) = (await TopicAsync(), new());
        await RunAsync("produce", topic, "a");
        Terminal terminal =
            new() { Input = Stream.Null, Output = screen, Error = TextWriter.Null, IsInputInteractive = true, IsOutputInteractive = true };

        (await Streamctl.RunAsync(["topic", "delete", topic, "--addr", $"{Server.Grpc}"], terminal, Ct)).ShouldBe(1);

        Encoding.UTF8.GetString(screen.ToArray()).ShouldMatch("deletes 1 record .* Continue");
    }

    [Fact]
    public async Task Names_of_clients_stay_text()
    {
        const string Name = "x\e[2J\nforged\u202E";
        string topic = await TopicAsync();
        await RunAsync("produce", topic, "a", "b");
        await using Producer producer = Client.CreateProducer(new() { TransactionalId = Name });
        await producer.InitTransactionsAsync(Ct);
        await using Consumer consumer = Client.CreateConsumer(new() { Group = Name, Membership = new() { ClientId = Name } });
        consumer.Subscribe([topic]);
        await consumer.FirstAsync(Ct);
        await consumer.CommitAsync(Ct);
        string[][] commands =
        [
            ["group", "list"], ["group", "describe", Name], ["group", "lag", Name], ["group", "delete", Name], ["group", "describe", Name + "?"],
            ["transaction", "list"], ["transaction", "describe", Name],
        ];

        foreach (string[] command in commands)
        {
            CliRun run = await RunAsync(command);
            (run.Output + run.Error).ShouldContain(@"x\u{1B}[2J\nforged\u{202E}");
            (run.Output + run.Error).ShouldNotMatch("\e|\nforged|\u202E");
        }
    }

    [Fact]
    public async Task Commands_take_capitals_and_units_and_print_the_time_that_they_have_understood()
    {
        string topic = await TopicAsync();

        await using EmbeddedServer secured = await TestSite.Quiet
            .With("Security:Logins=true", "Security:AllowAnonymous=true", "Security:SuperUsers=ANONYMOUS")
            .StartEmbeddedAsync();
        (await CliRun.RunAsync(secured.Grpc, "acl", "add", "alice", "Read, DESCRIBE_CONFIGS", "--topic", topic))
            .Output.ShouldContain("describe-configs");
        (await PipeAsync(Utf8("\uFEFFalice-secret\r\n"), "user", "add", "alice")).Output.ShouldEndWith(".\n");
        (await RunAsync("quota", "set", "--for-user", "alice", "producer_byte_rate=1 MiB/s")).Output.ShouldContain("1048576");
        (await RunAsync("consume", topic, "--since", "13.04.2026 14:05")).Error.ShouldStartWith("--since is 2026-04-13T14:05:00.000Z.");
        (await RunAsync("group", "reset-offsets", "g", "--to-time", "1798302700")).Error.ShouldContain("looks like seconds");
        (await Http.GetAsync($"/v1/topics/{topic}/partitions/0/records?maxBytes=1MiB&wait=0.01 sec&timestamp=15m", Ct)).EnsureSuccessStatusCode();
        (await (await Http.GetAsync($"/v1/topics/{topic}/records?since=03.04.2026", Ct)).Content.ReadAsStringAsync(Ct)).ShouldContain("ambiguous");
    }

    [Theory]
    [InlineData("text=München", "0")]
    [InlineData("text=O'Neil", "0")]
    [InlineData("text=münchen", "")]
    [InlineData("text=MÜNCHEN&ignoreCase=true", "0")]
    [InlineData("regex=m.nchen&ignoreCase=true", "0")]
    [InlineData("key=k-1", "0 1")]
    [InlineData("key=K-1&exactKey=true&ignoreCase=true", "0")]
    [InlineData("key=258&exactKey=true", "2")]
    [InlineData("header=source: web", "0")]
    [InlineData("header=app:id", "1")]
    public async Task Search_finds_what_people_see(string query, string offsets)
    {
        string topic = await TopicAsync();
        await RunAsync("produce", topic, "-k", "k-1", "-H", "source = web", """{"name":"O\u0027Neil","city":"M\u00FCnchen"}""");
        await RunAsync("produce", topic, "-k", "k-10", "-H", "app:id=1", "other");
        await RunAsync("produce", topic, "-i", "json", """{"keyBase64":"AAABAg==","value":""}""");

        JsonNode page = JsonNode.Parse(await Http.GetStringAsync($"/v1/topics/{topic}/records?order=oldest&{query}", Ct))!;

        string.Join(' ', page["records"]!.AsArray().Select(record => record!["offset"])).ShouldBe(offsets);
    }

    [Theory]
    [InlineData("other.example:8080", "Accept", "*/*", 403)]
    [InlineData("other.example", "Origin", "http://other.example", 403)]
    [InlineData("other", "Accept-Language", "en", 403)]
    [InlineData("other", "Accept-Language", "", 403)]
    [InlineData("a.xn--0.example", "Accept", "*/*", 403)]
    [InlineData("localhost.other.example", "Accept-Language", "en", 403)]
    [InlineData("streamhouse:8080", "User-Agent", "curl/8", 200)]
    [InlineData("other.example", "X-Forwarded-For", "10.0.0.1", 200)]
    [InlineData("streams.example.org", "Accept-Language", "en", 200)]
    [InlineData("localhost", "Accept-Language", "en", 200)]
    [InlineData("[::1]:8080", "Accept-Language", "en", 200)]
    public async Task Page_under_a_foreign_name_is_refused_and_programs_are_not(string host, string header, string value, int status)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, "/v1/topics") { Headers = { Host = host } };
        request.Headers.TryAddWithoutValidation(header, value);

        ((int)(await Http.SendAsync(request, Ct)).StatusCode).ShouldBe(status);
    }

    [Fact]
    public async Task Server_prefers_its_own_file_and_passes_over_that_of_another_program()
    {
        string folder = Directory.CreateDirectory(Path.Combine(Server.DataFolder, "project")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "appsettings.json"), """{"Serilog":{"Using":[]}}""", Ct);
        (await CheckAsync()).ExitCode.ShouldBe(0);

        await File.WriteAllTextAsync(Path.Combine(folder, "appsettings.json"), """{"LogLevel":"theirs"}""", Ct);
        await File.WriteAllTextAsync(Path.Combine(folder, "streamhouse.json"), """{"LogLevel":"ours"}""", Ct);

        (await CheckAsync()).Error.ShouldContain("'ours'");

        Task<ToolRun> CheckAsync() => Tool.RunAsync(ServerProcess.Executable, ["--check"], "", folder);
    }
}
