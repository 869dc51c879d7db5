using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Groups;

/// <summary>A member of the consumer protocol. It gives up partitions only when the test says so.</summary>
internal sealed class TestConsumer(GroupRig rig, string id, string? instance = null)
{
    public string Id => id;

    public int Epoch { get; private set; }

    /// <summary>The last assignment that it has received.</summary>
    public IReadOnlyList<TopicPartition> Assigned { get; private set; } = [];

    /// <summary>The partitions that it reads.</summary>
    public HashSet<TopicPartition> Owned { get; } = [];

    public MemberIdentity Identity => new(id, Epoch, instance);

    /// <summary>Its next heartbeat.</summary>
    public MemberHeartbeat Request => new() { Group = GroupRig.Group, MemberId = id, InstanceId = instance, Epoch = Epoch, Owned = [.. Owned] };

    public MemberHeartbeat JoinRequest(params string[] topics) =>
        Request with { Epoch = MemberHeartbeat.JoinEpoch, Owned = [], Topics = topics, RebalanceTimeout = GroupRig.RebalanceTimeout };

    /// <summary>Lets the members give up partitions and send heartbeats until the group is stable.</summary>
    public static async Task SettleAsync(params TestConsumer[] members)
    {
        for (int round = 0; round < 4; round++)
        {
            foreach (TestConsumer member in members)
            {
                member.Revoke();
                (await member.BeatAsync()).Error.ShouldBe(BrokerErrorCode.None);
            }
        }
    }

    public async Task<TestConsumer> JoinAsync(params string[] topics)
    {
        (await SendAsync(JoinRequest(topics))).Error.ShouldBe(BrokerErrorCode.None);
        return this;
    }

    public Task<MemberHeartbeatResult> BeatAsync() => SendAsync(Request);

    public Task<MemberHeartbeatResult> LeaveAsync(int epoch = MemberHeartbeat.LeaveEpoch)
    {
        Owned.Clear();
        return SendAsync(Request with { Epoch = epoch });
    }

    public void Revoke() => Owned.IntersectWith(Assigned);

    public async Task<MemberHeartbeatResult> SendAsync(MemberHeartbeat request)
    {
        MemberHeartbeatResult answer = await rig.Coordinator.MemberHeartbeatAsync(request, default).Soon();
        if (answer.MemberId is not null)
        {
            Epoch = answer.Epoch;
            Assigned = answer.Assignment ?? Assigned;
            Owned.UnionWith(answer.Assignment ?? []);
        }
        return answer;
    }
}
