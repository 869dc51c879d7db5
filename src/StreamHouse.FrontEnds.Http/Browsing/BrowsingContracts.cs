using System.Text.Json;

namespace StreamHouse.FrontEnds.Http.Browsing;

/// <summary>A page of a search. This type and the next two describe it for OpenAPI; <see cref="PageJson"/> writes it.</summary>
/// <param name="Records">The matches. May be empty although the search continues.</param>
/// <param name="Scanned">The offsets that this page has passed.</param>
/// <param name="Remaining">The offsets that are left in the partitions that the search has begun.</param>
/// <param name="PartitionsLeft">The partitions that the search has not begun.</param>
/// <param name="PartlySearched">Values that were too large to be searched completely.</param>
/// <param name="Cursor">Continues the search. Absent when it is complete.</param>
internal sealed record RecordPage(
    IReadOnlyList<BrowsedRecord> Records, long Scanned, long Remaining, int PartitionsLeft, long PartlySearched, string? Cursor = null);

/// <summary>A decoded and masked record. Bytes that are not UTF-8 are in the fields that end with Base64.</summary>
internal sealed record BrowsedRecord(
    int Partition, long Offset, long Timestamp, IReadOnlyList<BrowsedHeader> Headers, string Format, int ValueBytes, bool IsCut, bool IsMasked,
    string? Key = null, string? KeyBase64 = null, JsonElement? Value = null, string? ValueBase64 = null, string? Problem = null,
    string? DecodedKey = null, string? StoredBase64 = null);

/// <summary>A header of a <see cref="BrowsedRecord"/>.</summary>
internal sealed record BrowsedHeader(string Key, string? Value = null, string? ValueBase64 = null);

/// <summary>Where a record is.</summary>
internal sealed record RecordPosition
{
    public required int Partition { get; init; }

    public required long Offset { get; init; }
}

/// <summary>Asks for the records at some positions.</summary>
internal sealed record RecordLookup
{
    public required IReadOnlyList<RecordPosition> Positions { get; init; }
}

/// <summary>The records at the first positions of a request.</summary>
/// <param name="Records">The records that exist.</param>
/// <param name="Answered">The number of positions that the response covers.</param>
internal sealed record RecordLookupAnswer(IReadOnlyList<BrowsedRecord> Records, int Answered);

/// <summary>Asks to copy records into the topic <c>target</c>.</summary>
internal sealed record RecordReplay
{
    public required string Target { get; init; }

    public required IReadOnlyList<RecordPosition> Positions { get; init; }
}

/// <summary>The outcome of a replay.</summary>
/// <param name="Replayed">The number of acknowledged records.</param>
/// <param name="Remaining">Positions to send again.</param>
/// <param name="Failed">Positions that have no record, or whose record was not acknowledged.</param>
/// <param name="Problem">The reason for the first failure.</param>
internal sealed record RecordReplayAnswer(
    int Replayed, IReadOnlyList<RecordPosition> Remaining, IReadOnlyList<RecordPosition> Failed, string? Problem);

/// <summary>A schema of the type <c>avro</c> or <c>protobuf</c>, and optionally the name of the Protobuf message.</summary>
internal sealed record RecordSchemaBody
{
    public required string Type { get; init; }

    public required string Text { get; init; }

    public string? Message { get; init; }
}

/// <summary>The masks of a topic: JSON paths, names of headers, regular expressions, and whether keys are masked.</summary>
internal sealed record RecordMasksBody(
    IReadOnlyList<string>? Paths = null, IReadOnlyList<string>? Headers = null, IReadOnlyList<string>? Patterns = null, bool Key = false);

/// <summary>The schema and the masks of a topic.</summary>
internal sealed record RecordRulesAnswer(RecordSchemaBody? Schema, RecordMasksBody Masks);
