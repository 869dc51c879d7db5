namespace StreamHouse.Records;

/// <summary>Orders the records of several partitions as they were probably written. A key can have records in more than one.</summary>
internal static class TimeOrder
{
    /// <summary>Hashes a key. Two keys with one hash only have to keep more order.</summary>
    public static int HashOf(ReadOnlySpan<byte> key)
    {
        HashCode hash = default;
        hash.AddBytes(key);
        return hash.ToHashCode();
    }

    /// <summary>Merges the partitions by time. Each keeps its order, and a record waits for the older ones of its key in the others.</summary>
    public static IEnumerable<(int Partition, long Offset)> Of(IEnumerable<TimedRecord> records)
    {
        List<Queue<TimedRecord>> partitions =
            [.. records.GroupBy(record => record.Partition).OrderBy(part => part.Key).Select(part => new Queue<TimedRecord>(Rank(part)))];
        Dictionary<int, SortedSet<(long, int, long)>> unsent = partitions.SelectMany(part => part).Where(record => record.Key is not null)
            .GroupBy(record => record.Key!.Value).ToDictionary(key => key.Key, key => new SortedSet<(long, int, long)>(key.Select(RankOf)));
        while (partitions.MinBy(part => (MustWait(part.Peek()), part.Peek().TimestampMs)) is { } next)
        {
            TimedRecord record = next.Dequeue();
            _ = record.Key is { } key && unsent[key].Remove(RankOf(record));
            _ = next.Count == 0 && partitions.Remove(next);
            yield return (record.Partition, record.Offset);
        }

        bool MustWait(TimedRecord record) => record.Key is { } key && unsent[key].Min != RankOf(record);
    }

    private static (long, int, long) RankOf(TimedRecord record) => (record.TimestampMs, record.Partition, record.Offset);

    // Within a partition, no record is older than an earlier one of its key.
    private static IEnumerable<TimedRecord> Rank(IEnumerable<TimedRecord> partition)
    {
        Dictionary<int, long> latest = [];
        foreach (TimedRecord record in partition.OrderBy(record => record.Offset))
        {
            yield return record.Key is not { } key ? record
                : record with { TimestampMs = latest[key] = Math.Max(record.TimestampMs, latest.GetValueOrDefault(key, long.MinValue)) };
        }
    }
}

/// <summary>A record's place and time, with the hash of its key if it has one.</summary>
internal readonly record struct TimedRecord(int Partition, long Offset, long TimestampMs, int? Key);
