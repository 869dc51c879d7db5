namespace StreamHouse.Records;

/// <summary>Facts about the records of a batch, found by <see cref="RecordBatchValidator.ValidateRecords"/>.</summary>
/// <param name="MinTimestamp">Smallest record timestamp, in Unix milliseconds. Records without one (-1) do not count unless all are.</param>
/// <param name="MaxTimestamp">Largest record timestamp, in Unix milliseconds. The header may have a wrong one.</param>
/// <param name="OffsetOfMaxTimestamp">Offset of the first record with that timestamp.</param>
/// <param name="KeylessRecords">Number of records with a null key, which compacted topics refuse.</param>
/// <param name="PayloadBytes">Size of the decompressed records.</param>
public readonly record struct RecordBatchContent(
    long MinTimestamp, long MaxTimestamp, long OffsetOfMaxTimestamp, int KeylessRecords, int PayloadBytes)
{
    /// <summary>Whether any record has a header.</summary>
    public bool HasHeaders { get; init; }

    /// <summary>Whether the records are known to name one schema id for their keys, and one for their values, as far as a topic demands them.</summary>
    internal bool HasOneSchema { get; init; }
}
