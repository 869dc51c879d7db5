using Google.Protobuf;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts.Groups;

namespace StreamHouse.Hosting.Peers;

/// <summary>Decodes and runs the requests of consumer groups that other servers send.</summary>
internal static class GroupCallCodec
{
    private static readonly Dictionary<string, Func<ByteString, IGroupCoordinator, CancellationToken, Task<ByteString>>> Kinds =
        new(StringComparer.Ordinal)
    {
        [nameof(JoinCall)] = RunAsync<JoinCall, JoinResult>,
        [nameof(SyncCall)] = RunAsync<SyncCall, SyncResult>,
        [nameof(HeartbeatCall)] = RunAsync<HeartbeatCall, Contracts.BrokerErrorCode>,
        [nameof(MemberHeartbeatCall)] = RunAsync<MemberHeartbeatCall, MemberHeartbeatResult>,
        [nameof(ShareHeartbeatCall)] = RunAsync<ShareHeartbeatCall, MemberHeartbeatResult>,
        [nameof(CheckEpochCall)] = RunAsync<CheckEpochCall, Contracts.BrokerErrorCode>,
        [nameof(LeaveCall)] = RunAsync<LeaveCall, LeaveResult>,
        [nameof(CommitCall)] = RunAsync<CommitCall, IReadOnlyList<Contracts.BrokerErrorCode>>,
        [nameof(StageCall)] = RunAsync<StageCall, IReadOnlyList<Contracts.BrokerErrorCode>>,
        [nameof(SwapCall)] = RunAsync<SwapCall, Contracts.BrokerErrorCode>,
        [nameof(FetchOffsetsCall)] = RunAsync<FetchOffsetsCall, IReadOnlyList<GroupOffset>>,
        [nameof(DeleteOffsetsCall)] = RunAsync<DeleteOffsetsCall, IReadOnlyList<Contracts.BrokerErrorCode>>,
        [nameof(DescribeGroupCall)] = RunAsync<DescribeGroupCall, GroupDescription>,
        [nameof(ListGroupsCall)] = RunAsync<ListGroupsCall, IReadOnlyList<GroupListing>>,
        [nameof(DeleteGroupCall)] = RunAsync<DeleteGroupCall, IReadOnlyList<Contracts.BrokerErrorCode>>,
    };

    /// <summary>Runs a received call. Null if this server does not know its kind.</summary>
    public static Task<ByteString>? Run(string kind, ByteString call, IGroupCoordinator groups, CancellationToken ct) =>
        Kinds.TryGetValue(kind, out var run) ? run(call, groups, ct) : null;

    private static async Task<ByteString> RunAsync<TCall, T>(ByteString call, IGroupCoordinator groups, CancellationToken ct)
        where TCall : GroupCall<T> => PeerJson.Encode(await PeerJson.Decode<TCall>(call).RunAsync(groups, ct));
}
