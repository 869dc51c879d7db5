using Google.Protobuf;
using StreamHouse.Broker;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Witnesses;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Peers;

namespace StreamHouse.Tests.Remote;

/// <summary>Calls engines in the same process, with the messages that servers send to each other.</summary>
/// <param name="find">Finds an engine. Null if it does not run.</param>
internal sealed class DirectPeerCalls(Func<ClusterNode, LocalBroker?> find) : IPeerCalls
{
    private static readonly ByteString Sender = ByteString.CopyFrom(new byte[16]);

    /// <summary>Answers the appends instead of their leaders. The argument counts them from 1.</summary>
    public Func<int, PeerAnswer>? Answer { get; init; }

    /// <summary>Number of appends that <see cref="Answer"/> has answered.</summary>
    public int Answered { get; private set; }

    public Task<PeerAnswer> AppendAsync(ClusterNode leader, in PeerAppend append) => Answer is { } answer ? Task.FromResult(answer(++Answered))
        : find(leader) is { } broker
        ? AnswerOf(Append(broker, PeerMessages.Of(append, Sender, correlation: 1)))
        : Task.FromResult(new PeerAnswer(PeerArrival.NotSent, AppendResult.Refused(BrokerErrorCode.NotLeader, "It does not run.")));

    public async Task<IReadOnlyList<PartitionNews>?> AwaitNewsAsync(ClusterNode leader, IReadOnlyList<KnownEnd> known, TimeSpan wait) =>
        find(leader) is { } broker
            ? [.. (await broker.Peer.AwaitNewsAsync(known, wait, CancellationToken.None)).Select(s => PeerMessages.Of(PeerMessages.Of(s)))]
            : null;

    public async Task<T> AskGroupAsync<T>(ClusterNode coordinator, GroupCall<T> call, CancellationToken ct) =>
        PeerJson.Decode<T>(await GroupCallCodec.Run(call.GetType().Name, PeerJson.Encode(call), Require(coordinator).Groups, ct)!);

    public async Task<QueueAnswer> AskQueueAsync(ClusterNode leader, QueueCall call, CancellationToken ct)
    {
        using QueueAnswer answer = await Require(leader).Peer.AnswerQueueAsync(PeerJson.Decode<QueueCall>(PeerJson.Encode(call)), ct);
        return PeerJson.Decode<QueueAnswer>(PeerJson.Encode(answer));
    }

    public Task<SplitAnswer> AskSplitAsync(ClusterNode server, SplitCall call)
    {
        SplitAnswer answer = Require(server).Peer.AnswerSplit(PeerJson.Decode<SplitCall>(PeerJson.Encode(call)));
        return Task.FromResult(PeerJson.Decode<SplitAnswer>(PeerJson.Encode(answer)));
    }

    public async Task<IReadOnlyList<ProducerEntry>> ListProducersAsync(ClusterNode leader, TopicPartition partition, CancellationToken ct) =>
        [.. (await Require(leader).Partitions.ListProducersAsync(partition, ct)).Select(p => PeerMessages.Of(PeerMessages.Of(p)))];

    public Task WriteMarkerAsync(ClusterNode leader, TopicPartition partition, TransactionMarker marker, CancellationToken ct) =>
        Require(leader).Peer.WriteMarkerAsync(partition, PeerMessages.Of(PeerMessages.Of(partition, marker)), ct);

    public Task<int> ClaimAsync(ClusterNode coordinator, PartitionClaim claim, CancellationToken ct) =>
        Require(coordinator).Peer.ClaimAsync(PeerMessages.Of(PeerMessages.Of(claim)), ct);

    public Task<long> DeleteRecordsAsync(ClusterNode leader, TopicPartition partition, long offset, CancellationToken ct) =>
        Require(leader).Partitions.DeleteRecordsAsync(partition, offset, ct);

    public Task RefreshTopicsAsync(ClusterNode server) => find(server)?.Cluster.ReadAsync(isFresh: true) ?? Task.CompletedTask;

    public async Task<WitnessAnswer?> AskWitnessAsync(ClusterNode witness, WitnessQuestion question) => find(witness) is { } broker
        ? Pass(await broker.Peer.TestifyAsync(Pass(question), CancellationToken.None)) : null;

    public async Task<byte[]?> AskReplicasAsync(ClusterNode node, byte[] question, CancellationToken ct) =>
        find(node)?.Peer.Replicas is { } answer ? await answer(question) : null;

    public async Task<IReadOnlyList<TailAnswer>> ReadTailsAsync(ClusterNode leader, TailRequest request, CancellationToken ct) =>
        TailMessages.Of(TailMessages.Of(await Require(leader).Peer.Tails.ReadAsync(TailMessages.Of(TailMessages.Of(request)), ct)));

    public async Task<OffsetAnswer> FindOffsetAsync(ClusterNode leader, OffsetQuestion question, CancellationToken ct) =>
        TailMessages.Of(TailMessages.Of(await Require(leader).Peer.Tails.FindAsync(TailMessages.Of(TailMessages.Of(question)), ct)));

    public void Forget(Func<Guid, bool> hasLeft)
    {
        // There are no connections.
    }

    private static T Pass<T>(T message) => PeerJson.Decode<T>(PeerJson.Encode(message));

    private static Task<AppendResult> Append(LocalBroker broker, StreamHouse.Rpc.Peer.V1.AppendRequest request)
    {
        SharedBuffer buffer = broker.Buffers.Rent(request.Batch.Length);
        request.Batch.Span.CopyTo(buffer.Span);
        using IncomingAppend incoming = new(request, new BufferSlice(buffer, 0, request.Batch.Length));
        return broker.Peer.Append(Guid.Empty, PeerMessages.Of(incoming));
    }

    private static async Task<PeerAnswer> AnswerOf(Task<AppendResult> append) =>
        new(PeerArrival.Answered, PeerMessages.Of(PeerMessages.Of(await append, correlation: 1)));

    private LocalBroker Require(ClusterNode node) => find(node) ?? throw new BrokerException(BrokerErrorCode.TimedOut, "It does not run.");
}
