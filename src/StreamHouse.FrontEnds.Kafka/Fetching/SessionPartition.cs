using StreamHouse.Kafka.Fetch;

namespace StreamHouse.FrontEnds.Kafka.Fetching;

/// <summary>Identifies a partition in a fetch: by the topic's name up to version 12, by its id from version 13.</summary>
internal readonly record struct FetchKey(string Topic, Guid TopicId, int Partition);

/// <summary>A partition of a fetch and, in a session, what the client was last told about it.</summary>
internal sealed class SessionPartition(FetchKey key)
{
    private const long Unknown = -1;

    private long _toldHighWatermark = Unknown;
    private long _toldLogStart = Unknown;

    /// <summary>The partition's identity in the request.</summary>
    public FetchKey Key => key;

    /// <summary>The client's current position and limits.</summary>
    public FetchPartitionView Wanted { get; set; }

    /// <summary>Whether the client has removed the partition from its session.</summary>
    public bool IsForgotten { get; set; }

    /// <summary>Whether the partition had records in the answer that ends the turn. For <see cref="FetchSession.EndTurn"/> only.</summary>
    public bool IsServed { get; set; }

    /// <summary>
    /// Whether the topic was found before. If it is deleted later, the client hears that the topic is gone, not that its id is wrong.
    /// </summary>
    public bool WasFound { get; set; }

    /// <summary>Notes what the answer says about the partition.</summary>
    /// <returns>Whether this is news to the client: records, an error, or a changed mark.</returns>
    public bool Tell(in FetchPartitionResult result)
    {
        bool isNews = result.RecordsBytes > 0 || result.ErrorCode != 0 || result.PreferredReadReplica >= 0 || result.DivergingEpoch is not null
            || result.HighWatermark != _toldHighWatermark || result.LogStartOffset != _toldLogStart;
        // After an error the client must always get the next answer.
        _toldHighWatermark = result.ErrorCode == 0 ? result.HighWatermark : Unknown;
        _toldLogStart = result.LogStartOffset;
        return isNews;
    }
}
