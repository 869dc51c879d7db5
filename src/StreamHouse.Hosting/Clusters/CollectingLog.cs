using StreamHouse.Raft.Hosting.Logs;

namespace StreamHouse.Hosting.Clusters;

/// <summary>The log of replicas in a server's own process. It starts a background collection of the heap in step with the written entries.</summary>
/// <remarks>
/// Entries cannot be pooled, and they live until their upload. So they die in the oldest generation, which the runtime lets grow to several times
/// its live size.
/// </remarks>
internal sealed class CollectingLog(IRaftLog log) : IRaftLog
{
    private const long IntervalBytesMin = 24 << 20;

    private long _bytesLeft = IntervalBytesMin;

    public IReadOnlyCollection<StoredGroup> Recover() => log.Recover();

    public void Write(ReadOnlySpan<LogRecord> records)
    {
        log.Write(records);
        foreach (ref readonly LogRecord record in records)
        {
            _bytesLeft -= record.Payload.Length;
        }
        if (_bytesLeft < 0)
        {
            // A collection takes time in proportion to the small objects, so a server with many partitions collects less often.
            GCGenerationInfo small = GC.GetGCMemoryInfo().GenerationInfo[GC.MaxGeneration];
            _bytesLeft = Math.Max(IntervalBytesMin, (small.SizeAfterBytes - small.FragmentationAfterBytes) / 2);
            ThreadPool.UnsafeQueueUserWorkItem(static _ => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false), null);
        }
    }

    public void Dispose() => log.Dispose();
}
