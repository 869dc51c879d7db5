using Google.Protobuf;
using Riok.Mapperly.Abstractions;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Rpc.Peer.V1;

namespace StreamHouse.Hosting.Peers;

/// <summary>Converts the requests and responses of <see cref="ILeaderCalls"/> to their messages, and back.</summary>
[Mapper(RequiredMappingStrategy = RequiredMappingStrategy.Target, AllowNullPropertyAssignment = false)]
[UseStaticMapper(typeof(PeerMessages))]
internal static partial class TailMessages
{
    [MapProperty("BytesMax", "MaxBytes")]
    [MapProperty("Isolation", "ReadCommitted")]
    [MapProperty("IsLinearizable", "Linearizable")]
    public static partial ReadTailsRequest Of(TailRequest request);

    public static TailRequest Of(ReadTailsRequest message) => new(
        [.. message.Partitions.Select(static p => new FetchPartition(PeerMessages.Of(p.Partition), p.Offset, p.MaxBytes))],
        message.HasMaxBytes ? message.MaxBytes : null,
        message.ReadCommitted ? IsolationLevel.ReadCommitted : IsolationLevel.ReadUncommitted,
        message.Linearizable);

    public static ReadTailsResponse Of(IReadOnlyList<TailAnswer> answers) => new() { Tails = { answers.Select(Of) } };

    public static IReadOnlyList<TailAnswer> Of(ReadTailsResponse message) => [.. message.Tails.Select(Of)];

    [MapProperty("IsLinearizable", "Linearizable")]
    public static partial FindOffsetRequest Of(OffsetQuestion question);

    public static OffsetQuestion Of(FindOffsetRequest message) =>
        new(PeerMessages.Of(message.Partition), message.HasQuery ? (OffsetQuery)message.Query : null, message.Argument, message.Linearizable);

    public static FindOffsetResponse Of(OffsetAnswer answer) => new()
    {
        Offset = answer.Found.Offset,
        TimestampMs = answer.Found.TimestampMs,
        LeaderEpoch = answer.Found.LeaderEpoch,
        Marks = PeerMessages.Of(new PartitionNews(answer.Status, [])),
    };

    public static OffsetAnswer Of(FindOffsetResponse message) =>
        new(new OffsetResult(message.Offset, message.TimestampMs, message.LeaderEpoch), PeerMessages.Of(message.Marks).Status);

    private static ReadTailsResponse.Types.Tail Of(TailAnswer answer) => new()
    {
        Marks = PeerMessages.Of(new PartitionNews(answer.Status, [])),
        Batches = UnsafeByteOperations.UnsafeWrap(answer.Batches),
        Aborted = { answer.Aborted.Select(Of) },
        AbortedKnownFrom = answer.AbortedKnownFrom,
    };

    private static TailAnswer Of(ReadTailsResponse.Types.Tail tail) => new(PeerMessages.Of(tail.Marks).Status)
    {
        Batches = tail.Batches.Memory,
        Aborted = [.. tail.Aborted.Select(static a => new AbortedTransaction(a.ProducerId, a.FirstOffset, a.LastOffset))],
        AbortedKnownFrom = tail.AbortedKnownFrom,
    };

    private static partial ReadTailsResponse.Types.Aborted Of(AbortedTransaction aborted);

    [MapProperty("BytesMax", "MaxBytes")]
    private static partial ReadTailsRequest.Types.Wanted Of(FetchPartition wanted);

    private static bool IsCommitted(IsolationLevel isolation) => isolation == IsolationLevel.ReadCommitted;
}
