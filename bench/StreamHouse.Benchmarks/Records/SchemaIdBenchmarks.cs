using BenchmarkDotNet.Attributes;
using StreamHouse.Records;

namespace StreamHouse.Benchmarks.Records;

/// <summary>What the comparison of schema ids adds to the check of a record.</summary>
public class SchemaIdBenchmarks
{
    private const int Count = 1000;

    private readonly byte[] _batch = Build();

    private RecordReader Reader => new(new RecordBatchView(_batch), _batch.AsSpan(RecordBatchLayout.Records));

    [Benchmark(Baseline = true, OperationsPerInvoke = Count)]
    public RecordBatchError WithoutIds() => RecordBatchValidator.CheckRecords(_batch, RecordBatchOrigin.Producer, Reader, out _);

    [Benchmark(OperationsPerInvoke = Count)]
    public bool WithIds()
    {
        SchemaIdWatch ids = new(ofKeys: false, ofValues: true);
        return RecordBatchValidator.CheckRecords(_batch, RecordBatchOrigin.Producer, Reader, ref ids, out _) == RecordBatchError.None && ids.AreAlike;
    }

    private static byte[] Build()
    {
        byte[] value = [0, 0, 0, 0, 7, .. new byte[95]];
        using RecordBatchBuilder builder = new();
        for (int i = 0; i < Count; i++)
        {
            builder.Add(0, default, value);
        }
        return builder.Build(new RecordBatchOptions()).ToArray();
    }
}
