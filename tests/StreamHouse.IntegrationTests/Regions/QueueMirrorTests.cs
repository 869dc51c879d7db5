using StreamHouse.Client;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Regions;

/// <summary>The settings and the dead records of queues follow a mirror.</summary>
public sealed class QueueMirrorTests
{
    [Fact]
    public async Task Promoted_queue_has_the_settings_and_defaults_of_its_source_also_after_a_failback()
    {
        await using RegionRig rig = await TestSite.Quiet.With(BackgroundWork.Checkpoints).StartRegionsAsync();
        (Region east, Region west) = rig;
        await east.CreateAsync("orders", "first");
        await east.RunAsync("queue create orders billing -c streamhouse.order=key -c share.delivery.count.limit=3");
        await west.RunAsync("mirror create orders --link east");

        await west.RunAsync("mirror promote orders");

        (await SettingsAsync(west)).ShouldBe(await SettingsAsync(east), ignoreOrder: true);
        (await SettingsAsync(west))["errors.deadletterqueue.topic.name"].ShouldBe("billing.dead-letters");

        await west.SendAsync("""PUT /v1/topics/orders/queues/billing {"settings":{"share.delivery.count.limit":null}}""");
        await east.RunAsync("mirror failback orders --link west");
        await east.RunAsync("mirror promote orders");

        (await SettingsAsync(east))["share.delivery.count.limit"].ShouldBe("5");
        (await SettingsAsync(east))["streamhouse.order"].ShouldBe("key");
    }

    [Fact]
    public async Task Promotion_waits_while_a_local_queue_of_the_group_has_other_settings()
    {
        await using RegionRig rig = await TestSite.Quiet.With(BackgroundWork.Checkpoints).StartRegionsAsync();
        (Region east, Region west) = rig;
        await east.CreateAsync("orders", "first");
        await east.RunAsync("queue create orders billing -c streamhouse.order=key");
        await west.CreateAsync("local");
        await west.RunAsync("queue create local billing");
        await west.RunAsync("mirror create orders --link east");

        await west.SendAsync("POST /v1/mirrors/orders/promote {}");

        await west.UntilAsync("orders", mirror => mirror.Problem?.Contains("with another streamhouse.order", StringComparison.Ordinal) == true);
        (await west.Client.Queues.DescribeAsync("local", "billing", Ct)).Settings["streamhouse.order"].ShouldBe("none");
        (await west.UntilAsync("orders", _ => true)).State.ShouldBe(MirroringState.Promoting);
        await west.RunAsync("queue create local billing -c streamhouse.order=key");
        await west.UntilAsync("orders", mirror => mirror.State == MirroringState.Promoted);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" --force")]
    public async Task Dead_records_stay_dead_after_a_promotion_until_they_are_redriven(string options)
    {
        await using RegionRig rig = await TestSite.Quiet.With(BackgroundWork.Checkpoints).StartRegionsAsync();
        (Region east, Region west) = rig;
        await east.CreateAsync("orders", "discarded", "done", "failed", "open");
        await east.RunAsync("queue create orders billing");
        await east.RunAsync("queue receive orders billing --wait 30s --then reject");
        await east.RunAsync("queue receive orders billing --wait 30s");
        await east.RunAsync("queue receive orders billing --wait 30s --then reject");
        await west.RunAsync("mirror create orders --link east");
        await UntilDeadAsync(2);
        await east.Client.Queues.DiscardAsync("orders", "billing", 0, 0, 0, Ct);
        await UntilDeadAsync(1);

        await west.RunAsync($"mirror promote orders{options}");

        (await ReceiveAsync()).ShouldBe([3]);
        await UntilDeadAsync(1);
        (await west.Client.Queues.RedriveAsync("orders", "billing", ct: Ct)).ShouldBe(1);
        (await ReceiveAsync()).ShouldBe([2]);

        Task UntilDeadAsync(int records) =>
            Eventually.TrueAsync(async () => (await west.Client.Queues.ListAsync("orders", ct: Ct)).Sum(queue => queue.Counts.Dead) == records);

        async Task<IEnumerable<long>> ReceiveAsync() =>
            (await west.Client.Queues.ReceiveAsync("orders", "billing", 10, Eventually.Limit / 4, TimeSpan.FromHours(1), Ct))
            .Select(received => received.Record.Offset);
    }

    private static async Task<IReadOnlyDictionary<string, string>> SettingsAsync(Region region) =>
        (await region.Client.Queues.DescribeAsync("orders", "billing", Ct)).Settings;
}
