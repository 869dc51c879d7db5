using System.Runtime.Intrinsics.X86;

namespace StreamHouse.Records;

/// <summary>Lets the processor load batches that lie far apart, while it works on earlier ones.</summary>
internal static class ProcessorCache
{
    private const int LineBytes = 64;

    /// <summary>Starts to load the first bytes of a batch. It does nothing on processors other than x86.</summary>
    public static unsafe void Prefetch(ReadOnlySpan<byte> batch, int bytesMax)
    {
        fixed (byte* start = batch)
        {
            for (int at = 0; Sse.IsSupported && at < Math.Min(batch.Length, bytesMax); at += LineBytes)
            {
                Sse.Prefetch0(start + at);
            }
        }
    }
}
