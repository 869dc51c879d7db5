using StreamHouse.Client;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Tests.Security;

public sealed class QueueRightTests
{
    private static readonly Acl OnTopic = SecuredRig.Allow("alice", AclOperation.Read, ResourceType.Topic, "t");
    private static readonly Acl OnGroup = SecuredRig.Allow("alice", AclOperation.Read, ResourceType.Group, "g");

    [Fact]
    public async Task Reader_creates_a_queue_and_repeats_its_settings_but_changes_and_sees_none()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await rig.Engine.CreateTopicAsync("t");
        await rig.SetAclsAsync(OnTopic, OnGroup);
        (QueueClient alice, QueueClient admin) = (rig.ClientOf("alice").Queues, rig.ClientOf("admin").Queues);
        Dictionary<string, string> ordered = new() { ["streamhouse.order"] = "key" };

        (await Should.ThrowAsync<StreamHouseException>(() => alice.CreateAsync("t", "g", ordered, Ct))).Message.ShouldContain("AlterConfigs");
        rig.Engine.Broker.Cluster.Settings.Groups.Groups.ShouldBeEmpty();
        (await alice.CreateAsync("t", "g", ct: Ct)).Settings.ShouldBeEmpty();
        await admin.CreateAsync("t", "g", ordered, Ct);
        await alice.CreateAsync(new() { Topic = "t", Group = "g", Settings = { ordered }, Defaults = { ["streamhouse.delay.max.ms"] = "1" } }, Ct);

        rig.Engine.Broker.Cluster.Settings.Groups.Of("g").Values.ShouldBe(["key"]);
        await admin.CreateAsync("t", "hidden", ct: Ct);
        (await alice.ListAsync(ct: Ct)).Single().Group.ShouldBe("g");
        await rig.SetAclsAsync(OnGroup);
        (await alice.ListAsync(ct: Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Reader_gets_schedules_and_dead_letters_without_further_rights()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await rig.Engine.CreateTopicAsync("t");
        await rig.SetAclsAsync(OnTopic, OnGroup);
        await using Producer producer = rig.ClientOf("admin").CreateProducer();
        await producer.SendAsync("t", "k", "later", deliverAt: rig.Engine.Broker.Clock.GetUtcNow().AddHours(1));
        await producer.SendAsync("t", "k", "now");
        QueueClient alice = rig.ClientOf("alice").Queues;

        (await alice.CreateAsync("t", "g", ct: Ct)).Warnings.ShouldBeEmpty();
        ReceivedRecord due = (await alice.ReceiveAsync("t", "g", max: 10, lockDuration: TimeSpan.FromHours(1), ct: Ct)).ShouldHaveSingleItem();
        await alice.RejectAsync("t", "g", [due.Receipt], Ct);

        await Eventually.TrueAsync(async () => (await alice.DescribeAsync("t", "g", Ct)).Counts is { Dead: 1, Waiting: 1 });
        (await rig.Engine.ReadAllAsync(rig.Engine.Broker.Topics.Find("g.dead-letters")!)).ShouldHaveSingleItem().ShouldContain("now");
        rig.Engine.Broker.Cluster.Settings.Groups.Groups.ShouldBeEmpty();
    }

    [Fact]
    public async Task Receives_count_against_the_fetch_quota_and_settlements_pass()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await rig.Engine.AppendAsync(await rig.Engine.CreateTopicAsync("t"), new string('x', 10_000));
        await rig.SetQuotaAsync(new QuotaEntity(User: "admin"), QuotaKind.FetchedBytes, 1);
        await using StreamHouseClient client = rig.ClientOf("admin");
        await client.Queues.CreateAsync("t", "g", ct: Ct);

        string receipt = (await client.Queues.ReceiveAsync("t", "g", lockDuration: TimeSpan.FromHours(1), ct: Ct)).Single().Receipt;

        (await Should.ThrowAsync<StreamHouseException>(() => client.Queues.ReceiveAsync("t", "g", ct: Ct)))
            .Code.ShouldBe(StreamHouseErrorCode.QuotaExceeded);
        (await client.Queues.RenewAsync("t", "g", [receipt], ct: Ct)).Single().Error.ShouldBeNull();
    }

    [Fact]
    public async Task Long_poll_gets_nothing_after_its_right_was_removed()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        TopicDescription topic = await rig.Engine.CreateTopicAsync("t");
        await rig.Engine.AppendAsync(topic, "first");
        await rig.SetAclsAsync(OnTopic, OnGroup);
        (QueueClient alice, QueueClient admin) = (rig.ClientOf("alice").Queues, rig.ClientOf("admin").Queues);
        await alice.CreateAsync("t", "g", ct: Ct);
        StreamHouse.Rpc.V1.ReceiptSettlement ack = new() { Action = StreamHouse.Rpc.V1.ReceiptAction.Acknowledge };
        ack.Receipt = (await alice.ReceiveAsync("t", "g", lockDuration: TimeSpan.FromHours(1), ct: Ct)).Single().Receipt;
        Task poll = alice.ExchangeAsync(new() { Topic = "t", Group = "g", Settlements = { ack } }, Eventually.Limit, null, Ct);
        await Eventually.TrueAsync(async () => (await admin.DescribeAsync("t", "g", Ct)).Counts.Lag == 0);

        await rig.SetAclsAsync(OnGroup);
        await rig.Engine.AppendAsync(topic, "second");

        (await Should.ThrowAsync<StreamHouseException>(() => poll)).Code.ShouldBe(StreamHouseErrorCode.TopicNotAuthorized);
        (await admin.DescribeAsync("t", "g", Ct)).Counts.Ready.ShouldBe(1);
    }
}
