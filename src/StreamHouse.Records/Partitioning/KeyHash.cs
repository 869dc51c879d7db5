namespace StreamHouse.Records.Partitioning;

/// <summary>The hash that maps a key to a partition. All producers of a topic must use the same one, or a key lands in two partitions.</summary>
public enum KeyHash
{
    /// <summary>As Kafka's Java client and kafka-python. It is the default.</summary>
    Murmur2,

    /// <summary>As librdkafka, and so Confluent.Kafka and kcat. An empty key goes to partition 0.</summary>
    Crc32,
}
