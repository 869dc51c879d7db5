using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.Kafka.Handlers;

namespace StreamHouse.Tests.KafkaListening;

public sealed class GroupStopTests
{
    private const short Join = 3;
    private const short Sync = 2;

    [Fact]
    public async Task Stopping_does_not_wait_for_members_that_have_not_joined()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        RawClient slow = await rig.ConnectAsync();
        RawClient waiting = await rig.ConnectAsync();
        await BeginRebalanceAsync(slow, waiting);

        await rig.Listener.StopAsync(CancellationToken.None).WaitAsync(Eventually.Limit);

        (await waiting.ReceiveAsync<JoinGroupResponse>(Join)).Response.ErrorCode.ShouldBe(KafkaErrorCode.NotCoordinator);
    }

    [Fact]
    public async Task Stopping_does_not_wait_for_the_assignments_of_the_leader()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        RawClient leader = await rig.ConnectAsync();
        RawClient waiting = await rig.ConnectAsync();
        string leaderId = await BeginRebalanceAsync(leader, waiting);
        await leader.CallAsync<JoinGroupRequest, JoinGroupResponse>(GroupTests.Join(leaderId), Join);
        JoinGroupResponse joined = (await waiting.ReceiveAsync<JoinGroupResponse>(Join)).Response;
        SyncGroupRequest sync = new() { GroupId = "g", MemberId = joined.MemberId, GenerationId = joined.GenerationId };
        await waiting.BeginAsync(RawClient.Frame(sync, Sync, 1));

        await rig.Listener.StopAsync(CancellationToken.None).WaitAsync(Eventually.Limit);

        (await waiting.ReceiveAsync<SyncGroupResponse>(Sync)).Response.ErrorCode.ShouldBe(KafkaErrorCode.NotCoordinator);
    }

    // One member is in the group. The other waits until the first joins again.
    private static async Task<string> BeginRebalanceAsync(RawClient member, RawClient joining)
    {
        JoinGroupResponse joined = await member.CallAsync<JoinGroupRequest, JoinGroupResponse>(GroupTests.Join(""), Join);
        joined.ErrorCode.ShouldBe(KafkaErrorCode.None);
        await joining.SendAsync(GroupTests.Join(""), Join, 1);
        HeartbeatRequest heartbeat = new() { GroupId = "g", MemberId = joined.MemberId, GenerationId = joined.GenerationId };
        await Eventually.TrueAsync(async () =>
            (await member.CallAsync<HeartbeatRequest, HeartbeatResponse>(heartbeat, 4)).ErrorCode == KafkaErrorCode.RebalanceInProgress);
        return joined.MemberId;
    }
}
