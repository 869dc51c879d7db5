using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Elasticity;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Restoring;

namespace StreamHouse.Tests.Splits;

public sealed class SplitRefusalTests : SplitRig
{
    [Theory]
    [InlineData("cleanup.policy", "compact,delete", "It is compacted")]
    [InlineData("streamhouse.sealed", "true", "It is sealed")]
    public async Task Setting_can_rule_a_split_out(string name, string value, string reason)
    {
        await Rig.CreateTopicAsync(config: (name, value));

        await RefusedAsync(KeyHash.Murmur2, reason);
    }

    [Fact]
    public void Mirrors_and_active_active_topics_are_not_split()
    {
        TopicDescription plain = new(default, "t", 1, Durability.Local, TopicConfig.Default, default);
        KeyValuePair<string, string>[] merged =
            [new("streamhouse.merge", "lww"), new("streamhouse.regions", "a,b"), new("cleanup.policy", "compact")];

        SplitRules.FindObstacle(plain, null, isMirror: false).ShouldBeNull();
        SplitRules.FindObstacle(plain, null, isMirror: true).ShouldStartWith("It is a mirror");
        SplitRules.FindObstacle(plain with { Config = TopicConfig.Parse(merged) }, null, isMirror: false).ShouldStartWith("It is active-active");
    }

    [Fact]
    public async Task Sampled_keys_name_the_partitioner_or_contradict_it()
    {
        await Rig.CreateTopicAsync(partitions: 2);
        await RefusedAsync(null, "Name the partitioner");
        await AppendAsync(1, [.. KeysOf(1, 4, KeyHash.Crc32).Take(30), .. KeysOf(3, 4, KeyHash.Crc32).Take(10), null]);

        await RefusedAsync(KeyHash.Murmur2, "of its 40 newest keys are not where murmur2 places them. All of them fit crc32.");
        (await Broker.Splits.SplitAsync(Topic.Id, null, dryRun: true, Ct)).ShouldBe(new SplitPlan("t", 2, KeyHash.Crc32, 40, 10));
        await AppendAsync(0, KeysOf(1, 2, KeyHash.Crc32).First());

        await RefusedAsync(null, "No partitioner fits");
        Topic.Partitions.ShouldBe(2);
    }

    [Fact]
    public async Task Second_split_ignores_the_keys_that_the_first_has_moved_and_keeps_its_partitioner()
    {
        await Rig.CreateTopicAsync();
        await AppendAsync(0, KeysOf(1, 2, KeyHash.Crc32).First());
        TopicDescription before = Topic;
        await SplitAsync(KeyHash.Crc32);

        (await Should.ThrowAsync<BrokerException>(() => Broker.Splits.SplitOnceAsync(before, Ct))).Message.ShouldEndWith("2 partitions by now.");
        await RefusedAsync(KeyHash.Murmur2, "Its earlier split used crc32");
        (await Broker.Splits.SplitAsync(Topic.Id, null, dryRun: true, Ct)).ShouldBe(new SplitPlan("t", 2, KeyHash.Crc32, 0, 0));
        Should.Throw<BrokerException>(() => Broker.TopicAdmin.CheckAddedPartitions(Topic.Id, 3)).Message.ShouldContain("only another split");
    }

    [Fact]
    public async Task Running_split_and_the_limit_of_partitions_refuse_the_next()
    {
        Rig.NextOptions = OptionsOf(Endless) with { Topics = new() { PartitionsPerTopicMax = 5 } };
        await Rig.RestartAsync();
        await Rig.CreateTopicAsync(partitions: 3);
        await RefusedAsync(KeyHash.Murmur2, "1 to 5 partitions, not 6");
        await Broker.TopicAdmin.DeleteAsync(Topic.Id, Ct);
        await Rig.CreateTopicAsync();

        await Broker.Splits.SplitAsync(Topic.Id, KeyHash.Murmur2, dryRun: false, Ct);

        await RefusedAsync(KeyHash.Murmur2, "A split is running");
    }

    [Fact]
    public async Task Kafka_Streams_is_found_by_its_members_by_its_stopped_group_or_by_its_internal_topics()
    {
        await Rig.CreateTopicAsync();
        JoinRequest join = new()
        {
            Group = "app", SessionTimeout = TimeSpan.FromMinutes(5), RebalanceTimeout = TimeSpan.FromMinutes(5), ProtocolType = "consumer",
            Protocols = [new GroupProtocol("stream", ConsumerProtocol.WriteSubscription(["t"]))],
        };
        JoinResult joined = await Broker.Groups.JoinAsync(join, Ct);
        MemberIdentity me = new(joined.MemberId, joined.Generation);
        await Broker.Groups.SyncAsync(new SyncRequest { Group = "app", Member = me }, Ct);
        await RefusedAsync(KeyHash.Murmur2, "Kafka Streams reads it");
        await Broker.Groups.CommitOffsetsAsync("app", me, [new OffsetCommit(new(Topic.Id, 0), 0)], Ct);
        await Broker.Groups.LeaveAsync("app", [new LeavingMember(me.MemberId)], Ct);
        await RestartAsync(Quick);
        await RefusedAsync(KeyHash.Murmur2, "Kafka Streams reads it");
        await Broker.Groups.DeleteGroupsAsync(["app"], Ct);
        await Broker.Groups.CommitOffsetsAsync("app", null, [new OffsetCommit(new(Topic.Id, 0), 0)], Ct);
        await Broker.Splits.SplitAsync(Topic.Id, KeyHash.Murmur2, dryRun: true, Ct);

        await Rig.CreateTopicAsync("app-counts-changelog");

        await RefusedAsync(KeyHash.Murmur2, "Kafka Streams reads it");
    }

    [Theory]
    [InlineData("stream", false)]
    [InlineData("stream", true)]
    [InlineData("range", false)]
    public async Task Restored_tables_still_know_Kafka_Streams(string protocol, bool hasStopped)
    {
        await Rig.CreateTopicAsync();
        JoinResult joined = await Broker.Groups.JoinAsync(
            new JoinRequest
            {
                Group = "app", SessionTimeout = TimeSpan.FromMinutes(5), RebalanceTimeout = TimeSpan.FromMinutes(5), ProtocolType = "consumer",
                Protocols = [new GroupProtocol(protocol, ConsumerProtocol.WriteSubscription(["t"]))],
            },
            Ct);
        MemberIdentity me = new(joined.MemberId, joined.Generation);
        await Broker.Groups.SyncAsync(new SyncRequest { Group = "app", Member = me }, Ct);
        await Broker.Groups.CommitOffsetsAsync("app", me, [new OffsetCommit(new(Topic.Id, 0), 0)], Ct);
        await (hasStopped ? Broker.Groups.LeaveAsync("app", [new LeavingMember(me.MemberId)], Ct).AsTask() : Task.CompletedTask);

        await Rig.RestartAsync(() => ((SqlMetadataStore)Rig.Store).Executor.WriteAsync(
            session =>
            {
                RestoredTables.Prepare(session, new CheckpointIndex(Guid.Empty, "", new(0, 0, 0, 0, false, null), [], []), isFleet: false);
                return true;
            },
            Ct));

        await (protocol == "stream"
            ? RefusedAsync(KeyHash.Murmur2, "Kafka Streams reads it") : Broker.Splits.SplitAsync(Topic.Id, KeyHash.Murmur2, dryRun: true, Ct));
    }

    [Fact]
    public async Task Compaction_is_allowed_once_the_records_from_before_the_split_are_gone()
    {
        await Rig.CreateTopicAsync();
        await AppendAsync(0, KeyOf(0, 2), KeyOf(1, 2));
        await SplitAsync();
        await Broker.Partitions.DeleteRecordsAsync(new(Topic.Id, 0), 1, Ct);
        (await Should.ThrowAsync<BrokerException>(CompactAsync)).Code.ShouldBe(BrokerErrorCode.InvalidConfig);

        await Broker.Partitions.DeleteRecordsAsync(new(Topic.Id, 0), 2, Ct);
        await CompactAsync();

        (Topic.Config.CleanupPolicy, Topic.Splits!.Children.Length).ShouldBe((CleanupPolicy.Compact, 1));

        Task CompactAsync() => Broker.TopicAdmin.ChangeConfigAsync(Topic.Id, [new("cleanup.policy", TopicConfigOperation.Set, "compact")], Ct);
    }

    private async Task RefusedAsync(KeyHash? hash, string reason)
    {
        BrokerException refusal = await Should.ThrowAsync<BrokerException>(() => Broker.Splits.SplitAsync(Topic.Id, hash, dryRun: false, Ct));
        refusal.Code.ShouldBe(BrokerErrorCode.InvalidPartitions);
        refusal.Message.ShouldStartWith("Topic 't' cannot be split.");
        refusal.Message.ShouldContain(reason);
    }
}
