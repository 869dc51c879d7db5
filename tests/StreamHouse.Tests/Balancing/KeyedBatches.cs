using System.Text;
using StreamHouse.Records;

namespace StreamHouse.Tests.Balancing;

internal static class KeyedBatches
{
    /// <summary>A batch with a record for each key. Null is no key.</summary>
    public static byte[] Of(IEnumerable<string?> keys, int valueBytes = 1000, CompressionCodec codec = CompressionCodec.None)
    {
        using RecordBatchBuilder builder = new();
        foreach (string? key in keys)
        {
            builder.Add(1000, key is null ? null : Encoding.UTF8.GetBytes(key), new byte[valueBytes]);
        }
        return builder.Build(new RecordBatchOptions { Codec = codec }).ToArray();
    }

    /// <summary>A hundred keys, of which the first ones are the same.</summary>
    public static IEnumerable<string?> Keys(int percentOfOne) => Enumerable.Range(0, 100).Select(i => i < percentOfOne ? "k999" : $"k{i:000}");
}
