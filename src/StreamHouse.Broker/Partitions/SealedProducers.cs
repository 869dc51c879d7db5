using StreamHouse.Broker.Producers;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Records;

namespace StreamHouse.Broker.Partitions;

/// <summary>
/// A partition's idempotent producers at the end of its newest sealed slice. A slice may end before the newest durable batch, and its snapshot must
/// not know later ones: they may still be lost, and their retry would then look like a duplicate. Not safe for concurrent use: the partition's lock
/// guards it.
/// </summary>
/// <remarks>
/// With many producers, a slice stores only those that have changed since an older slice, and that one may do the same. The first slice of such a chain
/// stores them all. A slice joins the newest one that stores much more than itself, so a small slice stores little, and a chain stays short.
/// </remarks>
internal sealed class SealedProducers(TailOptions options)
{
    /// <summary>Slices that a load reads at most, unless some were written while the state could not be read.</summary>
    public const int LinksMax = 4;

    // A slice with more than this share of an older slice's producers replaces that slice in the chain.
    private const int SharesPerLink = 4;

    // The state of a referenced slice goes into its manifest row, which must stay small.
    private const int ProducersAlwaysInManifest = 4;

    private readonly List<Link> _chain = [];
    private ProducerTable _table = new(options.ProducersPerPartitionMax);

    /// <summary>Replaces the state by the stored one, as of the partition's newest slice. The next slice begins a new chain.</summary>
    public void Load(IReadOnlyList<ProducerSnapshot> snapshots)
    {
        _chain.Clear();
        _table = new ProducerTable(options.ProducersPerPartitionMax);
        foreach (ProducerSnapshot snapshot in snapshots)
        {
            _table.Load(snapshot);
        }
    }

    /// <summary>Adds the batches of the next slice, and returns what the slice stores.</summary>
    /// <param name="batches">The batches of the slice, one per piece.</param>
    /// <param name="range">The offsets of the slice.</param>
    /// <param name="logStart">First readable offset. Slices below it go soon, so no new slice may need them.</param>
    /// <param name="isPartial">Whether the state of earlier slices is missing here, because it could not be read.</param>
    /// <param name="nowMs">The time in ms since 1970. Expiry counts from it.</param>
    /// <param name="expiredBeforeMs">See <see cref="ProducerExpiry.BeforeMs"/>.</param>
    public SealedState Advance(
        IReadOnlyList<BufferSlice> batches, (long Base, long End) range, long logStart, bool isPartial, long nowMs, long expiredBeforeMs)
    {
        foreach (BufferSlice batch in batches)
        {
            RecordBatchView view = new(batch.Span);
            if (ProducerStamp.TryRead(view, out ProducerStamp stamp))
            {
                _table.Note(stamp, view.BaseOffset, nowMs);
            }
        }
        return isPartial
            ? new SealedState(_table.Snapshot(expiredBeforeMs, isPartial), null)
            : AddLink(range, logStart, expiredBeforeMs, options.ProducersAlwaysStored);
    }

    /// <summary>Does the same for a slice that an API server has stored. The state before it must be loaded.</summary>
    public SealedState Advance(ReferencedSlice slice, long logStart, long nowMs, long expiredBeforeMs)
    {
        long offset = slice.BaseOffset;
        foreach (ReferencedBatch batch in slice.Batches)
        {
            if (batch.Stamp is { } stamp)
            {
                _table.Note(stamp, offset, nowMs);
            }
            offset += batch.Count;
        }
        return AddLink((slice.BaseOffset, offset), logStart, expiredBeforeMs, Math.Min(options.ProducersAlwaysStored, ProducersAlwaysInManifest));
    }

    /// <summary>Forgets the producers that have been idle since <paramref name="beforeMs"/>, in milliseconds since 1970.</summary>
    public void ForgetIdle(long beforeMs) => _table.ForgetIdle(beforeMs);

    /// <summary>Forgets the producers that have been idle longest, until <paramref name="count"/> are left.</summary>
    public void KeepNewest(int count) => _table.KeepNewest(count);

    private SealedState AddLink((long Base, long End) range, long logStart, long expiredBeforeMs, int alwaysStored)
    {
        _table.ForgetIdle(expiredBeforeMs);
        int links = CountLinksToKeep(logStart, alwaysStored);
        _chain.RemoveRange(links, _chain.Count - links);
        ProducerSnapshot snapshot = links > 0 ? _table.SnapshotSince(_chain[^1].EndOffset) : _table.Snapshot(expiredBeforeMs);
        long[] olderSlices = new long[links];
        for (int i = 0; i < links; i++)
        {
            olderSlices[i] = _chain[i].BaseOffset;
        }
        _chain.Capacity = Math.Max(_chain.Capacity, links + 1);
        _chain.Add(new Link(range.Base, range.End, snapshot.Producers.Count));
        return new SealedState(snapshot, olderSlices);
    }

    // Returns how many links of the chain the next slice builds on. 0 means that it stores the whole state.
    private int CountLinksToKeep(long logStart, int alwaysStored)
    {
        bool mustStoreAll = _table.Count <= alwaysStored
            || _chain.Count == 0 || _chain[0].EndOffset <= logStart || _chain[0].Producers > 2 * _table.Count;
        int links = mustStoreAll ? 0 : Math.Min(_chain.Count, LinksMax - 1);
        while (links > 0 && _table.HasChangedSince(_chain[links - 1].EndOffset, (_chain[links - 1].Producers + SharesPerLink - 1) / SharesPerLink))
        {
            links--;
        }
        return links;
    }

    private readonly record struct Link(long BaseOffset, long EndOffset, int Producers);
}

/// <summary>The producer state that a slice stores.</summary>
/// <param name="Snapshot">The whole state as of the slice's end, or the changes since the last of <paramref name="OlderSlices"/>.</param>
/// <param name="OlderSlices">See <see cref="Metadata.SliceCommit.StateSlices"/>.</param>
internal readonly record struct SealedState(ProducerSnapshot Snapshot, IReadOnlyList<long>? OlderSlices);
