namespace StreamHouse.Client;

/// <summary>Where the time of acknowledged appends went, from their arrival at a server to its response.</summary>
/// <param name="Appends">The number of appends in the period.</param>
/// <param name="Percentiles">The percentiles 50, 90, 99 and 99.9. Empty if there was no append.</param>
/// <param name="History">The 99th percentile of every two seconds, the oldest first.</param>
/// <param name="Slowest">The 20 slowest appends, the slowest first. At most three of a durability are from the same two seconds.</param>
/// <param name="SilentAgents">The servers that do not respond, so that their newest appends are missing.</param>
public sealed record LatencyInfo(
    long Appends, IReadOnlyList<LatencyPercentile> Percentiles, IReadOnlyList<LatencyPoint> History, IReadOnlyList<SlowAppendInfo> Slowest,
    IReadOnlyList<string> SilentAgents);

/// <summary>The steps of an append.</summary>
/// <param name="Queue">The wait until its write or upload began. On an API server it includes the way to the leader and back.</param>
/// <param name="LogSync">The write and the sync of the node log.</param>
/// <param name="Upload">The upload of the object.</param>
/// <param name="Commit">The commit to the metadata.</param>
/// <param name="Answer">From the acknowledgement until the server wrote its response.</param>
public sealed record AppendStepTimes(TimeSpan Queue, TimeSpan LogSync, TimeSpan Upload, TimeSpan Commit, TimeSpan Answer)
{
    /// <summary>The time of all steps.</summary>
    public TimeSpan Total => Queue + LogSync + Upload + Commit + Answer;
}

/// <summary>The appends at a percentile of the total time.</summary>
/// <param name="Percentile">Such as 99.</param>
/// <param name="Times">Their mean steps.</param>
public sealed record LatencyPercentile(double Percentile, AppendStepTimes Times);

/// <summary>The 99th percentile of two seconds.</summary>
/// <param name="Time">The end of the two seconds.</param>
/// <param name="Times">The steps. Null if there was no append.</param>
public sealed record LatencyPoint(DateTimeOffset Time, AppendStepTimes? Times);

/// <summary>One of the slowest appends.</summary>
/// <param name="Time">When it was answered.</param>
/// <param name="Agent">The server that answered it.</param>
/// <param name="Partition">Its partition.</param>
/// <param name="Offset">The offset of its first record.</param>
/// <param name="Records">The number of its records.</param>
/// <param name="Bytes">The size of its batch.</param>
/// <param name="Durability">What its producer waited for.</param>
/// <param name="Times">Its steps.</param>
public sealed record SlowAppendInfo(
    DateTimeOffset Time, string Agent, TopicPartition Partition, long Offset, int Records, int Bytes, RecordDurability Durability,
    AppendStepTimes Times);
