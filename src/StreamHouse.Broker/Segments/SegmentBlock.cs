using System.Runtime.InteropServices;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Broker.Segments;

/// <summary>
/// A loaded or loading block of an object. A caller that gets it from the cache holds a reference to <see cref="Buffer"/> and must call
/// <see cref="Release"/>. The cache's lock protects links and flags.
/// </summary>
internal sealed class SegmentBlock(SegmentSource source, long start, int length)
{
    private readonly List<VerifiedRange> _verified = [];
    private TaskCompletionSource? _loaded;

    public SegmentSource Source { get; } = source;

    /// <summary>Position of the block's first byte in the object.</summary>
    public long Start { get; } = start;

    /// <summary>Size of the block.</summary>
    public int Length { get; } = length;

    public long End => Start + Length;

    /// <summary>The bytes; null until loaded.</summary>
    public SharedBuffer? Buffer { get; set; }

    /// <summary>The reason why loading failed.</summary>
    public BrokerException? Failure { get; set; }

    /// <summary>Whether a reader will soon need the block, and has not requested it yet.</summary>
    public bool IsReadAhead { get; set; }

    /// <summary>How many evictions the block has escaped, because its reader had not come yet.</summary>
    public int TimesSpared { get; set; }

    /// <summary>Number of <see cref="SegmentCache.DropIdle"/> calls before the last use.</summary>
    public int LastRound { get; set; }

    /// <summary>Number of loads that the cache had begun before the last use.</summary>
    public long LastLoad { get; set; }

    /// <summary>Number of callers that wait for the block. Each receives a reference once it is loaded.</summary>
    public int Waiters { get; private set; }

    /// <summary>Whether the block has left the cache. Readers may still hold it.</summary>
    public bool IsEvicted { get; set; }

    /// <summary>How many of its bytes responses have taken.</summary>
    public int SentBytes { get; set; }

    /// <summary>Its place among the <see cref="SpentBlocks"/>, or null.</summary>
    public LinkedListNode<SegmentBlock>? Spent { get; set; }

    public SegmentBlock? Newer { get; set; }

    public SegmentBlock? Older { get; set; }

    public ReadOnlySpan<byte> Span => Buffer!.Span[..Length];

    public void Release() => Buffer!.Release();

    /// <summary>Completes when loading succeeds or fails. Call under the cache's lock while the block is loading.</summary>
    public Task WhenLoaded()
    {
        Waiters++;
        return (_loaded ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    /// <summary>Wakes the waiters. Call outside the lock, after setting the block's state under it.</summary>
    public void SignalLoaded() => _loaded?.SetResult();

    /// <summary>
    /// Returns where the verified range that contains <paramref name="position"/> ends in the object, or the position itself if it is not verified.
    /// </summary>
    public long VerifiedEnd(long position)
    {
        lock (_verified)
        {
            foreach (VerifiedRange range in CollectionsMarshal.AsSpan(_verified))
            {
                if (position >= range.From && position < range.To)
                {
                    return range.To;
                }
            }
        }
        return position;
    }

    /// <summary>Notes that the batches between two positions (clipped to this block) have correct checksums.</summary>
    public void MarkVerified(long from, long to)
    {
        from = Math.Max(from, Start);
        to = Math.Min(to, End);
        if (from >= to)
        {
            return;
        }
        lock (_verified)
        {
            int at = 0;
            while (at < _verified.Count && _verified[at].To < from)
            {
                at++;
            }
            int last = at;
            while (last < _verified.Count && _verified[last].From <= to)
            {
                from = Math.Min(from, _verified[last].From);
                to = Math.Max(to, _verified[last].To);
                last++;
            }
            _verified.RemoveRange(at, last - at);
            _verified.Insert(at, new VerifiedRange(from, to));
        }
    }

    private readonly record struct VerifiedRange(long From, long To);
}
