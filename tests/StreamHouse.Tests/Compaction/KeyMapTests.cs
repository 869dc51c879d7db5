using System.Security.Cryptography;
using StreamHouse.Broker.Compaction;

namespace StreamHouse.Tests.Compaction;

public sealed class KeyMapTests
{
    [Fact]
    public void Keys_that_look_alike_stay_apart()
    {
        byte[] large = new byte[100_000];
        byte[][] keys =
            [[], [0], [0, 0], [0, 0, 0], [0, 0, 1], new byte[KeyMap.KeyBytesMax], new byte[KeyMap.KeyBytesMax + 1], large, SHA256.HashData(large)];
        KeyMap map = new(new byte[1 << 10], keys.Length);

        for (int i = 0; i < keys.Length; i++)
        {
            map.TryPut(keys[i], i).ShouldBeTrue();
        }

        keys.Select(key => map.Find(key)).ShouldBe(Enumerable.Range(0, keys.Length).Select(i => (long)i));
        map.Find([.. large, 0]).ShouldBe(-1);
    }

    // Among this many keys, about ten pairs have the same hash of 32 bits.
    [Fact]
    public void Keys_with_the_same_hash_stay_apart_and_a_full_map_still_takes_known_keys()
    {
        const int bytes = 12 << 20;
        KeyMap map = new(new byte[KeyMap.BytesFor(bytes, long.MaxValue)], long.MaxValue);
        long count = 0;
        while (map.TryPut(KeyOf(count), count))
        {
            count++;
        }

        count.ShouldBeGreaterThan(bytes / 43);
        Enumerable.Range(0, (int)count).Count(i => map.Find(KeyOf(i)) != i).ShouldBe(0);
        map.Find(KeyOf(count)).ShouldBe(-1);
        map.TryPut(KeyOf(0), 77).ShouldBeTrue();
        map.Find(KeyOf(0)).ShouldBe(77);
        KeyMap.BytesFor(bytes, long.MaxValue).ShouldBe(bytes);

        static byte[] KeyOf(long number) => BitConverter.GetBytes(unchecked((ulong)number * 0x9E3779B97F4A7C15));
    }
}
