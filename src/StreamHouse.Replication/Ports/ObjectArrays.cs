using System.Buffers;

namespace StreamHouse.Replication.Ports;

/// <summary>A small pool for arrays of the size of objects. The shared pool would keep one of each size for every thread. Thread-safe.</summary>
/// <param name="heapBytes">The idle arrays take at most a sixteenth of it.</param>
internal sealed class ObjectArrays(long heapBytes) : ArrayPool<byte>
{
    /// <summary>Smaller arrays come from the shared pool. Larger ones are multiples of this.</summary>
    private const int StepBytes = 1 << 20;

    private readonly long _idleBytesMax = Math.Min(48 << 20, heapBytes / 16);
    private readonly List<byte[]> _idle = [];

    public static ObjectArrays OfProcess { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    public override byte[] Rent(int minimumLength)
    {
        if (minimumLength <= StepBytes)
        {
            return Shared.Rent(minimumLength);
        }
        lock (_idle)
        {
            if (_idle.Where(array => array.Length >= minimumLength).MinBy(static array => array.Length) is { } fitting)
            {
                _idle.Remove(fitting);
                return fitting;
            }
        }
        return GC.AllocateUninitializedArray<byte>((int)Math.Min(Array.MaxLength, ((minimumLength / StepBytes) + 1L) * StepBytes));
    }

    public override void Return(byte[] array, bool clearArray = false)
    {
        if (array.Length <= StepBytes)
        {
            Shared.Return(array, clearArray);
            return;
        }
        array.AsSpan(0, clearArray ? array.Length : 0).Clear();
        lock (_idle)
        {
            _idle.Add(array);
            while (_idle.Sum(static idle => (long)idle.Length) > _idleBytesMax)
            {
                _idle.RemoveAt(0);
            }
        }
    }
}
