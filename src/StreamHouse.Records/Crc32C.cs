using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

// The Raft packages compile this file too, because they must not depend on record batches.
// Their copies get another namespace, so that a project can see both.
#if !SHARED_CHECKSUM
namespace StreamHouse.Records;
#else
namespace StreamHouse.Checksums;
#endif

/// <summary>
/// CRC-32C (Castagnoli), the checksum of record batches, node log and segments. It uses the processor's instruction if there is one. Inputs of
/// <see cref="InterleavedBytesMin"/> bytes and more run as three interleaved streams, because one stream waits three cycles for each step.
/// </summary>
#if SHARED_CHECKSUM
internal static class Crc32C
#else
public static class Crc32C
#endif
{
    /// <summary>From this size on, three streams and a merge are faster than a single stream.</summary>
    internal const int InterleavedBytesMin = 128;

    // 256 words a stream: the merge then costs 15 of some 768 cycles, and a block (6 KiB) stays in the first-level cache.
    private const int StreamWordsMax = 256;

    private static readonly uint[] Shifts = BuildShifts();
    private static readonly uint[] BytePowers = BuildBytePowers();

    /// <summary>Returns the CRC-32C of <paramref name="data"/>.</summary>
    public static uint Compute(ReadOnlySpan<byte> data) => Append(0, data);

    /// <summary>Continues <paramref name="crc"/>, the CRC-32C of earlier bytes, with <paramref name="data"/>. The CRC of no bytes is 0.</summary>
    public static uint Append(uint crc, ReadOnlySpan<byte> data)
    {
        uint state = ~crc;
        if (data.Length >= InterleavedBytesMin && Sse42.X64.IsSupported && Pclmulqdq.IsSupported)
        {
            state = UpdateInterleaved(state, ref data);
        }

        return ~UpdateSerial(state, data);
    }

    /// <summary>
    /// Computes the CRC-32C of two consecutive runs of bytes from their CRCs <paramref name="first"/> and <paramref name="second"/> and the
    /// length of the second run, without reading the bytes. Takes about as long as reading a few hundred bytes.
    /// </summary>
    public static uint Combine(uint first, uint second, long secondBytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(secondBytes);
        for (int i = 0; secondBytes != 0; i++, secondBytes >>= 1)
        {
            if ((secondBytes & 1) != 0)
            {
                first = MultiplyModulo(first, BytePowers[i]);
            }
        }

        return first ^ second;
    }

    /// <summary>A single stream. <see cref="BitOperations"/> uses the processor's instruction if there is one, otherwise a table.</summary>
    internal static uint AppendSerial(uint crc, ReadOnlySpan<byte> data) => ~UpdateSerial(~crc, data);

    private static uint UpdateSerial(uint state, ReadOnlySpan<byte> data)
    {
        while (data.Length >= sizeof(ulong))
        {
            state = BitOperations.Crc32C(state, BinaryPrimitives.ReadUInt64LittleEndian(data));
            data = data[sizeof(ulong)..];
        }

        foreach (byte b in data)
        {
            state = BitOperations.Crc32C(state, b);
        }

        return state;
    }

    // Splits a block into three runs of `words` words and one extra word. A carry-less product with x^n mod P moves the states of the first
    // two runs past the runs that follow them. Folding the sum into the extra word also reduces it modulo P.
    // ReadyToRun cannot prepare these instructions, so the method would start without optimizations.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static uint UpdateInterleaved(uint state, ref ReadOnlySpan<byte> data)
    {
        do
        {
            int words = Math.Min((data.Length - sizeof(ulong)) / (3 * sizeof(ulong)), StreamWordsMax);
            int blockBytes = (3 * words + 1) * sizeof(ulong);
            state = UpdateBlock(state, ref MemoryMarshal.GetReference(data[..blockBytes]), (nuint)words * sizeof(ulong), Shifts[2 * words], Shifts[words]);
            data = data[blockBytes..];
        }
        while (data.Length >= InterleavedBytesMin);

        return state;
    }

    // This method must make no call. Otherwise the compiler keeps a state on the stack, and the loop takes over twice as long.
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static unsafe uint UpdateBlock(uint state, ref byte at, nuint run, uint firstShift, uint secondShift)
    {
        ulong first = state, second = 0, third = 0;
        ref byte end = ref Unsafe.Add(ref at, run);

        // The processor's own prefetching cannot follow three short runs. A prefetch never faults, so the address needs no pin and no bounds.
        byte* next = (byte*)Unsafe.AsPointer(ref at) + 3 * run;
        for (; Unsafe.IsAddressLessThan(ref at, ref end); at = ref Unsafe.Add(ref at, sizeof(ulong)), next += 3 * sizeof(ulong))
        {
            Sse.Prefetch0(next);
            first = Sse42.X64.Crc32(first, Unsafe.ReadUnaligned<ulong>(ref at));
            second = Sse42.X64.Crc32(second, Unsafe.ReadUnaligned<ulong>(ref Unsafe.Add(ref at, run)));
            third = Sse42.X64.Crc32(third, Unsafe.ReadUnaligned<ulong>(ref Unsafe.Add(ref at, 2 * run)));
        }

        ulong moved = Multiply(first, firstShift) ^ Multiply(second, secondShift);
        ulong last = Unsafe.ReadUnaligned<ulong>(ref Unsafe.Add(ref at, 2 * run));
        return (uint)Sse42.X64.Crc32(third, last ^ moved);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Multiply(ulong state, uint shift) =>
        Pclmulqdq.CarrylessMultiply(Vector128.CreateScalar(state), Vector128.CreateScalar((ulong)shift), 0).ToScalar();

    // Shifts[n] moves a state over n words: x^(64n + 64 - 33) mod P in reflected bits. The word into which the product is folded supplies
    // 64 bits of the exponent; reflecting a 63-bit product costs one bit, and the instruction multiplies by x^32.
    private static uint[] BuildShifts()
    {
        var shifts = new uint[2 * StreamWordsMax + 1];
        uint power = 0x8000_0000; // x^0
        for (int i = 0; i < 64 - 33; i++)
        {
            power = TimesX(power);
        }

        for (int n = 0; n < shifts.Length; n++)
        {
            shifts[n] = power;
            for (int i = 0; i < 64; i++)
            {
                power = TimesX(power);
            }
        }

        return shifts;
    }

    // BytePowers[i] moves a CRC over 2^i bytes: x^(8 * 2^i) mod P.
    private static uint[] BuildBytePowers()
    {
        var powers = new uint[63];
        uint power = 0x8000_0000; // x^0
        for (int i = 0; i < 8; i++)
        {
            power = TimesX(power);
        }

        for (int i = 0; i < powers.Length; i++)
        {
            powers[i] = power;
            power = MultiplyModulo(power, power);
        }

        return powers;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static uint MultiplyModulo(uint left, uint right)
    {
        if (Pclmulqdq.IsSupported)
        {
            // The lower half has the powers from x^32 on, and the CRC instruction reduces them.
            ulong wide = Multiply(left, right) << 1;
            return BitOperations.Crc32C(0, (uint)wide) ^ (uint)(wide >> 32);
        }

        uint product = 0;
        for (; left != 0; left <<= 1)
        {
            product ^= (left & 0x8000_0000) != 0 ? right : 0;
            right = TimesX(right);
        }

        return product;
    }

    private static uint TimesX(uint value) => (value & 1) != 0 ? (value >> 1) ^ 0x82F6_3B78 : value >> 1;
}
