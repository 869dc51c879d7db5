using System.Text.Json;
using StreamHouse.FrontEnds.Http.Answers;
using StreamHouse.Records.Json;

namespace StreamHouse.FrontEnds.Http.Produce;

/// <summary>Body of a produce request, for the OpenAPI document. <see cref="RecordsJson"/> reads the body without these objects.</summary>
internal sealed record ProduceBody
{
    /// <summary>Encoding of values: <c>string</c> (default), <c>base64</c> or <c>json</c>.</summary>
    public string? Encoding { get; init; }

    /// <summary>Encoding of keys and header values: <c>string</c> or <c>base64</c>.</summary>
    public string? KeyEncoding { get; init; }

    /// <summary>The records, in order.</summary>
    public required IReadOnlyList<ProduceRecord> Records { get; init; }
}

/// <summary>A record in the body of a produce request.</summary>
internal sealed record ProduceRecord
{
    /// <summary>Required. Null stores a record without a value.</summary>
    public required JsonElement? Value { get; init; }

    /// <summary>The key. Optional.</summary>
    public string? Key { get; init; }

    /// <summary>The partition. Without it, the hash of the key decides. Without a key, the server chooses.</summary>
    public int? Partition { get; init; }

    /// <summary>Timestamp in milliseconds since 1970. Without it, the time of arrival.</summary>
    public long? Timestamp { get; init; }

    /// <summary>Like <c>timestamp</c>, but also takes a number that looks like seconds or like a date.</summary>
    public long? TimestampMs { get; init; }

    /// <summary>An object of names and values, or an array of <c>{"key":…,"value":…}</c> if order or repeated names matter.</summary>
    public JsonElement? Headers { get; init; }

    /// <summary>Overrides <c>encoding</c> of the request.</summary>
    public string? Encoding { get; init; }

    /// <summary>Overrides <c>keyEncoding</c> of the request.</summary>
    public string? KeyEncoding { get; init; }
}

/// <summary>Response to a produce request.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Records">The result of each record, in request order.</param>
internal sealed record ProduceAnswer(string Topic, IReadOnlyList<RecordOutcome> Records);

/// <summary>Response to a produce request with acks=0.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Accepted">Number of records passed to the broker. Their results are unknown.</param>
internal sealed record ProduceAccepted(string Topic, int Accepted);
