using System.Buffers.Binary;

namespace StreamHouse.Records.Partitioning;

/// <summary>
/// Maps keys to partitions. The default is that of Kafka's Java client: the 32-bit MurmurHash2 of the key, without its sign bit, modulo the number
/// of partitions. librdkafka uses <see cref="KeyHash.Crc32"/>.
/// </summary>
public static class KeyPartitioner
{
    private const uint Seed = 0x9747b28c;
    private const uint Mix = 0x5bd1e995;
    private const uint Crc32Polynomial = 0xEDB88320;

    private static readonly uint[] Crc32Table =
        [.. Enumerable.Range(0, 256).Select(b => Enumerable.Range(0, 8).Aggregate((uint)b, (crc, _) => (crc >> 1) ^ ((crc & 1) * Crc32Polynomial)))];

    /// <summary>Returns the partition of <paramref name="key"/>.</summary>
    /// <param name="key">The key, which may be empty. Do not call this for records without a key.</param>
    /// <param name="partitions">Number of partitions of the topic; at least 1.</param>
    public static int PartitionOf(ReadOnlySpan<byte> key, int partitions)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(partitions, 1);
        return (int)((Murmur2(key) & int.MaxValue) % (uint)partitions);
    }

    /// <summary>Returns the partition of <paramref name="key"/> by a chosen hash.</summary>
    public static int PartitionOf(ReadOnlySpan<byte> key, int partitions, KeyHash hash)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(partitions, 1);
        return hash == KeyHash.Crc32 ? (int)(Crc32(key) % (uint)partitions) : PartitionOf(key, partitions);
    }

    /// <summary>Finds a hash by its name, by its client, or by librdkafka's name for it. Returns null for any other text.</summary>
    public static KeyHash? FindHash(string? name) => name?.Trim().ToLowerInvariant() switch
    {
        "murmur2" or "murmur2_random" or "java" => KeyHash.Murmur2,
        "crc32" or "crc-32" or "consistent" or "consistent_random" or "librdkafka" => KeyHash.Crc32,
        _ => null,
    };

    /// <summary>The 32-bit MurmurHash2 with the seed that Kafka uses.</summary>
    public static uint Murmur2(ReadOnlySpan<byte> data)
    {
        uint hash = Seed ^ (uint)data.Length;
        while (data.Length >= sizeof(uint))
        {
            uint word = BinaryPrimitives.ReadUInt32LittleEndian(data) * Mix;
            hash = (hash * Mix) ^ ((word ^ (word >> 24)) * Mix);
            data = data[sizeof(uint)..];
        }

        if (!data.IsEmpty)
        {
            for (int i = data.Length - 1; i >= 0; i--)
            {
                hash ^= (uint)data[i] << (8 * i);
            }

            hash *= Mix;
        }

        hash = (hash ^ (hash >> 13)) * Mix;
        return hash ^ (hash >> 15);
    }

    private static uint Crc32(ReadOnlySpan<byte> data)
    {
        uint crc = uint.MaxValue;
        foreach (byte next in data)
        {
            crc = Crc32Table[(byte)(crc ^ next)] ^ (crc >> 8);
        }
        return ~crc;
    }
}
