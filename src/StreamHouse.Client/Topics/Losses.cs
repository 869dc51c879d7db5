using System.Globalization;
using StreamHouse.Client.Async;
using StreamHouse.PlainText;

namespace StreamHouse.Client.Topics;

/// <summary>Tells people how many records a step deletes, before they take it. It counts offsets, so markers and gaps count too.</summary>
internal static class Losses
{
    private const string TakesLetters = "errors.deadletterqueue.group.enable";
    private const string OrdinaryRetentionMs = "604800000";

    // A topic without a leader cannot be counted, but must still be deletable.
    private static readonly TimeSpan CountTimeMax = TimeSpan.FromSeconds(5);

    /// <summary>Returns the range of offsets of each partition.</summary>
    public static async Task<Dictionary<int, (long Start, long End)>> ReadRangesAsync(Admin admin, string topic, CancellationToken ct)
    {
        IReadOnlyList<OffsetInfo> starts = await admin.ListOffsetsAsync(topic, OffsetSpec.Earliest, ct: ct).OffContext();
        IReadOnlyList<OffsetInfo> ends = await admin.ListOffsetsAsync(topic, OffsetSpec.Latest, ct: ct).OffContext();
        return starts.Join(
            ends, o => o.Partition, o => o.Partition, (start, end) => (start.Partition, (start.Offset, Math.Max(start.Offset, end.Offset))))
            .ToDictionary();
    }

    /// <summary>Returns the range of each partition that lies before its first record at or after a time.</summary>
    public static async Task<Dictionary<int, (long Start, long End)>> ReadOlderAsync(
        Admin admin, string topic, DateTimeOffset time, CancellationToken ct)
    {
        Dictionary<int, (long Start, long End)> ranges = await ReadRangesAsync(admin, topic, ct).OffContext();
        foreach (OffsetInfo kept in await admin.ListOffsetsAsync(topic, OffsetSpec.At(time), ranges.Keys, ct).OffContext())
        {
            (long start, long end) = ranges[kept.Partition];
            ranges[kept.Partition] = (start, kept.Offset < 0 ? end : Math.Clamp(kept.Offset, start, end));
        }
        return ranges;
    }

    /// <summary>Counts the records of a topic, also those of open transactions. Returns null if the server cannot tell.</summary>
    public static Task<long?> CountAsync(Admin admin, string topic, CancellationToken ct) => TryAsync(
        async limit => (await admin.GetTopicAsync(topic, limit).OffContext()).Partitions is var all
            && all.All(p => p.Leader.Length > 0 && p.HighWatermark >= 0)
            ? all.Sum(p => p.HighWatermark - p.LogStartOffset) : null,
        ct);

    /// <summary>Returns a topic's id, or null if the server cannot tell. Ask for it before counting.</summary>
    public static async Task<Guid?> IdentifyAsync(Admin admin, string topic, CancellationToken ct)
    {
        Guid? id = null;
        await TryAsync(ReadAsync, ct).OffContext();
        return id;

        async Task<long?> ReadAsync(CancellationToken limit)
        {
            id = (await admin.GetTopicAsync(topic, limit).OffContext()).Topic.Id;
            return null;
        }
    }

    /// <summary>Such as <c>1,204 records</c>.</summary>
    public static string Describe(long? records) => records is null
        ? "an unknown number of records" : string.Create(CultureInfo.InvariantCulture, $"{records:N0} record{(records == 1 ? "" : "s")}");

    /// <summary>Says what a new number of partitions does to the order of a topic's records. Returns null if it has none, or does not grow.</summary>
    public static async Task<string?> OfPartitionsAsync(Admin admin, string topic, int? partitions, CancellationToken ct) =>
        partitions is not null && partitions > (await admin.GetTopicAsync(topic, ct).OffContext()).Topic.Partitions
        && await CountAsync(admin, topic, ct).OffContext() is not 0 and var records
            ? $"More partitions move the keys of {topic}, which has {Describe(records)}. A key's new records can then be read before its old ones."
            : null;

    /// <summary>Says in a sentence what a change of settings deletes. Returns null if it deletes nothing.</summary>
    public static async Task<string?> OfChangeAsync(
        StreamHouseClient client, string topic, TopicChanges changes, DateTimeOffset now, CancellationToken ct)
    {
        if (!changes.SetConfig.Keys.Concat(changes.ResetConfig)
            .Any(name => name is "retention.ms" or "retention.bytes" or "cleanup.policy" or TopicLimits.PausedName or TakesLetters))
        {
            return null;
        }
        IReadOnlyList<TopicSettingInfo> settings;
        try
        {
            settings = await client.Topics.ListSettingsAsync(topic, ct).OffContext();
        }
        catch (StreamHouseException e) when (e.Code is StreamHouseErrorCode.Protocol or StreamHouseErrorCode.TopicNotAuthorized)
        {
            return $"This change may delete records of {topic}.";
        }
        TopicLimits before = new(settings.ToDictionary(s => s.Name, s => s.Value));
        Dictionary<string, string> values = settings.ToDictionary(
            s => s.Name, s => changes.SetConfig.TryGetValue(s.Name, out string? value) ? SettingUnits.ToStored(s.Name, value)
                : changes.ResetConfig.Contains(s.Name) ? s.Default : s.Value);

        // Only a topic of letters keeps its records by default.
        bool setsRetention = changes.SetConfig.ContainsKey("retention.ms")
            || (settings.Any(s => s is { Name: "retention.ms", IsSet: true }) && !changes.ResetConfig.Contains("retention.ms"));
        if (!setsRetention && settings.Any(s => s is { Name: TakesLetters, Value: "true" }) && bool.TryParse(values[TakesLetters], out bool takes)
            && !takes)
        {
            values["retention.ms"] = OrdinaryRetentionMs;
        }
        TopicLimits after = new(values);
        List<string> parts = [];
        if (after.RetentionMs < before.RetentionMs
            && await TryAsync(limit => CountOlderAsync(client, topic, after, now, limit), ct).OffContext() is not 0 and var old)
        {
            parts.Add($"A retention of {Durations.Format(after.RetentionMs)} deletes {Describe(old)} of {topic}.");
        }
        if (after.RetentionBytes < before.RetentionBytes
            && await TryAsync(limit => CountExcessAsync(client, topic, after, limit), ct).OffContext() is not 0 and var excess)
        {
            parts.Add($"A limit of {Sizes.Format(after.RetentionBytes)} deletes {(excess is null ? "" : "about ")}{Describe(excess)} of {topic}.");
        }
        if (parts.Count > 0)
        {
            bool isByAge = after.RetentionBytes >= before.RetentionBytes;
            parts.AddRange(QueueLosses.OfRetention(await QueueLosses.ListAsync(client, ct).OffContext(), topic, isByAge));
        }
        if (after.RunsCompaction && !before.RunsCompaction && await CountAsync(client.Admin, topic, ct).OffContext() is not 0 and var all)
        {
            parts.Add($"Compaction deletes all but the newest record of each key, among {Describe(all)} of {topic}.");
        }
        return parts.Count > 0 ? string.Join(' ', parts) : null;
    }

    private static async Task<long?> CountOlderAsync(
        StreamHouseClient client, string topic, TopicLimits limits, DateTimeOffset now, CancellationToken ct)
    {
        // Retention runs about once a minute. A limit of 3 s must not look harmless because the records are 2 s old.
        long keptMs = Math.Max(0, now.AddMinutes(1).ToUnixTimeMilliseconds() - limits.RetentionMs);
        return (await ReadOlderAsync(client.Admin, topic, DateTimeOffset.FromUnixTimeMilliseconds(keptMs), ct).OffContext())
            .Values.Sum(old => old.End - old.Start);
    }

    // Objects tell their sizes. The records after them are estimated from one read.
    private static async Task<long?> CountExcessAsync(StreamHouseClient client, string topic, TopicLimits limits, CancellationToken ct)
    {
        Dictionary<int, (long Bytes, long End)> stored = [];
        await foreach (SegmentInfo segment in client.Admin.ListSegmentsAsync(topic, ct: ct).OffContext())
        {
            (long Bytes, long End) sum = stored.GetValueOrDefault(segment.Partition);
            stored[segment.Partition] = (sum.Bytes + segment.Length, Math.Max(sum.End, segment.EndOffset));
        }
        long excess = 0;
        foreach ((int partition, (long start, long end)) in await ReadRangesAsync(client.Admin, topic, ct).OffContext())
        {
            (double bytes, long storedEnd) = stored.GetValueOrDefault(partition);
            long from = Math.Max(start, storedEnd);
            if (from < end)
            {
                ConsumedBatch sample = (await client.Partitions.ReadAsync(new(topic, partition), from, ct: ct).OffContext()).Records;
                bytes += (double)sample.SizeBytes * (end - from) / Math.Max(1, sample.NextOffset - from);
            }
            excess += bytes > limits.RetentionBytes ? (long)Math.Ceiling((end - start) * (1 - (limits.RetentionBytes / bytes))) : 0;
        }
        return excess;
    }

    private static async Task<long?> TryAsync(Func<CancellationToken, Task<long?>> count, CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(CountTimeMax);
        try
        {
            return await count(limit.Token).OffContext();
        }
        catch (Exception e) when (e is StreamHouseException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            return e is StreamHouseException { Code: StreamHouseErrorCode.UnknownTopic } ? 0 : null;
        }
    }
}
