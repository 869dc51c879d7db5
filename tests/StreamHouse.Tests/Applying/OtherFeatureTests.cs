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
        await RunAsync("topic create orders.billing.dead-letters");
        await RunAsync("produce orders.billing.dead-letters one");

        (await ApplyAsync(OnlyOrders, "--prune --yes")).Output.ShouldBeEmpty();
    }

    [Fact]
    public async Task Prune_keeps_the_dead_letters_of_a_queue_as_long_as_the_queue()
    {
        await RunAsync("topic create dead -c errors.deadletterqueue.group.enable=true");
        await RunAsync("queue create orders mailer -c errors.deadletterqueue.topic.name=dead");

        (await ApplyAsync(OnlyOrders, "--prune")).Output.ShouldBeEmpty();
        (await ApplyAsync("topics: []", "--prune --dry-run -o json")).Json["changes"]!.AsArray().Count.ShouldBe(2);
        (await ApplyAsync(OnlyOrders + "queues: []", "--prune --yes")).Lines.ShouldBe(["delete queue orders/mailer", "delete topic dead"]);
    }

    [Fact]
    public async Task Prune_asks_before_an_empty_topic_takes_its_queue_along()
    {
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
