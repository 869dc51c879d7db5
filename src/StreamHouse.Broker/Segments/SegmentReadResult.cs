namespace StreamHouse.Broker.Segments;

/// <summary>The result of a read from a segment.</summary>
/// <param name="Bytes">Bytes added to the response; 0 if the first batch exceeds the limit, or if compaction has removed the rest.</param>
/// <param name="NextOffset">The next offset to read: the one after the last batch added. If none fits, the requested one.</param>
public readonly record struct SegmentReadResult(int Bytes, long NextOffset);
