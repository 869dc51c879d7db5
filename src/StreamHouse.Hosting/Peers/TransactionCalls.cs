using Google.Protobuf;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Hosting.Calling;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;
using StreamHouse.Rpc.Peer.V1;

namespace StreamHouse.Hosting.Peers;

/// <summary>Carries claims and markers over call streams, in the messages of their gRPC methods. A null task means that the call was not sent.</summary>
/// <param name="streams">The streams.</param>
/// <param name="findAddress">Returns the peer port of a server. Null if it has none.</param>
internal sealed class TransactionCalls(CallStreams streams, Func<ClusterNode, string?> findAddress)
{
    /// <summary>See <see cref="CallHandler"/>.</summary>
    public static Task<PooledBytes>? Answer(PeerRequests peer, CallKind kind, ReadOnlyMemory<byte> request, CancellationToken ct) => kind switch
    {
        CallKind.Claim => ClaimAsync(peer, ClaimRequest.Parser.ParseFrom(request.Span), ct),
        CallKind.Marker => WriteMarkerAsync(peer, WriteMarkerRequest.Parser.ParseFrom(request.Span), ct),
        _ => null,
    };

    public Task<ClaimResponse>? TryClaim(ClusterNode coordinator, ClaimRequest request, TimeSpan limit, CancellationToken ct) =>
        TryAsk(coordinator, CallKind.Claim, request, ClaimResponse.Parser, limit, ct);

    public Task<WriteMarkerResponse>? TryWriteMarker(ClusterNode leader, WriteMarkerRequest request, TimeSpan limit, CancellationToken ct) =>
        TryAsk(leader, CallKind.Marker, request, WriteMarkerResponse.Parser, limit, ct);

    private static async Task<PooledBytes> ClaimAsync(PeerRequests peer, ClaimRequest request, CancellationToken ct) =>
        Replies.OfBytes(new ClaimResponse { Number = await peer.ClaimAsync(PeerMessages.Of(request), ct) }.ToByteArray());

    private static async Task<PooledBytes> WriteMarkerAsync(PeerRequests peer, WriteMarkerRequest request, CancellationToken ct)
    {
        await peer.WriteMarkerAsync(PeerMessages.Of(request.Partition), PeerMessages.Of(request), ct);
        return Replies.OfBytes(default);
    }

    private static async Task<T> ReadAsync<T>(ClusterNode server, Task<PooledBytes> call, MessageParser<T> parser, TimeSpan limit)
        where T : IMessage<T>
    {
        try
        {
            using PooledBytes reply = Replies.Open(await call.WaitAsync(limit));
            return parser.ParseFrom(reply.Memory.Span);
        }
        catch (Exception e) when (e is not BrokerException)
        {
            throw new BrokerException(BrokerErrorCode.TimedOut, $"{server.Describe()} has not answered: {e.Message}", e);
        }
    }

    private Task<T>? TryAsk<T>(ClusterNode server, CallKind kind, IMessage request, MessageParser<T> parser, TimeSpan limit, CancellationToken ct)
        where T : IMessage<T> =>
        findAddress(server) is { } address && streams.TryCall(address, kind, [request.ToByteArray()], ct) is { } call
            ? ReadAsync(server, call, parser, limit)
            : null;
}
