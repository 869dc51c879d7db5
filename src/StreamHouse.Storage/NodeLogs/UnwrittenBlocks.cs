using StreamHouse.Storage.Files;

namespace StreamHouse.Storage.NodeLogs;

/// <summary>
/// The end of a new log file, which is reserved but was never written. A sync there must also store the file's metadata, which doubles its time.
/// So a run of small writes gets zeros ahead of it. Those blocks read as zeros anyway.
/// </summary>
internal sealed class UnwrittenBlocks(long fileBytes)
{
    private const int AheadBytes = 512 << 10;
    private const int SmallBytesMax = 96 << 10;
    private const int RunMin = 64;

    private static readonly Lazy<Memory<byte>> Zeros = new(static () =>
    {
        Memory<byte> zeros = MemoryPages.AllocateForDisk(AheadBytes);
        zeros.Span.Clear();
        return zeros;
    });

    private long _start;
    private int _run;

    /// <summary>Call this between each write and its sync.</summary>
    public void NoteWrite(DirectFile file, long position, int bytes)
    {
        _run = bytes <= SmallBytesMax ? Math.Min(_run + 1, RunMin) : 0;
        if (position + bytes <= _start)
        {
            return;
        }
        _start = position + bytes;
        if (_run == RunMin && _start + AheadBytes <= fileBytes && file.TryWrite(Zeros.Value.Span, _start))
        {
            _start += AheadBytes;
        }
    }
}
