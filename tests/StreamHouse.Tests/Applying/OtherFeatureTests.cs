using StreamHouse.Cli.Shell;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Applying;

/// <summary>Applies files to what other features have stored.</summary>
public sealed class OtherFeatureTests : ApplyRig
{
    private const string OnlyOrders = "topics: [{name: orders}]\n";

    [Fact]
    public async Task Prune_keeps_the_position_of_an_outbox()
    {
        await ApplyAsync("topics: [{name: shop.outbox, partitions: 1, settings: {cleanup.policy: compact}}, {name: mail.outbox}]");

        (await ApplyAsync(OnlyOrders, "--prune --yes")).Lines.ShouldBe(["delete topic mail.outbox"]);
    }

    [Fact]
    public async Task Prune_keeps_the_dead_letters_of_handlers()
    {
        await ApplyAsync("topics: [{name: orders.billing.dead-letters}]");
        await RunAsync("produce orders.billing.dead-letters one");

        (await ApplyAsync(OnlyOrders, "--prune --yes")).Output.ShouldBeEmpty();
    }

    [Fact]
    public async Task Prune_keeps_the_dead_letters_of_a_queue_as_long_as_the_queue()
    {
        await ApplyAsync("""
            topics: [{name: orders}, {name: dead, settings: {errors.deadletterqueue.group.enable: true}}]
            queues: [{topic: orders, group: mailer, settings: {errors.deadletterqueue.topic.name: dead}}]
            """);

        (await ApplyAsync(OnlyOrders, "--prune")).Output.ShouldBeEmpty();
        (await ApplyAsync("topics: []", "--prune --dry-run -o json")).Json["changes"]!.AsArray().Count.ShouldBe(2);
        (await ApplyAsync(OnlyOrders + "queues: []", "--prune --yes")).Lines.ShouldBe(["delete queue orders/mailer", "delete topic dead"]);
    }

    [Fact]
    public async Task Prune_asks_before_an_empty_topic_takes_its_queue_along()
    {
        await ApplyAsync(OnlyOrders);
        await RunAsync("queue create orders mailer");

        (await ApplyAsync("topics: []", "--prune", ExitCode.Failure)).Error.ShouldContain("orders with its queues");
    }

    [Fact]
    public async Task Shorter_retention_needs_consent_while_the_cleanup_is_paused()
    {
        await RunAsync("produce orders one");
        await ApplyAsync("topics: [{name: orders, settings: {streamhouse.cleanup.paused: on}}]");

        (await ApplyAsync("topics: [{name: orders, settings: {retention.ms: 1s}}]", exits: ExitCode.Failure)).Error.ShouldContain("1 record");
    }

    [Fact]
    public async Task Mirror_keeps_its_own_options_beside_a_pattern_that_matches_it()
    {
        const string Mirrors = "mirrors: [{pattern: 'ord.*', link: east}, {topic: orders, link: east, groups: billing, bytesPerSecond: 1234567}]";
        await using EmbeddedServer west = await TestSite.Quiet.With($"Links:east:Address={Server.BootstrapServers}").StartEmbeddedAsync();
        Use(west.Endpoints.Grpc);

        await ApplyAsync(Mirrors);

        (await ApplyAsync(Mirrors, "--prune")).Output.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("topics: [{name: a.b}]\nmirrors: [{topic: a_b, source: orders, link: east}]")]
    [InlineData("mirrors:\n- {topic: a.b, source: orders, link: east}\n- {topic: a_b, source: orders, link: east}")]
    public async Task Mirror_that_collides_with_another_new_name_is_refused_before_any_change(string file)
    {
        await using EmbeddedServer west = await TestSite.Quiet.With($"Links:east:Address={Server.BootstrapServers}").StartEmbeddedAsync();
        Use(west.Endpoints.Grpc);

        (await ApplyAsync(file, exits: ExitCode.Usage)).Error.ShouldContain("collides with 'a.b'");

        (await ExportAsync()).ShouldNotContain("a.b");
    }

    [Theory]
    [InlineData("{name: daed, settings: {errors.deadletterqueue.group.enable: true}}", true)]
    [InlineData("{name: dead}", true)]
    [InlineData("{name: dead, settings: {errors.deadletterqueue.group.enable: yes}}", false)]
    public async Task Queue_gets_a_warning_if_no_topic_takes_its_dead_letters(string topic, bool warns)
    {
        const string Queues = "queues: [{topic: orders, group: mailer, settings: {errors.deadletterqueue.topic.name: dead}}]";

        string error = (await ApplyAsync($"topics: [{topic}]\n{Queues}")).Error;

        error.Contains("s.yaml:2: warning: Dead letters wait until the topic 'dead'", StringComparison.Ordinal).ShouldBe(warns, error);
    }

    [Fact]
    public async Task Queue_cannot_be_its_own_dead_letter_topic() =>
        (await ApplyAsync("queues: [{topic: orders, group: g, settings: {errors.deadletterqueue.topic.name: orders}}]", exits: ExitCode.Usage))
        .Error.ShouldContain("its own dead letters");

    [Fact]
    public async Task Group_can_have_a_queue_on_the_letters_of_its_other_queues()
    {
        const string File = """
            topics: [{name: g.dead-letters, settings: {errors.deadletterqueue.group.enable: true}}]
            queues:
              - {topic: orders, group: g, settings: {errors.deadletterqueue.topic.name: g.dead-letters}}
              - {topic: g.dead-letters, group: g}
            """;

        (await ApplyAsync(File)).Error.ShouldNotContain("letters");
    }

    [Fact]
    public async Task Delay_below_the_default_is_a_loss_if_records_are_unfinished()
    {
        await ApplyAsync("queues: [{topic: orders, group: g}]");
        await RunAsync("produce orders later");

        (await ApplyAsync("queues: [{topic: orders, group: g, settings: {streamhouse.delay.max.ms: 1h}}]", exits: ExitCode.Failure))
            .Error.ShouldContain("It has 1 record unfinished");
    }

    [Theory]
    [InlineData("orders")]
    [InlineData("other")]
    public async Task Shorter_longest_delay_needs_consent_while_the_group_has_unfinished_records(string topic)
    {
        await ApplyAsync(FileOf("orders", "40d"));
        await ApplyAsync(FileOf("orders", "30d"));
        await RunAsync("produce orders later");

        (await ApplyAsync(FileOf(topic, "1s"), exits: ExitCode.Failure)).Error.ShouldContain("It has 1 record unfinished");

        (await ExportAsync()).ShouldContain("streamhouse.delay.max.ms: 30 d");
        await ApplyAsync(FileOf(topic, "31d"));
        await ApplyAsync(FileOf(topic, "0"), "--yes");

        static string FileOf(string name, string delay) =>
            $"topics: [{{name: {name}}}]\nqueues: [{{topic: {name}, group: g, settings: {{streamhouse.delay.max.ms: {delay}}}}}]";
    }

    [Fact]
    public async Task Export_has_the_own_limit_of_a_patterns_mirror()
    {
        await using EmbeddedServer west = await TestSite.Quiet.With($"Links:east:Address={Server.BootstrapServers}").StartEmbeddedAsync();
        Use(west.Endpoints.Grpc);
        await ApplyAsync("mirrors: [{pattern: 'ord.*', link: east}]");
        (await ExportAsync()).ShouldNotContain("topic: orders");

        await ApplyAsync("mirrors: [{topic: orders, link: east, bytesPerSecond: 1MB}]");

        (await ExportAsync()).ShouldContain("topic: orders\n    link: east\n    bytesPerSecond: 1 MB");
        await ExportShouldChangeNothingAsync();
    }

    [Fact]
    public async Task Unusual_values_are_applied_once_and_exported_exactly()
    {
        const string Unusual = """
            topics:
              - name: odd
                settings: {retention.ms: 9223372036854775807, retention.bytes: -5, local.retention.ms: -2, segment.ms: 90061001, cleanup.policy: ""}
              - name: odder
                settings: {max.message.bytes: 1114124, min.cleanable.dirty.ratio: 0.00001, leader.replication.throttled.replicas: "*"}
            queues: [{topic: odd, group: g, settings: {errors.deadletterqueue.topic.name: "", share.auto.offset.reset: latest}}]
            quotas: [{ip: "0:0:0:0:0:0:0:1", connection_creation_rate: 1000}, {client: c, controller_mutation_rate: 0.00001}]
            """;
        await ApplyAsync(Unusual);

        (await ApplyAsync(Unusual)).Output.ShouldBeEmpty();
        await ExportShouldChangeNothingAsync();
    }
}
