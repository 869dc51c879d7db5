namespace StreamHouse.Records.Compression;

/// <summary>Compresses the records of one batch at a time. It keeps codec state that is expensive to create.</summary>
internal sealed class Compressor : IDisposable
{
    private readonly ZstdCodec _zstd = new();

    /// <summary>Appends <paramref name="input"/>, compressed, to <paramref name="output"/>.</summary>
    /// <param name="codec">The codec.</param>
    /// <param name="level">The codec's level; null for a fast one. Snappy has none.</param>
    /// <param name="input">The records.</param>
    /// <param name="output">Receives the compressed records.</param>
    /// <exception cref="RecordFormatException">The codec is unknown.</exception>
    public void Compress(CompressionCodec codec, int? level, ReadOnlySpan<byte> input, PooledBytes output)
    {
        switch (codec)
        {
            case CompressionCodec.Gzip:
                GzipCodec.Compress(input, level, output);
                break;
            case CompressionCodec.Snappy:
                SnappyCodec.Compress(input, output);
                break;
            case CompressionCodec.Lz4:
                Lz4Codec.Compress(input, level, output);
                break;
            case CompressionCodec.Zstd:
                _zstd.Compress(input, level, output);
                break;
            default:
                throw new RecordFormatException(RecordBatchError.UnknownCodec, $"Compression codec {(int)codec} is unknown.");
        }
    }

    public void Dispose() => _zstd.Dispose();
}
