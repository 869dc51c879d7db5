using System.Text;
using StreamHouse.Broker;
using StreamHouse.Broker.Assigning;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records.Partitioning;
using StreamHouse.Replication;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Groups;

/// <summary>The members of share groups. The recordings of Kafka check the epochs and the errors.</summary>
public sealed class ShareGroupTests
{
    [Fact]
    public void Members_keep_their_stored_format()
    {
        const string Golden = "0003" + "000000016D" + "0000000163" + "0000000168" + "00000000" + "00000002" + "0000000174" + "0000000175";
        ShareProfile member = new("m", "c", "h", "", ["t", "u"]);

        Convert.ToHexString(ShareProfile.Encode([member])).ShouldBe(Golden);
        ShareProfile.Read(Convert.FromHexString(Golden)).ShouldHaveSingleItem().ShouldBeEquivalentTo(member);
        Should.Throw<InvalidDataException>(() => ShareProfile.Read(Convert.FromHexString(Golden[..^2])));
    }

    [Fact]
    public void An_older_Raft_leader_gets_no_new_field_of_a_consumer_group() =>
        Encoding.UTF8.GetString(ClusterJson.Write(new StoredGroup("g", 1, "consumer", null))).ShouldNotContain(nameof(StoredGroup.IsShare));

    [Fact]
    public void Queue_that_a_share_consumer_creates_has_no_field_that_an_older_leader_refuses()
    {
        string call = Encoding.UTF8.GetString(ClusterJson.Write(new QueueStarts("g", default, [0], [], 1, "resets")));

        call.ShouldNotContain(nameof(QueueStarts.MustExist));
        call.ShouldNotContain(nameof(QueueStarts.NeededSettings));
    }

    [Fact]
    public void Members_outlast_a_restart_and_expire_when_they_are_silent() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        await rig.CreateTopicAsync("t", 2);
        MemberHeartbeatResult a = await JoinAsync(rig.Broker, "a");
        a.CreatedQueues.ShouldBe(["t"]);
        (await JoinAsync(rig.Broker, "b")).CreatedQueues.ShouldBeEmpty();
        StoredReaders.Reads((await rig.Store.ListMembersAsync(Ct)).Single(), "t").ShouldBeTrue();

        await rig.RestartAsync();
        await OneThread.PassAsync(30_000);
        (await BeatAsync(rig.Broker, "a", a.Epoch)).Assignment.ShouldBe(a.Assignment);
        await OneThread.PassAsync(17_000);

        (await rig.Broker.Groups.DescribeAsync("g", Ct)).Members.Select(m => m.MemberId).ShouldBe(["a"]);
        (await rig.Broker.Groups.DeleteGroupsAsync(["g"], Ct)).ShouldBe([BrokerErrorCode.GroupNotEmpty]);
        await OneThread.PassAsync(30_000);
        await rig.Broker.Queues.DeleteAsync("g", null, Ct);
        (await rig.Broker.Groups.DescribeAsync("g", Ct)).State.ShouldBe(GroupState.Dead);
    });

    [Fact]
    public void Members_divide_their_topics_and_read_the_partitions_of_one_that_is_late() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        (TopicId t, TopicId u) = ((await rig.CreateTopicAsync("t")).Id, (await rig.CreateTopicAsync("u")).Id);
        TopicId own = (await rig.CreateTopicAsync("v")).Id;
        MemberHeartbeatResult a = await BeatAsync(rig.Broker, "a", 0, ["t", "u"]);
        MemberHeartbeatResult b = await BeatAsync(rig.Broker, "b", 0, ["t", "u", "v"]);
        b.Assignment.ShouldBe([new(u, 0), new(own, 0)]);
        await OneThread.PassAsync(10_000);
        a = await BeatAsync(rig.Broker, "a", a.Epoch);
        a.Assignment.ShouldBe([new(t, 0)]);

        await OneThread.PassAsync(7_000);

        a = await BeatAsync(rig.Broker, "a", a.Epoch);
        a.Assignment.ShouldBe([new(t, 0), new(u, 0)]);
        (await BeatAsync(rig.Broker, "b", b.Epoch)).Error.ShouldBe(BrokerErrorCode.None);
        (await BeatAsync(rig.Broker, "a", a.Epoch)).Assignment.ShouldBe([new(t, 0)]);
    });

    [Fact]
    public void Every_member_and_partition_gets_its_share_while_members_come_and_go()
    {
        Random random = new(7);
        foreach (int count in new[] { 1, 2, 3, 6, 7, 20 })
        {
            TopicPartition[] partitions = [.. Enumerable.Range(0, count).Select(i => new TopicPartition(default, i))];
            List<List<TopicPartition>> members = [];
            for (int step = 0; step < 300; step++)
            {
                if (members.Count > 1 && random.Next(24) < members.Count)
                {
                    members.RemoveAt(random.Next(members.Count));
                }
                else
                {
                    members.Add([]);
                }

                members = [.. ShareAssignor.Assign(partitions, members)];

                int sharing = (members.Count + count - 1) / count;
                int quota = sharing * count / members.Count;
                members.ShouldAllBe(its => its.Count >= quota && its.Count <= quota + 1 && its.Distinct().Count() == its.Count);
                partitions.Select(p => members.Count(its => its.Contains(p))).ShouldAllBe(readers => readers >= 1 && readers <= sharing);
                ShareAssignor.Assign(partitions, members).ShouldBe(members);
            }
        }
    }

    [Fact]
    public void Only_changes_need_the_metadata_and_a_failed_one_is_stored_later() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        await rig.CreateTopicAsync("t");
        MemberHeartbeatResult a = await JoinAsync(rig.Broker, "a");

        rig.Metadata.Unavailable = true;
        (await BeatAsync(rig.Broker, "a", a.Epoch)).Error.ShouldBe(BrokerErrorCode.None);
        (await BeatAsync(rig.Broker, "a", MemberHeartbeat.LeaveEpoch)).Error.ShouldBe(BrokerErrorCode.TimedOut);
        (await rig.Store.ListMembersAsync(Ct)).ShouldHaveSingleItem();
        rig.Metadata.Unavailable = false;

        await OneThread.PassAsync(3000);
        (await rig.Store.ListMembersAsync(Ct)).ShouldBeEmpty();
    });

    [Fact]
    public void A_member_follows_a_recreated_topic_and_a_split_even_after_a_lost_response() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription old = await rig.CreateTopicAsync("t");
        int epoch = (await JoinAsync(rig.Broker, "a")).Epoch;
        await rig.Broker.TopicAdmin.DeleteAsync(old.Id, Ct);
        TopicDescription topic = await rig.CreateTopicAsync("t");

        (await BeatAsync(rig.Broker, "a", epoch)).CreatedQueues.ShouldBe(["t"]);
        MemberHeartbeatResult repeated = await BeatAsync(rig.Broker, "a", epoch);
        repeated.Assignment.ShouldBe([new(topic.Id, 0)]);

        await rig.Broker.Splits.SplitAsync(topic.Id, KeyHash.Murmur2, dryRun: false, Ct);
        await OneThread.UntilAsync(() => rig.Broker.Topics.Find("t")!.Splits?.Of(1) is { IsOpen: true });
        (await BeatAsync(rig.Broker, "a", repeated.Epoch)).Assignment.ShouldBe([new(topic.Id, 0), new(topic.Id, 1)]);
        (await rig.Store.ListOffsetsAsync(Ct)).ShouldBeEmpty();
    });

    [Fact]
    public async Task Limits_refuse_members_until_others_leave()
    {
        await using EngineRig rig =
            await EngineRig.StartAsync(EngineRig.Options with { Groups = new() { MembersMax = 1, GroupsMax = 1, MemoryBytesMax = 65_536 } });
        string[] topics = [.. Enumerable.Range(0, 1200).Select(i => $"t{i}")];

        (await BeatAsync(rig.Broker, "a", 0, topics)).Message.ShouldNotBeNull().ShouldContain("Groups:MemoryBytesMax");
        (await rig.Broker.Groups.ListAsync(GroupFilter.All, Ct)).ShouldBeEmpty();
        (await BeatAsync(rig.Broker, "a", 0, topics[..600])).Error.ShouldBe(BrokerErrorCode.None);
        (await BeatAsync(rig.Broker, "b", 0, ["t"])).Error.ShouldBe(BrokerErrorCode.GroupFull);
        (await BeatAsync(rig.Broker, "b", 0, ["t"], "other")).Message.ShouldNotBeNull().ShouldContain("Groups:GroupsMax");

        await BeatAsync(rig.Broker, "a", MemberHeartbeat.LeaveEpoch);
        (await BeatAsync(rig.Broker, "b", 0, topics[..600], "other")).Error.ShouldBe(BrokerErrorCode.None);
    }

    [Fact]
    public async Task A_member_at_an_api_server_continues_with_the_next_coordinator_and_the_old_one_is_fenced()
    {
        await using ClusterRig rig = await ClusterRig.StartAsync();
        ClusterProcess first = await rig.AddAsync("a");
        await rig.FindCoordinatorAsync("g");
        LocalBroker api = (await rig.AddAsync("api", capacity: 0)).Broker;
        int epoch = (await JoinAsync(api, "m")).Epoch;
        TopicPartition shard = api.Groups.ShardOf("g")!.Value;
        CoordinatorLease lease = new(shard, api.Cluster.View!.LeaderOf(shard).Epoch, first.Broker.Server.Incarnation);

        await rig.KillAsync(first);
        await rig.AddAsync("b");

        (await Eventually.ValueAsync(() => BeatAsync(api, "m", epoch), answer => !answer.Error.IsRetriable())).Error.ShouldBe(BrokerErrorCode.None);
        StoredGroup late = new("g", 99, "share", null) { IsShare = true };
        (await Should.ThrowAsync<BrokerException>(rig.Store.SaveGenerationAsync(late, null, Ct, lease))).Code.ShouldBe(BrokerErrorCode.NotLeader);
    }

    private static async Task<MemberHeartbeatResult> JoinAsync(IBroker broker, string member)
    {
        MemberHeartbeatResult joined = await BeatAsync(broker, member, MemberHeartbeat.JoinEpoch, ["t"]);
        joined.Error.ShouldBe(BrokerErrorCode.None, joined.Message);
        return joined;
    }

    private static Task<MemberHeartbeatResult> BeatAsync(IBroker broker, string member, int epoch, string[]? topics = null, string group = "g") =>
        broker.Groups.ShareHeartbeatAsync(new() { Group = group, MemberId = member, Epoch = epoch, Topics = topics }, Ct);
}
