namespace StreamHouse.Client;

/// <summary>The position of an acknowledged record.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The offset; -1 with <see cref="ProducerAcks.None"/>.</param>
/// <param name="TimestampMs">The stored timestamp in ms since 1970. If the topic uses append time, it is the broker's.</param>
/// <param name="Durability">The durability reached when the server responded.</param>
public readonly record struct RecordMetadata(int Partition, long Offset, long TimestampMs, RecordDurability Durability);

/// <summary>The outcome of a batch.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="BaseOffset">The offset of the first record; -1 with <see cref="ProducerAcks.None"/> and after an error.</param>
/// <param name="RecordCount">Number of records.</param>
/// <param name="Durability">The durability reached when the server responded.</param>
/// <param name="Error">The failure, or null.</param>
public readonly record struct BatchDelivery(
    string Topic, int Partition, long BaseOffset, int RecordCount, RecordDurability Durability, StreamHouseException? Error)
{
    /// <summary>The line of the first record, if an import has sent the batch and it has failed.</summary>
    internal long FirstLine { get; init; }
}

/// <summary>How durable a record was when the server acknowledged it.</summary>
public enum RecordDurability
{
    /// <summary>In the leader's memory.</summary>
    Eventual = 0,

    /// <summary>Synced to the leader's disk.</summary>
    Local = 1,

    /// <summary>Synced by a majority of the partition's replicas.</summary>
    Quorum = 2,

    /// <summary>Stored in the object store and committed.</summary>
    Object = 3,
}
