using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Transport;

/// <summary>
/// The network port of the client. Batching, ordering, retries and positions use only this interface, so a simulation can replace the network.
/// Failures are <see cref="StreamHouseException"/>s.
/// </summary>
internal interface IClientTransport : IAsyncDisposable
{
    /// <summary>Sends one request and returns its response, without retries.</summary>
    Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, TimeSpan timeout, CancellationToken ct)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new();

    /// <summary>
    /// Sends one batch without retries. It never blocks. Batches of a partition are sent in call order. The task never fails, and completes at the
    /// latest when the call's timeout has passed. The transport does not read the batch's memory after that.
    /// </summary>
    Task<ProduceOutcome> ProduceAsync(in ProduceCall call);

    /// <summary>Subscribes to partitions of one topic from given offsets, without retries.</summary>
    IDeliveryStream Subscribe(SubscribeRequest request);

    /// <summary>Follows the events of the cluster on one server, without retries.</summary>
    IAsyncEnumerable<WatchClusterResponse> WatchClusterAsync(CancellationToken ct);
}

/// <summary>A batch to send.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Acks">When the server responds.</param>
/// <param name="Batch">One RecordBatch v2 with its producer id, epoch and sequence.</param>
/// <param name="Timeout">How long to wait for the response.</param>
internal readonly record struct ProduceCall(string Topic, int Partition, Acks Acks, ReadOnlyMemory<byte> Batch, TimeSpan Timeout)
{
    /// <summary>The id whose transaction the batch belongs to, or null.</summary>
    public string? TransactionalId { get; init; }
}

/// <summary>The result of sending a batch.</summary>
/// <param name="Error">Null if the batch was acknowledged.</param>
/// <param name="BaseOffset">The offset of the first record. A duplicate gets the offset of the original. -1 without acknowledgements.</param>
/// <param name="TimestampMs">The broker's timestamp if the topic uses append time, else -1.</param>
/// <param name="Durability">The durability reached when the server responded.</param>
internal readonly record struct ProduceOutcome(
    StreamHouseException? Error, long BaseOffset = -1, long TimestampMs = -1, DurabilityReached Durability = DurabilityReached.Eventual)
{
    /// <summary>The topic's number of partitions if it was ever split, else 0.</summary>
    public int SplitPartitions { get; init; }
}

/// <summary>The messages of a subscription. For one reader. Disposing of it ends the subscription.</summary>
internal interface IDeliveryStream : IAsyncDisposable
{
    /// <summary>Whether the server has accepted the subscription. The first message may take until the first heartbeat.</summary>
    bool IsAccepted { get; }

    /// <summary>Returns the next message, which the caller must dispose of. Null if the server ended the stream.</summary>
    /// <exception cref="StreamHouseException">The stream broke.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="ct"/> was cancelled. The stream can no longer be used.</exception>
    ValueTask<Delivery?> ReadAsync(CancellationToken ct);
}

/// <summary>One message of a subscription.</summary>
/// <param name="owner">Releases the memory of <see cref="Batches"/>; may be null.</param>
internal sealed class Delivery(IDisposable? owner) : IDisposable
{
    /// <summary>The partition.</summary>
    public int Partition { get; init; }

    /// <summary>The id of the topic. It is empty if the server is older, or was not reached.</summary>
    public ByteString TopicId { get; init; } = ByteString.Empty;

    /// <summary>Whether the message is only a heartbeat.</summary>
    public bool IsHeartbeat { get; init; }

    /// <summary>The offset after the last readable record.</summary>
    public long HighWatermark { get; init; }

    /// <summary>The offset after the last record of this message.</summary>
    public long NextOffset { get; init; }

    /// <summary>Names the history of <see cref="NextOffset"/>. It is empty if the server is older.</summary>
    public string History { get; init; } = "";

    /// <summary>New histories for the offsets of other partitions. Null if there are none.</summary>
    public IReadOnlyDictionary<int, string>? OtherHistories { get; init; }

    /// <summary>Whether the error says that the log may have other records from <see cref="NextOffset"/> on, as after a restore.</summary>
    public bool IsReplaced { get; init; }

    /// <summary>The topic's number of partitions if it was ever split, else 0.</summary>
    public int SplitPartitions { get; init; }

    /// <summary>The partitions that have older records of this one's keys. Null unless a split has added it.</summary>
    public IReadOnlyList<SplitAncestor>? Ancestors { get; init; }

    /// <summary>Why the server stopped following the partition, or null.</summary>
    public StreamHouseException? Error { get; init; }

    /// <summary>The partitions that the server has sent to cold servers, with their addresses. Null if there are none.</summary>
    public IReadOnlyDictionary<int, string>? ColdServers { get; init; }

    /// <summary>Whole batches, back to back. The first may begin below the requested offset. Valid until the message is disposed of.</summary>
    public ReadOnlyMemory<byte> Batches { get; init; }

    /// <inheritdoc/>
    public void Dispose() => owner?.Dispose();
}
