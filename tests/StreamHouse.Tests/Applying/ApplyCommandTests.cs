using System.Text;
using StreamHouse.Cli.Applying;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Cli.Schemas;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Applying;

public sealed class ApplyCommandTests : ApplyRig
{
    [Fact]
    public async Task File_is_applied_once_and_its_export_builds_the_same_state()
    {
        string before = await ExportAsync();
        CommandRun planned = await ApplyAsync(Sample, "--dry-run");
        (await ExportAsync()).ShouldBe(before);

        Save("wide.yaml", Sample.ReplaceLineEndings("\r\n"), Encoding.Unicode);
        (await RunAsync("apply -f @wide.yaml")).Output.ShouldBe(planned.Output);

        planned.Error.ShouldContain("The rights are skipped");
        (await Client.Admin.GetTopicAsync("payments", Ct)).Topic.Config["retention.ms"].ShouldBe("259200000");
        (await Client.Admin.GetTopicAsync("no", Ct)).Topic.Config.Values.ShouldBe(["compact,delete", "2097152", "86400000"], ignoreOrder: true);
        (await Client.Admin.GetTopicAsync("010", Ct)).Topic.Partitions.ShouldBe(2);
        (await Registry.GetVersionAsync("payments-value", ct: Ct)).Definition.References.Single().Version.ShouldBe(1);
        (await Client.Queues.DescribeAsync("payments", "café", Ct)).Settings["streamhouse.retry.backoff.ms"].ShouldBe("5000");
        (await Client.Security.ListQuotasAsync(Ct)).Single().Values["producer_byte_rate"].ShouldBe(10_000_000);
        (await ApplyAsync(Sample, "-o json")).Json["changes"]!.AsArray().ShouldBeEmpty();

        foreach (string name in new[] { "a\e[2J\u202E\U000E0001😀", " two\nlines ", "null", "a: \"b\" #c" })
        {
            await Client.Queues.CreateAsync("orders", name, ct: Ct);
        }
        await ExportShouldChangeNothingAsync();
        string export = await ExportAsync();
        await using EmbeddedServer other = await TestSite.Quiet.StartEmbeddedAsync();
        Use(other.Endpoints.Grpc);
        (export + (await ApplyAsync(export)).Output).ShouldNotContain('\e');
        (await ExportAsync()).ShouldBe(export);
    }

    [Fact]
    public async Task All_conflicts_are_named_and_nothing_changes()
    {
        await ApplyAsync(Sample);
        await Client.Admin.CommitGroupOffsetsAsync("readers", [new("orders", 0, 0)], Ct);
        Save("sum.avsc", "\"string\"");
        string before = await ExportAsync();

        CommandRun run = await ApplyAsync(
            """
            topics:
              - name: a.b
              - name: a_b
              - name: payments
                partitions: 2
                durability: object
                settings: {streamhouse.merge: lww}
            schemas: [{subject: sum, file: sum.avsc}]
            mirrors: [{topic: copy, link: nowhere}]
            queues:
              - {topic: missing, group: g}
              - {topic: orders, group: readers}
            """,
            exits: ExitCode.Usage);

        string[] causes =
            ["3: .*collides", "5: .*only grow", "6: .*durability", "7: .*merge", "8: .*incompatible", "9: .*link", "11: .*exist", "12: .*consumer"];
        Array.ForEach(causes, cause => run.Error.ShouldMatch($"s.yaml:{cause}"));
        (await ExportAsync()).ShouldBe(before);
    }

    [Fact]
    public async Task Every_loss_needs_consent()
    {
        await ApplyAsync("topics: [{name: orders, settings: {retention.ms: forever}}]");
        ApplyFileRequest whileEmpty = new() { Text = "topics: []", FileName = "s.yaml", Prune = true, DryRun = true };
        (await Client.ApplyAsync(whileEmpty, Ct)).Changes.Single().Loss.ShouldBeEmpty();
        await RunAsync("produce orders --key k one two");
        string before = await ExportAsync();

        whileEmpty.DryRun = false;
        (await Client.ApplyAsync(whileEmpty, Ct)).Problems.Single().Message.ShouldContain("not confirmed");
        foreach (string settings in new[] { "", "retention.ms: -1, retention.bytes: 1", "cleanup.policy: compact", "retention.ms: 1h" })
        {
            string file = "topics: [{name: added}, {name: orders, settings: {" + settings + "}}]";
            (await ApplyAsync(file, "--prune", ExitCode.Failure)).Error.ShouldMatch("(?s)orders, which has 2 records.*--yes");
        }
        await RunAsync("apply -f @s.yaml", "n\n", ExitCode.Failure, isInteractive: true);
        (await ExportAsync()).ShouldBe(before);

        (await RunAsync("apply -f @s.yaml", "y\n", isInteractive: true)).Output.ShouldContain("retention.ms no limit -> 1 h");
        await ApplyAsync("topics: [{name: orders, settings: {streamhouse.cleanup.paused: on}}]");
        (await ApplyAsync("topics: [{name: orders}]", "--prune")).Output.ShouldNotContain("paused");
        await ApplyAsync("topics: [{name: orders, settings: {streamhouse.cleanup.paused: off}}]", exits: ExitCode.Failure);
    }

    [Fact]
    public async Task More_partitions_need_consent_once_the_topic_has_records()
    {
        await ApplyAsync("topics: [{name: keyed, partitions: 1}]");
        await ApplyAsync("topics: [{name: keyed, partitions: 2}]");
        await RunAsync("produce keyed --key k one");

        CommandRun refused = await ApplyAsync("topics: [{name: keyed, partitions: 3}]", exits: ExitCode.Failure);

        refused.Error.ShouldMatch("(?s)move the keys of keyed, which has 1 record.*--yes");
        (await Client.Admin.GetTopicAsync("keyed", Ct)).Topic.Partitions.ShouldBe(2);
        (await RunAsync("apply -f @s.yaml --yes")).Output.ShouldContain("partitions 2 -> 3");
    }

    [Fact]
    public async Task One_server_takes_the_file_of_a_cluster()
    {
        const string File = "topics: [{name: a, replicationFactor: 3}, {name: b, durability: quorum, replicationFactor: 3}]";

        CommandRun first = await ApplyAsync(File);

        first.Lines.ShouldBe(["create topic a", "create topic b"]);
        first.Error.ShouldContain("The factor is ignored");
        (await ApplyAsync(File)).Output.ShouldBeEmpty();
        await ApplyAsync("topics: [{name: c, durability: object, replicationFactor: 3}]", exits: ExitCode.Usage);
    }

    [Theory]
    [InlineData("- {name: t#, partitions: none}", 100, false, ExitCode.Usage)]
    [InlineData("- {name: t#, partitions: none}", 101, true, ExitCode.Usage)]
    [InlineData("- {name: t#, durability: object, replicationFactor: 2}", 101, true, ExitCode.Usage)]
    [InlineData("- {name: t#, partitions: 1, replicationFactor: 3}", 101, true, 0)]
    public async Task List_that_stops_says_so(string entry, int count, bool stops, int exits)
    {
        IEnumerable<string> entries = Enumerable.Range(0, count).Select(i => entry.Replace("#", $"{i}", StringComparison.Ordinal));

        string error = (await ApplyAsync($"topics:\n{string.Join('\n', entries)}", "--dry-run", exits)).Error;

        error.ShouldContain("s.yaml:101: ");
        error.ShouldNotContain("s.yaml:102: ");
        error.Contains("s.yaml: The list stops here", StringComparison.Ordinal).ShouldBe(stops);
    }

    [Fact]
    public async Task Prune_deletes_only_in_the_sections_of_the_file()
    {
        const string Empty = "settings: {}\nschemas: []\ntopics: []\nmirrors: []\nqueues: []\nquotas: []\n";
        await ApplyAsync("topics: [{name: orders}]");
        await ApplyAsync(Sample);
        await Client.Admin.CreateTopicAsync(new NewTopic("__internal"), Ct);

        (await ApplyAsync(Empty)).Output.ShouldBeEmpty();
        (await ApplyAsync("topics:\nquotas: []", "--prune")).Lines.ShouldHaveSingleItem().ShouldStartWith("delete quota");
        (await ApplyAsync("topics: []\nqueues: [{topic: payments, group: café}]", "--prune")).Lines
            .ShouldBe(["delete topic 010", "delete topic no", "delete topic orders"]);
        await ApplyAsync(Empty.Replace("schemas: []", "schemas: [{subject: '*'}]", StringComparison.Ordinal), "--prune --yes");

        (await ExportAsync()).ShouldBe(Empty);
        (await Client.Admin.ListTopicsAsync(ct: Ct).SingleAsync(Ct)).Name.ShouldBe("__internal");
    }

    [Fact]
    public async Task Rights_are_checked_first_and_the_caller_is_not_locked_out()
    {
        await using EmbeddedServer server = await TestSite.Quiet.With(Logins).With($"Apply={SamplePath}").StartEmbeddedAsync();
        Use(server.Endpoints.Grpc, "admin");
        await RunAsync("user add ci", Password);
        (await ApplyAsync($"name: streams.yaml\n{Sample}", "--prune")).Output.ShouldBeEmpty();
        (await ExportAsync()).ShouldNotContain(Password);
        await ExportShouldChangeNothingAsync();

        Use(server.Endpoints.Grpc, "ci");
        (await ExportAsync()).ShouldBe("schemas:\n  - subject: \"*\"\n    compatibility: BACKWARD_TRANSITIVE\ntopics: []\nqueues: []\n");
        (await ApplyAsync(Sample, "--dry-run -o json", ExitCode.NotAllowed)).Json["problems"]!.AsArray().Count.ShouldBe(10);

        Use(server.Endpoints.Grpc, "admin");
        await ApplyAsync("rights: [{user: '*', allow: alter, cluster: true}, {user: ci, allow: [create, describe], topic: '*'}]");
        Use(server.Endpoints.Grpc, "ci");
        await ApplyAsync("topics: [{name: mine}, {name: payments, partitions: 4}]", exits: ExitCode.NotAllowed);
        await RunAsync("topic describe mine", exits: ExitCode.NotFound);
        (await ApplyAsync("rights: []", "--prune", ExitCode.Usage)).Error.ShouldContain("lock out 'ci'");
        (await ApplyAsync("rights: [{user: ci, deny: all, cluster: true}]", exits: ExitCode.Usage)).Error.ShouldContain("lock out 'ci'");
        await ApplyAsync("rights: [{user: ci, allow: alter, cluster: true}]", "--prune");
        await ApplyAsync("name: streams.yaml\nrights: []", "--prune --yes");
        (await RunAsync("acl list -o json")).Json.AsArray().Select(acl => $"{acl!["principal"]} {acl["operation"]}")
            .ShouldBe(["User:ci create", "User:ci describe", "User:ci alter"]);
    }

    [Fact]
    public async Task Export_leaves_out_only_the_settings_that_the_caller_may_not_read()
    {
        await using EmbeddedServer server = await TestSite.Quiet.With(Logins).StartEmbeddedAsync();
        Use(server.Endpoints.Grpc, "admin");
        await RunAsync("user add ci", Password);
        await ApplyAsync("""
            topics: [{name: open, settings: {retention.ms: 3d}}, {name: closed, settings: {retention.ms: 4d}}]
            queues: [{topic: open, group: jobs, settings: {streamhouse.retry.backoff.ms: 7s}}]
            rights:
            - {user: ci, allow: read, topic: '*'}
            - {user: ci, allow: read, group: '*'}
            - {user: ci, allow: describe-configs, topic: open}
            """);
        Use(server.Endpoints.Grpc, "ci");

        CommandRun export = await RunAsync("export -o json");

        export.Json["topics"]!.AsArray().Where(topic => $"{topic!["name"]}" is "open" or "closed")
            .Select(topic => $"{topic!["name"]} {topic["settings"]?["retention.ms"]}").ShouldBe(["closed ", "open 3 d"]);
        export.Json["queues"]!.AsArray().ShouldHaveSingleItem()!["settings"].ShouldBeNull();
        export.Error.ShouldMatch("(?s)settings of the topic 'closed' are left out.*settings of the queue 'open/jobs' are left out");
    }

    [Fact]
    public async Task Mirrors_are_created_limited_and_pruned()
    {
        const string Pattern = "mirrors:\n- {pattern: 'ord.*', link: EAST, groups: ''}\n", Copy = "- {topic: copy, source: orders, link: east";
        await using EmbeddedServer west = await TestSite.Quiet.With($"Links:east:Address={Server.BootstrapServers}").StartEmbeddedAsync();
        Use(west.Endpoints.Grpc);

        (await ApplyAsync(Pattern + "- {topic: missing, link: east}", exits: ExitCode.NotFound)).Error.ShouldContain(":3: The source has no topic");
        (await ApplyAsync(Pattern + Copy + "}")).Lines.Length.ShouldBe(2);
        (await ApplyAsync(Pattern + Copy + ", bytesPerSecond: 1MB}")).Lines.ShouldBe(["alter mirror copy: bytesPerSecond unset -> 1 MB"]);
        (await ApplyAsync(Pattern + Copy + ", groups: billing}", exits: ExitCode.Usage)).Error.ShouldContain("Delete it first");
        await ExportShouldChangeNothingAsync();
        (await ApplyAsync(Pattern + "topics: []", "--prune --yes")).Lines.ShouldBe(["delete mirror copy"]);

        await RunAsync("mirror promote orders --force");
        (await ApplyAsync("mirrors: [{topic: orders, link: east}]", "--prune")).Lines.ShouldBe(["delete pattern ord.*: link east"]);
        await ExportShouldChangeNothingAsync();
    }
}
