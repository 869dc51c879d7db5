using System.Numerics;
using StreamHouse.Checksums;

namespace StreamHouse.Raft;

/// <summary>CRC-32C for entries and snapshots.</summary>
internal static class Crc
{
    public static uint Start(long first, long second, long third) =>
        BitOperations.Crc32C(BitOperations.Crc32C(BitOperations.Crc32C(uint.MaxValue, (ulong)first), (ulong)second), (ulong)third);

    public static uint Add(uint crc, ReadOnlySpan<byte> data) => ~Crc32C.Append(~crc, data);
}
