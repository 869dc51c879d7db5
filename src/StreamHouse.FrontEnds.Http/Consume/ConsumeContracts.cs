using System.Text.Json;

namespace StreamHouse.FrontEnds.Http.Consume;

/// <summary>Response of a read, for the OpenAPI document. <see cref="RecordJson"/> writes the response without these objects.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="TopicId">The topic's id. Pass it with the next offset, which means nothing in a later topic of this name.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Records">The records, in offset order.</param>
/// <param name="NextOffset">The next offset to read.</param>
/// <param name="History">Names the history of the next offset. Pass it with that offset, so that a restore of the cluster is noticed.</param>
/// <param name="HighWatermark">The offset after the last acknowledged record.</param>
/// <param name="LastStableOffset">Consumers can read the records below this offset. The others wait for an open transaction.</param>
/// <param name="LogStartOffset">The first readable offset.</param>
/// <param name="Consistency">The level that the read reached: <c>eventual</c>, <c>strong</c> or <c>linearizable</c>.</param>
internal sealed record FetchAnswer(
    string Topic, Guid TopicId, int Partition, IReadOnlyList<ConsumedRecord> Records, long NextOffset, string History, long HighWatermark,
    long LastStableOffset, long LogStartOffset, string Consistency);

/// <summary>A record in the response of a read.</summary>
internal record ConsumedRecord
{
    /// <summary>Partition. Only in event streams.</summary>
    public int? Partition { get; init; }

    /// <summary>Offset.</summary>
    public required long Offset { get; init; }

    /// <summary>Timestamp, in milliseconds since 1970.</summary>
    public required long Timestamp { get; init; }

    /// <summary>Key, or null.</summary>
    public required string? Key { get; init; }

    /// <summary><c>base64</c> if the key did not fit the requested encoding.</summary>
    public string? KeyEncoding { get; init; }

    /// <summary>Value, or null.</summary>
    public required JsonElement? Value { get; init; }

    /// <summary><c>base64</c> if the value did not fit the requested encoding.</summary>
    public string? ValueEncoding { get; init; }

    /// <summary>Headers, in order. Missing if there are none.</summary>
    public IReadOnlyList<ConsumedHeader>? Headers { get; init; }
}

/// <summary>A header in the response of a read.</summary>
internal sealed record ConsumedHeader(string Key, string? Value, string? ValueEncoding);
