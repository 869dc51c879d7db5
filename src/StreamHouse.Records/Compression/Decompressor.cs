namespace StreamHouse.Records.Compression;

/// <summary>Decompresses the records of one batch at a time into a buffer that it reuses. It never exceeds its limit, whatever the input.</summary>
internal sealed class Decompressor(int bytesMax, UnpackingTurns? turns = null) : IDisposable
{
    private readonly PooledBytes _output = new(bytesMax, turns);
    private readonly ZstdCodec _zstd = new();

    /// <inheritdoc cref="PooledBytes.IsInTheWay"/>
    public bool IsInTheWay => _output.IsInTheWay;

    /// <summary>Decompresses <paramref name="input"/>. The result is valid until the next call.</summary>
    public RecordBatchError TryDecompress(CompressionCodec codec, ReadOnlySpan<byte> input, out ReadOnlySpan<byte> output)
    {
        _output.Clear();
        RecordBatchError error = codec switch
        {
            CompressionCodec.Gzip => GzipCodec.TryDecompress(input, _output),
            CompressionCodec.Snappy => SnappyCodec.TryDecompress(input, _output),
            CompressionCodec.Lz4 => Lz4Codec.TryDecompress(input, _output),
            CompressionCodec.Zstd => _zstd.TryDecompress(input, _output),
            _ => RecordBatchError.UnknownCodec,
        };
        output = error == RecordBatchError.None ? _output.Span : default;
        return error;
    }

    /// <summary>Ends the use of the last result. Frees its buffer if it is large.</summary>
    public void Clear() => _output.Clear();

    public void Dispose()
    {
        _output.Dispose();
        _zstd.Dispose();
    }
}
