using System.Buffers;

namespace StreamHouse.Records;

/// <summary>
/// The arrays of buffers that grow. Only small ones come from the shared pool, because it keeps an array of each size for every thread. The garbage
/// collector frees the others.
/// </summary>
internal static class ScratchArrays
{
    /// <summary>A power of two, like the sizes of the pool.</summary>
    public const int PooledBytesMax = 4 << 20;

    public static byte[] Rent(int bytes) => bytes <= PooledBytesMax ? ArrayPool<byte>.Shared.Rent(bytes) : GC.AllocateUninitializedArray<byte>(bytes);

    public static void Return(byte[] array)
    {
        if (array.Length is > 0 and <= PooledBytesMax)
        {
            ArrayPool<byte>.Shared.Return(array);
        }
    }
}
