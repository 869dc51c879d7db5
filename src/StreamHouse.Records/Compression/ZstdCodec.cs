using System.Buffers;
using System.IO.Compression;

namespace StreamHouse.Records.Compression;

/// <summary>Writes and reads zstd. It keeps zstd's state between batches, unless that has grown large. Not thread-safe.</summary>
internal sealed class ZstdCodec : IDisposable
{
    // The default of zstd and of Kafka.
    private const int DefaultLevel = 3;

    // Above this level or this size, the state can take more than 8 MiB.
    private const int KeptLevelMax = 6, KeptBytesMax = 4 << 20;

    // 128 MiB, which zstd's highest level uses.
    private const int WindowLogMax = 27;

    // Reserve the size that a frame announces only up to this compression ratio. Beyond it the buffer grows as data arrives.
    private const int BelievedRatio = 64;

    private ZstandardEncoder? _encoder;
    private ZstandardDecoder? _decoder;
    private int _level;

    /// <summary>Appends one frame, which tells its content size.</summary>
    public void Compress(ReadOnlySpan<byte> input, int? level, PooledBytes output)
    {
        int wanted = Math.Clamp(level ?? DefaultLevel, ZstandardCompressionOptions.MinQuality, ZstandardCompressionOptions.MaxQuality);
        if (_encoder is null || _level != wanted)
        {
            _encoder?.Dispose();
            (_encoder, _level) = (new ZstandardEncoder(wanted), wanted);
        }
        _encoder.Reset();
        Span<byte> room = output.Room(checked((int)ZstandardEncoder.GetMaxCompressedLength(input.Length)));
        if (_encoder.Compress(input, room, out _, out int written, isFinalBlock: true) != OperationStatus.Done)
        {
            throw new RecordFormatException(RecordBatchError.CorruptCompression, "zstd failed to compress the records.");
        }
        output.Advance(written);
        if (wanted > KeptLevelMax || input.Length > KeptBytesMax)
        {
            Dispose();
        }
    }

    /// <summary>The input may have several frames, and they may omit their content size.</summary>
    public RecordBatchError TryDecompress(ReadOnlySpan<byte> input, PooledBytes output)
    {
        // The high bits of the fifth byte say that the frame has a size.
        if (input is [_, _, _, _, >= 0x20, ..] && ZstandardDecoder.TryGetMaxDecompressedLength(input, out long announced))
        {
            output.Reserve((int)Math.Clamp(Math.Min(announced, (long)input.Length * BelievedRatio), 0, output.LeftBytes));
        }
        try
        {
            return ReadFrames(_decoder ??= new ZstandardDecoder(WindowLogMax), input, output);
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            // The frame needs a dictionary, or a larger window.
            return RecordBatchError.CorruptCompression;
        }
        finally
        {
            if (output.Length > KeptBytesMax)
            {
                Dispose();
            }
        }
    }

    /// <summary>Frees the state. The codec can be used again.</summary>
    public void Dispose()
    {
        _encoder?.Dispose();
        _decoder?.Dispose();
        (_encoder, _decoder) = (null, null);
    }

    private static RecordBatchError ReadFrames(ZstandardDecoder decoder, ReadOnlySpan<byte> input, PooledBytes output)
    {
        for (OperationStatus status = OperationStatus.Done; ;)
        {
            if (status == OperationStatus.Done)
            {
                decoder.Reset();
            }
            status = decoder.Decompress(input, output.Room(), out int consumed, out int written);
            input = input[consumed..];
            output.Advance(written);
            if (output.IsOverLimit)
            {
                return RecordBatchError.DecompressionTooLarge;
            }
            if (status == OperationStatus.Done && input.IsEmpty)
            {
                return RecordBatchError.None;
            }
            if (status == OperationStatus.InvalidData || consumed + written == 0)
            {
                return RecordBatchError.CorruptCompression;
            }
        }
    }
}
