using StreamHouse.Broker.Queues.State;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Shares;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;

namespace StreamHouse.Tests.KafkaListening;

/// <summary>The limits and the ends of share sessions. The recordings of Kafka check their responses.</summary>
public sealed class ShareSessionTests
{
    [Fact]
    public async Task Sessions_and_requests_are_limited_and_a_closed_connection_makes_room()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(options: new() { ConnectionsMax = ShareSessions.PerConnectionMax + 1 });
        (RawClient first, RawClient second) = (await rig.ConnectAsync(), await rig.ConnectAsync());
        for (int i = 0; i < ShareSessions.PerConnectionMax; i++)
        {
            (await OpenAsync(first, $"m{i}")).ShouldBe(KafkaErrorCode.None);
        }

        (await OpenAsync(first, "m0")).ShouldBe(KafkaErrorCode.None);
        (await OpenAsync(first, "x")).ShouldBe(KafkaErrorCode.ShareSessionLimitReached);
        (await OpenAsync(second, "x")).ShouldBe(KafkaErrorCode.None);
        (await OpenAsync(second, "y")).ShouldBe(KafkaErrorCode.ShareSessionLimitReached);
        ShareFetchRequest huge = new() { GroupId = "g", MemberId = "x", ForgottenTopicsData = [new() { Partitions = new int[100_001] }] };
        (await second.FetchAsync(huge)).ErrorCode.ShouldBe(KafkaErrorCode.InvalidRequest);

        first.Reset();
        await rig.WaitForConnectionsAsync(1);
        (await OpenAsync(second, "y")).ShouldBe(KafkaErrorCode.None);

        static async Task<KafkaErrorCode> OpenAsync(RawClient client, string member) =>
            (await client.FetchAsync(new ShareFetchRequest { GroupId = "g", MemberId = member })).ErrorCode;
    }

    [Fact]
    public async Task A_connection_that_breaks_during_a_wait_releases_its_records_and_its_memory()
    {
        // The memory suffices for one response.
        await using ListenerRig rig = await ListenerRig.StartAsync(options: new() { FetchesBytesMax = 1 << 20 });
        (RawClient holder, ShareFetchRequest fetch) = await TakeAsync(rig, "none");
        (fetch.ShareSessionEpoch, fetch.MinBytes, fetch.MaxWaitMs) = (1, 1, RawClient.EndlessMs);
        await holder.BeginAsync(RawClient.Frame(fetch, 2, 7));

        holder.Reset();

        await rig.WaitForConnectionsAsync(0);
        await Eventually.TrueAsync(async () => await CountHeldAsync(rig) == 0);
        (fetch.ShareSessionEpoch, fetch.MemberId) = (0, "other");
        ShareFetchResponse again = await (await rig.ConnectAsync()).FetchAsync(fetch);
        again.Responses[0].Partitions[0].AcquiredRecords.ShouldHaveSingleItem().DeliveryCount.ShouldBe((short)2);
    }

    [Fact]
    public async Task With_key_order_only_an_orderly_close_releases()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        (RawClient holder, ShareFetchRequest fetch) = await TakeAsync(rig, "key");

        holder.Reset();
        await rig.WaitForConnectionsAsync(0);
        holder = await rig.ConnectAsync();
        (await holder.FetchAsync(fetch)).Responses[0].Partitions[0].AcquiredRecords.ShouldBeEmpty();
        (await CountHeldAsync(rig)).ShouldBe(1);

        await rig.Engine.AppendAsync(rig.Engine.Broker.Topics.Find("t")!, "next");
        (await holder.FetchAsync(fetch)).Responses[0].Partitions[0].AcquiredRecords.ShouldHaveSingleItem();
        fetch.ShareSessionEpoch = ShareSession.CloseEpoch;
        await holder.FetchAsync(fetch);
        (await CountHeldAsync(rig)).ShouldBe(1);
    }

    [Fact]
    public async Task A_session_releases_only_its_own_records_and_its_member_acknowledges_through_any()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        (RawClient client, ShareFetchRequest fetch) = await TakeAsync(rig, "none");
        TopicDescription topic = rig.Engine.Broker.Topics.Find("t")!;
        await rig.Engine.AppendAsync(topic, "taken through another server");
        TakeTerms elsewhere = new(SessionHolder.Of(fetch.MemberId!, 0), 1, 1 << 20);
        (await rig.Engine.Broker.Queues.TakeAsync(new("g", [new(topic.Id, 0)], elsewhere, TimeSpan.Zero), Ct)).Dispose();

        client.Reset();

        await Eventually.TrueAsync(async () => await CountHeldAsync(rig) < 2);
        client = await rig.ConnectAsync();
        (await client.FetchAsync(fetch)).Responses[0].Partitions[0].AcquiredRecords.Select(r => (r.FirstOffset, r.LastOffset)).ShouldBe([(0, 0)]);
        fetch.ShareSessionEpoch = 1;
        fetch.Topics[0].Partitions[0].AcknowledgementBatches = [new() { FirstOffset = 0, LastOffset = 1, AcknowledgeTypes = [1] }];
        (await client.FetchAsync(fetch)).Responses[0].Partitions[0].AcknowledgeErrorCode.ShouldBe(KafkaErrorCode.None);
        (await CountHeldAsync(rig)).ShouldBe(0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Members_that_close_kill_a_record_only_after_many_last_deliveries(bool releasesInTheClose)
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        (RawClient client, ShareFetchRequest fetch) = await TakeAsync(rig, "none");
        ShareFetchRequest close = RawClient.ShareFetchOf(fetch.Topics[0].TopicId);
        close.ShareSessionEpoch = ShareSession.CloseEpoch;
        close.Topics[0].Partitions[0].AcknowledgementBatches = releasesInTheClose ? [new() { AcknowledgeTypes = [2] }] : [];

        for (int delivery = 2; delivery <= 5 + Settling.SparingsMax; delivery++)
        {
            await client.FetchAsync(close);
            ShareFetchResponse again = await client.FetchAsync(fetch);
            again.Responses[0].Partitions[0].AcquiredRecords.ShouldHaveSingleItem().DeliveryCount.ShouldBe((short)Math.Min(delivery, 5));
        }

        await client.FetchAsync(close);
        (await client.FetchAsync(fetch)).Responses[0].Partitions[0].AcquiredRecords.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_broken_connection_returns_a_last_delivery()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        (RawClient client, ShareFetchRequest fetch) = await TakeAsync(rig, "none");
        ShareFetchRequest close = RawClient.ShareFetchOf(fetch.Topics[0].TopicId);
        close.ShareSessionEpoch = ShareSession.CloseEpoch;
        for (int delivery = 2; delivery <= 5; delivery++)
        {
            await client.FetchAsync(close);
            (await client.FetchAsync(fetch)).Responses[0].Partitions[0].AcquiredRecords.ShouldHaveSingleItem();
        }

        client.Reset();

        await Eventually.TrueAsync(async () => await CountHeldAsync(rig) == 0);
        (await rig.Engine.Broker.Queues.ListAsync("g", null, Ct))[0].Counts.ShouldBe(new() { Ready = 1 });
    }

    private static async Task<long> CountHeldAsync(ListenerRig rig) => (await rig.Engine.Broker.Queues.ListAsync("g", null, Ct))[0].Counts.Held;

    private static async Task<(RawClient Holder, ShareFetchRequest Fetch)> TakeAsync(ListenerRig rig, string order)
    {
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.Engine.Broker.Cluster.ChangeGroupSettingsAsync("g", new Dictionary<string, string?> { [QueueRules.OrderName] = order }, Ct);
        await rig.Engine.Broker.Queues.CreateAsync("g", topic.Id, Ct);
        await rig.Engine.AppendAsync(topic, "job");
        (RawClient holder, ShareFetchRequest fetch) = (await rig.ConnectAsync(), RawClient.ShareFetchOf(topic.Id.Value));
        (await holder.FetchAsync(fetch)).Responses[0].Partitions[0].AcquiredRecords.ShouldHaveSingleItem();
        return (holder, fetch);
    }
}
