using Confluent.Kafka;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Kafka;
using StreamHouse.Links;

namespace StreamHouse.IntegrationTests.Links;

/// <summary>A link's client, with librdkafka's mock cluster as its source.</summary>
public sealed class MockLinkTests
{
    private static readonly RemotePartition[] Partitions = [.. Enumerable.Range(0, 6).Select(p => new RemotePartition("orders", p))];

    public static TheoryData<string> Versions => [MockCluster.Old, MockCluster.Recent];

    [Theory(DisableParallelization = true)]
    [MemberData(nameof(Versions))]
    public async Task A_link_reads_from_several_leaders_and_follows_one_that_moves(string version)
    {
        using MockCluster source = await StartAsync(version);
        using KafkaLink link = new(new() { Address = source.Address.Split(',')[0], Timeout = Eventually.Limit });

        (await link.DescribeAsync(["missing"], Ct)).Topics.Single().IsMissing.ShouldBeTrue();
        RemoteTopic topic = (await link.DescribeAsync(null, Ct)).Topics.ShouldHaveSingleItem();
        topic.Leaders.Select(l => l.Broker).ShouldBe([1, 2, 3, 1, 2, 3]);
        (await link.ReadEndsAsync(Partitions, Ct)).ShouldBe([4, 4, 3, 3, 3, 3]);

        using IRemoteBroker leader = await link.ConnectAsync(2, Ct);
        RemoteRead[] reads = [ReadOf(topic, 4), ReadOf(topic, 1)];
        (await leader.FindOffsetsAsync(reads, isEarliest: false, Ct)).Select(o => o.Offset).ShouldBe([3, 4]);
        (await FetchAsync(leader, reads)).ShouldBe(["3", "4"]);
        (await FetchAsync(leader, reads[0] with { Offset = 99 })).ShouldBe(["OutOfRange"]);
        IReadOnlyList<RemoteOffset>? ends = await leader.FindEpochEndsAsync([.. reads.Select(r => r with { Offset = r.LeaderEpoch })], Ct);
        (ends is null ? reads[0].LeaderEpoch < 0 : ends.All(end => end.Problem is null)).ShouldBeTrue();

        source.SetLeader("orders", 1, 3);
        (await FetchAsync(leader, reads)).ShouldBe(["3", "Refused"]);
        topic = (await leader.DescribeAsync(["orders"], Ct)).Topics[0];
        using IRemoteBroker next = await link.ConnectAsync(topic.Leaders[1].Broker, Ct);
        (await FetchAsync(next, ReadOf(topic, 1))).ShouldBe(["4"]);

        // The settings name only the first broker.
        source.SetLeader("orders", 0, 2);
        source.SetLeader("orders", 3, 2);
        source.SetDown(1);
        (await link.ReadEndsAsync(Partitions, Ct)).ShouldBe([4, 4, 3, 3, 3, 3]);
    }

    [Theory(DisableParallelization = true)]
    [MemberData(nameof(Versions))]
    public async Task A_link_follows_a_coordinator_and_does_without_the_missing_apis(string version)
    {
        using MockCluster source = await StartAsync(version);
        using KafkaLink link = new(new() { Address = source.Address, Timeout = Eventually.Limit });
        RemoteCommit[] commits = [new(Partitions[0], 2, "first"), new(Partitions[4], 3, "second")];
        source.SetCoordinator("billing", 2);

        await link.CommitAsync("billing", commits[..1], Ct);
        source.SetCoordinator("billing", 3);
        await link.CommitAsync("billing", commits[1..], Ct);
        source.SetCoordinator("billing", 1);
        source.SetDown(3);

        (await link.ReadCommitsAsync("billing", Partitions, Ct)).ShouldBe(commits);
        (await link.ReadSettingsAsync("orders", Ct)).ShouldBeNull();
        (await link.ListGroupsAsync(Ct)).ShouldBeNull();
        (await link.ReadAclsAsync(Ct)).ShouldBeNull();
        (await Should.ThrowAsync<LinkException>(link.ChangeSettingAsync("orders", "a", "b", Ct))).Message.ShouldContain("IncrementalAlterConfigs");
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_link_retries_passing_errors_and_reports_the_others(string version)
    {
        using MockCluster source = await StartAsync(version);
        using KafkaLink link = new(new() { Address = source.Address, Timeout = Eventually.Limit });
        RemoteTopic topic = (await link.DescribeAsync(["orders"], Ct)).Topics[0];
        using IRemoteBroker leader = await link.ConnectAsync(1, Ct);

        source.PushErrors(ApiKey.ListOffsets, ErrorCode.NotLeaderForPartition);
        (await link.ReadEndsAsync(Partitions[..1], Ct)).ShouldBe([4]);

        source.PushErrors(ApiKey.FindCoordinator, ErrorCode.GroupCoordinatorNotAvailable);
        source.PushErrors(ApiKey.OffsetFetch, ErrorCode.GroupLoadInProgress);
        (await link.ReadCommitsAsync("billing", Partitions, Ct)).ShouldBeEmpty();
        source.PushErrors(ApiKey.OffsetFetch, ErrorCode.GroupAuthorizationFailed);
        (await Should.ThrowAsync<LinkException>(link.ReadCommitsAsync("billing", Partitions, Ct)))
            .Message.ShouldContain("lacks a right on the group");

        source.PushErrors(ApiKey.Fetch, ErrorCode.TopicAuthorizationFailed);
        (await FetchAsync(leader, ReadOf(topic, 0))).ShouldBe(["Refused"]);
        (await FetchAsync(leader, ReadOf(topic, 0))).ShouldBe(["4"]);
        source.Cut(1);
        (await Should.ThrowAsync<LinkException>(FetchAsync(leader, ReadOf(topic, 0)))).Message.ShouldContain("closed the connection");
    }

    private static async Task<MockCluster> StartAsync(string version)
    {
        MockCluster source = new(version);
        source.CreateTopic("orders", Partitions.Length);
        await KafkaRecords.WriteAsync(source.Plain, "orders", Partitions.Length, 0, 20);
        return source;
    }

    private static RemoteRead ReadOf(RemoteTopic topic, int partition) => new(Partitions[partition], topic.Id, topic.Leaders[partition].Epoch, 0);

    /// <returns>The high watermark of each partition that has sent records. Otherwise its error.</returns>
    private static async Task<string[]> FetchAsync(IRemoteBroker leader, params RemoteRead[] reads)
    {
        using RemoteFetch fetch = await leader.FetchAsync(reads, 1 << 20, TimeSpan.FromMilliseconds(10), new BufferPool(0), Ct);
        return [.. fetch.Partitions.Select(p => p.Batches is null ? p.Error.ToString() : $"{p.HighWatermark}")];
    }
}
