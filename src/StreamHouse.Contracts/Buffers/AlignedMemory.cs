using System.Runtime.InteropServices;

namespace StreamHouse.Contracts.Buffers;

/// <summary>Allocates pinned, aligned memory for reads and writes that bypass the page cache.</summary>
public static class AlignedMemory
{
    /// <summary>The address, position and length of a direct read or write must be multiples of this.</summary>
    public const int AlignmentBytes = 4096;

    /// <summary>The usual size of a huge page.</summary>
    public const int HugePageBytes = 2 << 20;

    /// <summary>Allocates pinned memory. The garbage collector frees it.</summary>
    public static ArraySegment<byte> Allocate(int bytes) => Allocate(bytes, AlignmentBytes);

    /// <summary>Does the same with a larger alignment.</summary>
    public static ArraySegment<byte> Allocate(int bytes, int alignment)
    {
        byte[] array = GC.AllocateUninitializedArray<byte>(bytes + alignment, pinned: true);
        return new ArraySegment<byte>(array, OffsetToAlignment(array, (nuint)alignment), bytes);
    }

    /// <summary>Rounds down to a multiple of the alignment.</summary>
    public static int RoundDown(int bytes) => bytes / AlignmentBytes * AlignmentBytes;

    private static int OffsetToAlignment(byte[] pinned, nuint alignment)
    {
        nuint address = (nuint)Marshal.UnsafeAddrOfPinnedArrayElement(pinned, 0);
        return (int)((alignment - (address % alignment)) % alignment);
    }
}
