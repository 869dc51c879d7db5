using StreamHouse.Records.Compression;

namespace StreamHouse.Records;

/// <summary>
/// Opens the records of batches. It decompresses into one pooled buffer, which it reuses, so keep one reader for many batches. Not thread-safe.
/// Records of a compressed batch are valid until the reader opens the next batch or is disposed.
/// </summary>
public sealed class RecordBatchReader : IDisposable
{
    /// <summary>Default limit for the decompressed size of a batch: 64 MiB.</summary>
    public const int DefaultDecompressedBytesMax = 64 * 1024 * 1024;

    private readonly Decompressor _decompressor;

    /// <summary>Creates a reader that refuses batches which decompress to more than <paramref name="decompressedBytesMax"/> bytes.</summary>
    public RecordBatchReader(int decompressedBytesMax = DefaultDecompressedBytesMax)
        : this(decompressedBytesMax, turns: null)
    {
    }

    internal RecordBatchReader(int decompressedBytesMax, UnpackingTurns? turns)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(decompressedBytesMax);
        _decompressor = new Decompressor(decompressedBytesMax, turns);
    }

    /// <summary>Whether other readers wait until this one is cleared, or opens a batch.</summary>
    internal bool IsInTheWay => _decompressor.IsInTheWay;

    /// <summary>
    /// Opens exactly one batch. Its header has been validated before, here or where the batch came from. Malformed records cause an error, here
    /// or from the record reader, and nothing worse.
    /// </summary>
    public RecordBatchError TryOpen(ReadOnlySpan<byte> batch, out RecordReader records)
    {
        records = default;
        if (batch.Length < RecordBatchLayout.Records)
        {
            return RecordBatchError.Truncated;
        }

        var view = new RecordBatchView(batch);
        if (view.Magic != RecordBatchLayout.MagicV2)
        {
            return RecordBatchError.WrongMagic;
        }

        ReadOnlySpan<byte> payload = view.Payload;
        if (view.Codec != CompressionCodec.None)
        {
            RecordBatchError error = _decompressor.TryDecompress(view.Codec, payload, out payload);
            if (error != RecordBatchError.None)
            {
                return error;
            }
        }

        records = new RecordReader(view, payload);
        return RecordBatchError.None;
    }

    /// <summary>Ends the use of the last batch's records. Frees the buffer if it is large.</summary>
    public void Clear() => _decompressor.Clear();

    /// <summary>Like <see cref="TryOpen"/>, but throws.</summary>
    /// <exception cref="RecordFormatException">The batch cannot be opened.</exception>
    public RecordReader Open(ReadOnlySpan<byte> batch)
    {
        RecordBatchError error = TryOpen(batch, out RecordReader records);
        RecordFormatException.ThrowIf(error);
        return records;
    }

    /// <summary>Frees the buffer and the codec state.</summary>
    public void Dispose() => _decompressor.Dispose();
}
