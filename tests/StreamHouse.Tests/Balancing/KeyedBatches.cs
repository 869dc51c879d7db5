using StreamHouse.Records;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Balancing;

internal static class KeyedBatches
{
    /// <summary>A batch with a record for each key. Null is no key.</summary>
    public static byte[] Of(IEnumerable<string?> keys, int valueBytes = 1000, CompressionCodec codec = CompressionCodec.None) =>
        TestBatch.Of(keys.Select(key => new TestRecord(new byte[valueBytes], key)), new() { Codec = codec });

    /// <summary>A hundred keys, of which the first ones are the same.</summary>
    public static IEnumerable<string?> Keys(int percentOfOne) => Enumerable.Range(0, 100).Select(i => i < percentOfOne ? "k999" : $"k{i:000}");
}
