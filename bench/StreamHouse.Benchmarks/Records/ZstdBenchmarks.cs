using System.Globalization;
using System.Text;
using BenchmarkDotNet.Attributes;
using StreamHouse.Records;
using StreamHouse.Records.Compression;

namespace StreamHouse.Benchmarks.Records;

/// <summary>zstd on 128 KiB of JSON. Times are per KiB.</summary>
public class ZstdBenchmarks : IDisposable
{
    private const int KiB = 128;

    private readonly PooledBytes _output = new(Array.MaxLength);
    private byte[] _data = [];
    private byte[] _compressed = [];
    private Compressor _compressor = null!;
    private Decompressor _decompressor = null!;

    [GlobalSetup]
    public void Setup()
    {
        var random = new Random(1);
        var text = new StringBuilder();
        while (text.Length < KiB * 1024)
        {
            text.Append(CultureInfo.InvariantCulture, $$"""{"order":{{random.Next()}},"customer":"c-{{random.Next(1000)}}","state":"paid"}""");
        }

        _data = Encoding.ASCII.GetBytes(text.ToString(0, KiB * 1024));
        _compressor = new Compressor();
        _decompressor = new Decompressor(_data.Length);
        Compress();
        _compressed = _output.Span.ToArray();
    }

    [GlobalCleanup]
    public void Dispose()
    {
        _output.Dispose();
        _compressor.Dispose();
        _decompressor.Dispose();
        GC.SuppressFinalize(this);
    }

    [Benchmark(OperationsPerInvoke = KiB)]
    public int Compress()
    {
        _output.Clear();
        _compressor.Compress(CompressionCodec.Zstd, level: null, _data, _output);
        return _output.Length;
    }

    [Benchmark(OperationsPerInvoke = KiB)]
    public RecordBatchError Decompress() => _decompressor.TryDecompress(CompressionCodec.Zstd, _compressed, out _);
}
