using Google.Protobuf;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Hosting.Peers.Calling;
using StreamHouse.Hosting.Peers.Release060;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;
using StreamHouse.Rpc.Peer.V1;

namespace StreamHouse.Hosting.Peers;

/// <summary>Carries claims and markers over links, in the messages of their gRPC methods. A null task means that the server knows no links.</summary>
/// <param name="links">The links.</param>
/// <param name="onSilence">Learns of a server that has not answered.</param>
internal sealed class TransactionCalls(INodeLinks links, Action<ClusterNode> onSilence)
{
    // The names are part of the wire format.
    public const string Claim = "claim";
    public const string Marker = "marker";

    /// <summary>See <see cref="CallHandler"/>.</summary>
    public static Task<RentedBytes> AnswerAsync(PeerRequests peer, string call, ReadOnlyMemory<byte> request, CancellationToken ct) => call == Claim
        ? ClaimAsync(peer, ClaimRequest.Parser.ParseFrom(request.Span), ct)
        : WriteMarkerAsync(peer, WriteMarkerRequest.Parser.ParseFrom(request.Span), ct);

    public Task<ClaimResponse>? TryClaim(ClusterNode coordinator, ClaimRequest request, TimeSpan limit, CancellationToken ct) =>
        OlderServers.FindLinks(coordinator) is { } address ? AskAsync(coordinator, address, Claim, request, ClaimResponse.Parser, limit, ct) : null;

    public Task<WriteMarkerResponse>? TryWriteMarker(ClusterNode leader, WriteMarkerRequest request, TimeSpan limit, CancellationToken ct) =>
        OlderServers.FindLinks(leader) is { } address ? AskAsync(leader, address, Marker, request, WriteMarkerResponse.Parser, limit, ct) : null;

    private static async Task<RentedBytes> ClaimAsync(PeerRequests peer, ClaimRequest request, CancellationToken ct) =>
        Replies.OfBytes(new ClaimResponse { Number = await peer.ClaimAsync(PeerMessages.Of(request), ct) }.ToByteArray());

    private static async Task<RentedBytes> WriteMarkerAsync(PeerRequests peer, WriteMarkerRequest request, CancellationToken ct)
    {
        await peer.WriteMarkerAsync(PeerMessages.Of(request.Partition), PeerMessages.Of(request), ct);
        return Replies.OfBytes(default);
    }

    private async Task<T> AskAsync<T>(
        ClusterNode server, string url, string call, IMessage request, MessageParser<T> parser, TimeSpan limit, CancellationToken ct)
        where T : IMessage<T>
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(ct);
        late.CancelAfter(limit);
        try
        {
            using RentedBytes reply = Replies.Open(await links.CallAsync(url["https://".Length..], call, [request.ToByteArray()], late.Token));
            return parser.ParseFrom(reply.Memory.Span);
        }
        catch (Exception e) when (e is not BrokerException)
        {
            if (!ct.IsCancellationRequested)
            {
                onSilence(server);
            }
            throw new BrokerException(BrokerErrorCode.TimedOut, $"{server.Describe()} has not answered: {e.Message}", e);
        }
    }
}
