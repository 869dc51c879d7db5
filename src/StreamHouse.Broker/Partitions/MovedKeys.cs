using StreamHouse.Records;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Broker.Partitions;

/// <summary>The keys that splits move out of one partition. Immutable. A split is named by the number of partitions after it.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Partitioner">The hash of the keys.</param>
/// <param name="First">The partition's first split.</param>
/// <param name="Last">Its last one. Each split doubles the number.</param>
internal sealed record MovedKeys(int Partition, KeyHash Partitioner, int First, int Last)
{
    /// <summary>Returns the first split that moves a key of the records. 0 if none does.</summary>
    public int FindSplit(RecordReader records)
    {
        int found = 0;
        while (found != First && records.Read())
        {
            // librdkafka places an empty key like none.
            ref readonly Record record = ref records.Current;
            if (record.IsKeyNull || (Partitioner == KeyHash.Crc32 && record.Key.Span.IsEmpty))
            {
                continue;
            }
            int home = KeyPartitioner.PartitionOf(record.Key.Span, Last, Partitioner);
            for (int count = First; home != Partition && count <= Last && (found == 0 || count < found); count *= 2)
            {
                found = home % count == Partition + (count / 2) ? count : found;
            }
        }
        return found;
    }
}
