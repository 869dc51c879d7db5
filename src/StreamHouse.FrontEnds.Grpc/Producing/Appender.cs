using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Records;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using Acks = StreamHouse.Contracts.Partitions.Acks;

namespace StreamHouse.FrontEnds.Grpc.Producing;

/// <summary>
/// Passes the produce requests of one call to the broker, and encodes records that arrive without a batch. For one caller at a time.
/// </summary>
internal sealed class Appender(IBroker broker, Caller caller, TimeProvider clock, string clientZone) : IDisposable
{
    private RecordEncoder? _encoder;

    /// <summary>Headers for the records that are encoded here and have no trace context of their own.</summary>
    public RecordHeader[] TraceContext { get; init; } = [];

    /// <summary>See <see cref="ProduceResponse.SplitPartitions"/>. It is that of the last request's topic.</summary>
    public int SplitPartitions { get; private set; }

    /// <summary>
    /// Passes a request to the broker before it returns, so the order of calls is the order of offsets. The caller may release the request
    /// immediately: the broker has its own references.
    /// </summary>
    /// <param name="request">The request. If it lets the server choose the partition, the choice is written into it.</param>
    /// <param name="bytes">Bytes that the broker may hold for the request.</param>
    public Task<AppendResult> Append(IncomingProduce request, out int bytes)
    {
        bytes = 0;
        try
        {
            ProduceRequest message = request.Message;
            CheckedProduce produce = Choose(Begin(request), message);
            TopicDescription topic = produce.Topic!;
            SplitPartitions = topic.Splits is null ? 0 : topic.Partitions;
            if (message.AnyPartition)
            {
                message.Partition = ChoosePartition(message, topic);
            }
            Acks acks = AcksOf(message.Acks);
            if (request.Batch is { } received)
            {
                bytes = received.Owner.Capacity;
                Count(topic, received.Length);
                return produce.Append(message.Partition, received, acks);
            }
            BufferSlice batch = (_encoder ??= new RecordEncoder(broker.Buffers, broker.Clock ?? clock, TraceContext)).Encode(message);
            bytes = batch.Owner.Capacity;
            Count(topic, batch.Length);
            try
            {
                return produce.Append(message.Partition, batch, acks);
            }
            finally
            {
                batch.Owner.Release();
            }
        }
        catch (BrokerException e)
        {
            return Task.FromResult(AppendResult.Refused(e.Code, e.Message));
        }
        catch (RecordFormatException e)
        {
            return Task.FromResult(AppendResult.Refused(BrokerErrorCode.InvalidRecord, e.Message));
        }
    }

    /// <summary>Creates the response for an acknowledged append.</summary>
    public static ProduceResponse ResponseOf(in AppendResult result, Rpc.V1.Acks acks, int partition, int splitPartitions) => new()
    {
        SplitPartitions = splitPartitions,
        Partition = partition,
        BaseOffset = acks == Rpc.V1.Acks.None ? -1 : result.BaseOffset,
        RecordCount = result.RecordCount,
        TimestampMs = result.LogAppendTimeMs,
        Durability = result.Durability switch
        {
            AckDurability.Eventual => DurabilityReached.Eventual,
            AckDurability.Local => DurabilityReached.LocalFsync,
            AckDurability.Quorum => DurabilityReached.Quorum,
            AckDurability.Object => DurabilityReached.Object,
            _ => throw new InvalidOperationException($"{result.Durability} is not a durability."),
        },
    };

    public void Dispose() => _encoder?.Dispose();

    private CheckedProduce Begin(IncomingProduce request)
    {
        string id = request.Message.TransactionalId;
        if (id.Length == 0)
        {
            return new CheckedProduce(broker, caller);
        }
        CheckedProduce produce = new CheckedProduce(broker, caller, new TransactionClaim(id, AddsPartition: true)).ThrowIfRefused();
        TransactionalIds.ThrowIfInvalid(id);

        // Other records would be visible at once, and would stay after an abort.
        bool isTransactional = request.Batch is { } batch
            ? batch.Length >= RecordBatchLayout.Records && new RecordBatchView(batch.Span).IsTransactional
            : request.Message.HasProducerId;
        return isTransactional && request.Message.Acks == Rpc.V1.Acks.All
            ? produce
            : throw new BrokerException(
                BrokerErrorCode.InvalidRequest,
                "transactional_id needs ACKS_ALL, and either `records` with producer_id or a batch with the transactional flag.");
    }

    private CheckedProduce Choose(CheckedProduce produce, ProduceRequest message)
    {
        Guid id = TopicLookup.IdOf(message.TopicId);
        produce = id == Guid.Empty ? produce.To(message.Topic, broker.Topics.Find(message.Topic)) : produce.ToId(broker.Require(message.Topic, id));
        return produce.ThrowIfRefused().Topic is null ? throw TopicLookup.Unknown(message.Topic, id) : produce;
    }

    private void Count(TopicDescription topic, int bytes)
    {
        broker.Server.Zones.Received(topic.Id, clientZone, bytes);
        caller.Charge(QuotaKind.ProducedBytes, bytes);
    }

    // Keys and sequence numbers belong to one partition. A retry that went to another one would be stored twice.
    private int ChoosePartition(ProduceRequest message, TopicDescription topic) =>
        message is { HasProducerId: false, Records: { } list } && !list.Records.Any(static r => r.HasKey)
            ? broker.ChooseKeyless(topic, (uint)Random.Shared.Next(), clock.GetUtcNow())
            : throw new BrokerException(
                BrokerErrorCode.InvalidRequest, "any_partition needs `records` without keys and without producer_id. Name the partition instead.");

    private static Acks AcksOf(Rpc.V1.Acks acks) => acks switch
    {
        Rpc.V1.Acks.All => Acks.All,
        Rpc.V1.Acks.Leader => Acks.Leader,
        Rpc.V1.Acks.None => Acks.None,
        _ => throw new BrokerException(BrokerErrorCode.InvalidRequest, $"This server does not know the value {(int)acks} of acks."),
    };
}
