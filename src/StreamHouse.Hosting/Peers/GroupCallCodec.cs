using System.Text.Json;
using Google.Protobuf;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts.Groups;
using StreamHouse.Rpc.Wire;

namespace StreamHouse.Hosting.Peers;

/// <summary>Encodes the requests of consumer groups between servers as JSON, which servers of neighbouring versions can read.</summary>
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

    public static ByteString Encode<T>(T value) =>
        UnsafeByteOperations.UnsafeWrap(JsonSerializer.SerializeToUtf8Bytes(value, value?.GetType() ?? typeof(T)));

    public static T Decode<T>(ByteString json)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(json.Span) ?? throw new JsonException("It is null.");
        }
        catch (JsonException e)
        {
            throw new MalformedMessageException($"The message is not a valid {typeof(T).Name}: {e.Message}", e);
        }
    }

    /// <summary>Runs a received call. Null if this server does not know its kind.</summary>
    public static Task<ByteString>? Run(string kind, ByteString call, IGroupCoordinator groups, CancellationToken ct) =>
        Kinds.TryGetValue(kind, out var run) ? run(call, groups, ct) : null;

    private static async Task<ByteString> RunAsync<TCall, T>(ByteString call, IGroupCoordinator groups, CancellationToken ct)
        where TCall : GroupCall<T> => Encode(await Decode<TCall>(call).RunAsync(groups, ct));
}
