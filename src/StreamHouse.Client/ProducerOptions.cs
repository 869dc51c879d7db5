using StreamHouse.Records;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Client;

/// <summary>Settings of a <see cref="Producer"/>: batches, retries and limits.</summary>
public sealed record ProducerOptions
{
    /// <summary>
    /// The highest <see cref="InFlightPerPartitionMax"/> of an idempotent producer, because servers remember only this many batches.
    /// </summary>
    public const int IdempotentInFlightMax = 5;

    /// <summary>The largest number of records in a batch. Default 10,000.</summary>
    public int BatchRecordsMax { get; init; } = 10_000;

    /// <summary>
    /// The largest batch in bytes, before compression. A single larger record gets a batch of its own, which the topic's <c>max.message.bytes</c> may
    /// reject. Default 1,000,000.
    /// </summary>
    public int BatchBytesMax { get; init; } = 1_000_000;

    /// <summary>
    /// How long records gather while an earlier batch of their partition is in flight. With none in flight they are sent at once, or under
    /// load together with the other partitions in the next round, about once a millisecond. Zero sends each record at once. Default 100 ms.
    /// </summary>
    public TimeSpan Linger { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The largest number of batches in flight per partition. At most <see cref="IdempotentInFlightMax"/> if idempotent. Default 5.
    /// </summary>
    public int InFlightPerPartitionMax { get; init; } = IdempotentInFlightMax;

    /// <summary>The largest size of all records that await acknowledgement, in bytes. Senders wait when it is reached. Default 32 MiB.</summary>
    public long BufferBytesMax { get; init; } = 32 * 1024 * 1024;

    /// <summary>The compression codec. Default none.</summary>
    public CompressionCodec Compression { get; init; } = CompressionCodec.None;

    /// <summary>When the server acknowledges a batch. Default: when it is as durable as its topic promises.</summary>
    public ProducerAcks Acks { get; init; } = ProducerAcks.All;

    /// <summary>
    /// Whether batches carry a producer id and a sequence, so that the server appends each one once and in order despite retries. Without them,
    /// retries may duplicate or reorder records. Default true.
    /// </summary>
    public bool Idempotent { get; init; } = true;

    /// <summary>
    /// Makes the producer transactional: it then writes only in transactions (see <see cref="Producer.BeginTransactionAsync"/>). A new producer with
    /// the same id replaces the old one. So each instance of a program needs its own id, and keeps it when it restarts. Default null.
    /// </summary>
    public string? TransactionalId { get; init; }

    /// <summary>
    /// How long a transaction may stay open before the server aborts it. Consumers of its partitions wait that long for a producer that has died
    /// and does not restart. Default 1 minute.
    /// </summary>
    public TimeSpan TransactionTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>How long to wait for a response before the batch is resent. Default 10 s.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The longest time from accepting a record to its acknowledgement, including retries. After that the record fails. Default 2 minutes.
    /// </summary>
    public TimeSpan DeliveryTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>How keys map to partitions. Null follows the topic's <c>streamhouse.partitioner</c>, which is murmur2 by default.</summary>
    public KeyHash? Partitioner { get; init; }

    /// <summary>Writes typed keys and values. Null uses <see cref="StreamHouseClientOptions.Serializer"/>.</summary>
    public IRecordSerializer? Serializer { get; init; }

    /// <summary>
    /// Whether records without a key go to partitions that are led in <see cref="StreamHouseClientOptions.Zone"/>, if there are any. Default true.
    /// </summary>
    public bool PreferZone { get; init; } = true;

    /// <summary>How often to refresh a topic's number of partitions and their zones. Default 1 minute.</summary>
    public TimeSpan MetadataAgeMax { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The waits between attempts.</summary>
    public RetryOptions Retry { get; init; } = new();

    /// <summary>
    /// Called once for every acknowledged or failed batch. The calls for a partition never overlap and follow the order of its log. A batch that
    /// fails for good can come before an earlier one that is still being retried. It must return quickly and must not throw. May be null.
    /// </summary>
    public Action<BatchDelivery>? OnDelivery { get; init; }

    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(BatchRecordsMax, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(BatchBytesMax, RecordBatchLayout.Records);
        ArgumentOutOfRangeException.ThrowIfLessThan(Linger, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(InFlightPerPartitionMax, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(BufferBytesMax, 1);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(RequestTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(DeliveryTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(MetadataAgeMax, TimeSpan.Zero);
        if (Idempotent)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan(InFlightPerPartitionMax, IdempotentInFlightMax);
        }
        ArgumentOutOfRangeException.ThrowIfLessThan(TransactionTimeout, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(TransactionTimeout, TimeSpan.FromMilliseconds(int.MaxValue));
        if (TransactionalId is { Length: 0 })
        {
            throw new ArgumentException("The transactional id must not be empty. Use null for no transactions.", nameof(TransactionalId));
        }
        if (TransactionalId is not null && (!Idempotent || Acks != ProducerAcks.All))
        {
            throw new ArgumentException("Transactions need Idempotent = true and Acks = All.", nameof(TransactionalId));
        }
        Retry.Validate();
    }
}

/// <summary>When the server acknowledges a batch.</summary>
public enum ProducerAcks
{
    /// <summary>When the batch is as durable as the topic promises.</summary>
    All,

    /// <summary>When the batch has its offset in the leader's memory. A crash of the leader can lose it.</summary>
    Leader,

    /// <summary>At once, without an offset.</summary>
    None,
}
