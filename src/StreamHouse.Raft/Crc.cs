using System.Buffers.Binary;
using System.Numerics;

namespace StreamHouse.Raft;

/// <summary>CRC-32C for entries and snapshots.</summary>
internal static class Crc
{
    public static uint Start(long first, long second, long third) =>
        BitOperations.Crc32C(BitOperations.Crc32C(BitOperations.Crc32C(uint.MaxValue, (ulong)first), (ulong)second), (ulong)third);

    public static uint Add(uint crc, ReadOnlySpan<byte> data)
    {
        for (; data.Length >= sizeof(ulong); data = data[sizeof(ulong)..])
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(data));
        }
        foreach (byte value in data)
        {
            crc = BitOperations.Crc32C(crc, value);
        }
        return crc;
    }
}
