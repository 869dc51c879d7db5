using StreamHouse.Client;
using StreamHouse.Tests.Cli.Schemas;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Applying;

/// <summary>A file prunes only what a file of its name has declared before.</summary>
public sealed class PruneTests : ApplyRig
{
    private const string Empty = "settings: {}\ntopics: []\nmirrors: []\nqueues: []\nquotas: []\nrights: []\n";

    [Fact]
    public async Task Things_of_every_kind_stay_unless_the_file_has_declared_them()
    {
        await using EmbeddedServer west = await TestSite.Quiet.With(Logins).With($"Links:east:Address={Server.BootstrapServers}").StartEmbeddedAsync();
        Use(west.Endpoints.Grpc, "admin");
        await RunAsync("apply -f -", FileOf("foreign", "balance: off"));
        string foreign = await ExportAsync();
        await ApplyAsync(FileOf("own", "num.partitions: 2"));

        CommandRun run = await ApplyAsync(Empty, "--prune --yes");

        run.Lines.Select(line => line.Split(' ')[1]).ShouldBe(["setting", "queue", "pattern", "mirror", "topic", "quota", "right"], run.Error);
        (await ExportAsync()).ShouldBe(foreign);

        static string FileOf(string name, string setting) => $$"""
            settings: { {{setting}} }
            topics: [{name: {{name}} }]
            mirrors: [{topic: {{name}}-copy, source: orders, link: east}, {pattern: '{{name}}-none.*', link: east}]
            queues: [{topic: {{name}}, group: {{name}}, settings: {errors.deadletterqueue.topic.name: ""} }]
            quotas: [{user: {{name}}, producer_byte_rate: 1MB/s}]
            rights: [{user: {{name}}, allow: read, topic: {{name}} }]
            """;
    }

    [Fact]
    public async Task Values_that_others_have_set_stay()
    {
        const string Schema = "subject: a, type: avro, schema: '\"string\"'";
        await ApplyAsync("topics: [{name: orders, settings: {max.message.bytes: 2MiB}}]\nquotas: [{user: a, producer_byte_rate: 1MB/s}]");
        await RunAsync("apply -f -", $$"""
            topics: [{name: orders, settings: {retention.ms: forever} }]
            quotas: [{user: a, consumer_byte_rate: 1MB/s}]
            schemas: [{ {{Schema}}, compatibility: full}]
            """);

        await ApplyAsync($"topics: [{{name: orders}}]\nquotas: []\nschemas: [{{{Schema}}}]", "--prune");

        string export = await ExportAsync();
        export.ShouldMatch("(?s)compatibility: FULL.*retention.ms.*consumer_byte_rate");
        export.ShouldNotMatch("max.message.bytes|producer_byte_rate");
    }

    [Fact]
    public async Task Subject_that_a_producer_has_registered_stays()
    {
        await RunAsync("apply -f -", "schemas: [{subject: foreign, type: avro, schema: '\"string\"'}]");
        await ApplyAsync("schemas: [{subject: own, type: avro, schema: '\"string\"'}]");

        (await ApplyAsync("schemas: []", "--prune")).Lines.ShouldBe(["delete schema own"]);
    }

    [Fact]
    public async Task File_that_changes_nothing_declares_but_a_dry_run_does_not()
    {
        await ApplyAsync("topics: [{name: orders}]", "--dry-run");
        (await ApplyAsync("topics: []", "--prune")).Error.ShouldContain("no file named 's.yaml' has declared anything");

        await ApplyAsync("topics: [{name: orders}]");
        await ApplyAsync("topics: []");

        (await ApplyAsync("topics: []", "--prune")).Lines.ShouldBe(["delete topic orders"]);
    }

    [Fact]
    public async Task Later_topic_of_the_same_name_does_not_belong_to_the_file()
    {
        await ApplyAsync("topics: [{name: orders}]");
        await Client.Admin.DeleteTopicAsync("orders", Ct);
        await Client.Admin.CreateTopicAsync(new NewTopic("orders"), Ct);

        (await ApplyAsync("topics: []", "--prune")).Output.ShouldBeEmpty();
    }

    [Fact]
    public async Task Pruned_thing_that_is_made_again_by_hand_stays()
    {
        await ApplyAsync("quotas: [{user: a, producer_byte_rate: 1MB/s}]");
        await ApplyAsync("quotas: []", "--prune");
        await RunAsync("quota set --for-user a producer_byte_rate=5000");

        (await ApplyAsync("quotas: []", "--prune")).Output.ShouldBeEmpty();
    }

    [Fact]
    public async Task Topic_that_has_moved_to_another_file_stays_until_that_one_drops_it()
    {
        await ApplyAsync("topics: [{name: orders}]");
        await ApplyAsync("name: shop\ntopics: [{name: orders}]");

        (await ApplyAsync("topics: []", "--prune")).Error.ShouldContain("topic 'orders' stays, because the file 'shop' declares it too");

        (await RunAsync("apply -f - --prune", "name: shop\ntopics: []")).Lines.ShouldBe(["delete topic orders"]);
    }

    [Fact]
    public async Task Input_without_a_name_prunes_nothing()
    {
        await RunAsync("apply -f -", "topics: [{name: orders}]");

        CommandRun run = await RunAsync("apply -f - --prune --yes", "topics: []");

        run.Output.ShouldBeEmpty();
        run.Error.ShouldContain("Add the key 'name'");
    }

    [Fact]
    public async Task User_who_may_only_see_a_topic_cannot_mark_it_for_pruning()
    {
        await using EmbeddedServer server = await TestSite.Quiet.With(Logins).StartEmbeddedAsync();
        Use(server.Endpoints.Grpc, "admin");
        await RunAsync("user add guest", Password);
        await RunAsync("topic create salaries");
        await RunAsync("acl add guest describe --topic salaries");
        Use(server.Endpoints.Grpc, "guest");
        await ApplyAsync("topics: [{name: salaries}]");

        Use(server.Endpoints.Grpc, "admin");

        (await ApplyAsync("topics: []", "--prune --yes")).Output.ShouldBeEmpty();
    }
}
