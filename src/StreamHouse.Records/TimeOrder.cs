namespace StreamHouse.Records;

/// <summary>Orders the records of several partitions as they were probably written. A key can have records in more than one.</summary>
internal static class TimeOrder
{
    /// <summary>Merges the partitions by time. Within a partition, the offsets decide, also where its times are out of order.</summary>
    public static IEnumerable<(int Partition, long Offset)> Of(IEnumerable<(int Partition, long Offset, long TimestampMs)> records)
    {
        List<(long LatestMs, int Partition, long Offset)> ranked = [];
        foreach ((int partition, long offset, long ms) in records.Order())
        {
            long latestMs = ranked is [.., var before] && before.Partition == partition ? Math.Max(before.LatestMs, ms) : ms;
            ranked.Add((latestMs, partition, offset));
        }
        return ranked.Order().Select(record => (record.Partition, record.Offset));
    }
}
