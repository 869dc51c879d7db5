using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Broker.Reading;

/// <summary>A batch in memory.</summary>
/// <param name="BaseOffset">Offset of the first record.</param>
/// <param name="Count">Number of offsets.</param>
/// <param name="Epoch">The leader epoch it was sequenced under.</param>
/// <param name="MaxTimestamp">Largest timestamp, ms since 1970.</param>
/// <param name="Slice">The bytes of the batch. The tail owns one reference to the buffer.</param>
internal readonly record struct TailBatch(long BaseOffset, int Count, long Epoch, long MaxTimestamp, BufferSlice Slice)
{
    public long EndOffset => BaseOffset + Count;

    /// <summary>The size that the batch has without compression; 0 if unknown, after a recovery.</summary>
    public int UncompressedBytes { get; init; }

    /// <summary>When the batch was sequenced or recovered, as a timestamp of the clock.</summary>
    public long AddedAt { get; init; }
}
