using StreamHouse.Broker.Async;
using StreamHouse.Broker.Groups;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Remote;

/// <summary>
/// Sends the requests of consumer groups to their coordinators. It never repeats a request: a second join could create a second member, and a second
/// commit could undo a later one.
/// </summary>
/// <param name="shards">Knows the coordinators.</param>
/// <param name="forwarder">Sends the requests.</param>
internal sealed class RemoteGroups(GroupShards shards, Forwarder forwarder) : IGroupCoordinator, IAsyncDisposable
{
    private readonly KeyedGates _writing = new();

    public Task<JoinResult> JoinAsync(JoinRequest request, CancellationToken ct) => AskAsync(
        request.Group, new JoinCall(request),
        e => new JoinResult { Error = e.Code, Message = e.Message, MemberId = request.MemberId }, ct);

    public Task<SyncResult> SyncAsync(SyncRequest request, CancellationToken ct) => AskAsync(
        request.Group, new SyncCall(request), static e => new SyncResult { Error = e.Code, Message = e.Message }, ct);

    public async ValueTask<BrokerErrorCode> HeartbeatAsync(string group, MemberIdentity member, CancellationToken ct) =>
        await AskAsync(group, new HeartbeatCall(group, member), static e => e.Code, ct);

    public Task<MemberHeartbeatResult> MemberHeartbeatAsync(MemberHeartbeat request, CancellationToken ct) =>
        AskAsync(request.Group, new MemberHeartbeatCall(request), static e => MemberHeartbeatResult.Refused(e.Code, e.Message), ct);

    public Task<MemberHeartbeatResult> ShareHeartbeatAsync(MemberHeartbeat request, CancellationToken ct) =>
        AskAsync(request.Group, new ShareHeartbeatCall(request), static e => MemberHeartbeatResult.Refused(e.Code, e.Message), ct);

    public Task<BrokerErrorCode> CheckEpochAsync(string group, MemberIdentity member, CancellationToken ct) =>
        AskAsync(group, new CheckEpochCall(group, member), static e => e.Code, ct);

    public async ValueTask<LeaveResult> LeaveAsync(string group, IReadOnlyList<LeavingMember> members, CancellationToken ct) => await AskInOrderAsync(
        group, new LeaveCall(group, members), e => new LeaveResult(e.Code, GroupOffsets.All(members.Count, e.Code)), ct);

    public Task<IReadOnlyList<BrokerErrorCode>> CommitOffsetsAsync(
        string group, MemberIdentity? member, IReadOnlyList<OffsetCommit> offsets, CancellationToken ct) => AskInOrderAsync(
        group, new CommitCall(group, member, [.. offsets]), e => GroupOffsets.All(offsets.Count, e.Code), ct);

    public Task<IReadOnlyList<BrokerErrorCode>> StageOffsetsAsync(
        string group, MemberIdentity? member, IReadOnlyList<OffsetCommit> offsets, StagingTransaction transaction, CancellationToken ct) =>
        AskInOrderAsync(group, new StageCall(group, member, [.. offsets], transaction), e => GroupOffsets.All(offsets.Count, e.Code), ct);

    public Task<BrokerErrorCode> SwapOffsetsAsync(string group, IReadOnlyList<OffsetSwap> swaps, CancellationToken ct) =>
        AskInOrderAsync(group, new SwapCall(group, swaps), static e => e.Code, ct);

    public Task<IReadOnlyList<GroupOffset>> FetchOffsetsAsync(string group, IReadOnlyCollection<TopicPartition>? partitions, CancellationToken ct) =>
        AskInOrderAsync(group, new FetchOffsetsCall(group, partitions), static e => throw e, ct);

    public Task<IReadOnlyList<BrokerErrorCode>> DeleteOffsetsAsync(string group, IReadOnlyList<TopicPartition> partitions, CancellationToken ct) =>
        AskInOrderAsync(group, new DeleteOffsetsCall(group, partitions), static e => throw e, ct);

    public Task<GroupDescription> DescribeAsync(string group, CancellationToken ct) =>
        AskAsync(group, new DescribeGroupCall(group), static e => throw e, ct);

    public async Task<IReadOnlyList<GroupListing>> ListAsync(GroupFilter filter, CancellationToken ct)
    {
        List<GroupListing> all = [];
        await forwarder.FindLeadersAsync();
        foreach (ClusterNode? coordinator in shards.Coordinators)
        {
            if (coordinator is null)
            {
                throw new BrokerException(BrokerErrorCode.NotLeader, "Some groups have no coordinator now, so the list would be incomplete. Retry.");
            }
            all.AddRange(await forwarder.AskGroupAsync(coordinator, new ListGroupsCall(), ct));
        }
        return [.. all.Where(filter.Allows).OrderBy(g => g.Group, StringComparer.Ordinal)];
    }

    public async Task<IReadOnlyList<BrokerErrorCode>> DeleteGroupsAsync(IReadOnlyList<string> groups, CancellationToken ct)
    {
        BrokerErrorCode[] outcomes = new BrokerErrorCode[groups.Count];
        for (int i = 0; i < outcomes.Length; i++)
        {
            outcomes[i] = (await AskInOrderAsync(groups[i], new DeleteGroupCall(groups[i]), static e => [e.Code], ct))[0];
        }
        return outcomes;
    }

    public TopicPartition? ShardOf(string group) => shards.ShardOf(group);

    public string Explain(string group, BrokerErrorCode error) => shards.Explain(group, error);

    public ValueTask DisposeAsync() => shards.DisposeAsync();

    private async Task<T> AskAsync<T>(string group, GroupCall<T> call, Func<BrokerException, T> refuse, CancellationToken ct)
    {
        try
        {
            return shards.ShardOf(group) is { } shard && forwarder.FindLeader(shard) is { } coordinator
                ? await forwarder.AskGroupAsync(coordinator, call, ct)
                : throw new BrokerException(BrokerErrorCode.NotLeader, shards.Explain(group, BrokerErrorCode.NotLeader));
        }
        catch (BrokerException e)
        {
            if (e.Code == BrokerErrorCode.NotLeader)
            {
                // The client tries again, and should then reach the new coordinator.
                await forwarder.FindLeadersAsync();
            }
            return refuse(e);
        }
    }

    // A group's writes take effect in the order of the calls, so each waits for the one before it.
    private Task<T> AskInOrderAsync<T>(string group, GroupCall<T> call, Func<BrokerException, T> refuse, CancellationToken ct) =>
        _writing.RunAsync(group, () => AskAsync(group, call, refuse, ct));
}
