using System.ComponentModel.DataAnnotations;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Segments;

/// <summary>
/// Caches manifest pages of the most recently read partitions. A cached row becomes stale when retention, a merge or compaction removes it.
/// A reader whose object is gone calls <see cref="Forget"/> and looks again.
/// </summary>
internal sealed class ManifestCache(IManifestStore store, ManifestCacheOptions options, TimeProvider clock, Func<TopicId, TopicConfig?> findConfig)
{
    // Pages of compacted topics expire after a tenth of delete.retention.ms, within these limits. A stale row could otherwise serve an old value
    // from the segment cache long after its tombstone is gone.
    private const double CompactedAgeMinMs = 1000;
    private const double CompactedAgeMaxMs = 60_000;

    private const int PagesPerQuery = 256;
    private const int SharedRows = 1024;
    private const int SharedPageRowsMin = 16;

    private readonly Lock _lock = new();
    private readonly Dictionary<TopicPartition, LinkedListNode<Page>> _pages = [];
    private readonly LinkedList<Page> _recent = [];
    private readonly LinkedList<Listing> _listings = [];
    private long _rows;

    /// <summary>Returns the slice that contains <paramref name="offset"/>, otherwise the first one after it; null if there is none.</summary>
    public async ValueTask<SegmentRow?> FindAsync(TopicPartition partition, long offset, CancellationToken ct)
    {
        if (FindCached(partition, offset) is { } cached)
        {
            return cached;
        }
        LinkedListNode<Listing> listing = BeginListing(partition);
        IReadOnlyList<SegmentRow> rows = [];
        try
        {
            rows = await store.ListSegmentsAsync(partition, offset, options.RowsPerPage, ct);
            return rows.Count == 0 ? null : rows[0];
        }
        finally
        {
            EndListing(listing, rows);
        }
    }

    /// <summary>Caches pages of many partitions with few queries. After a failure, <see cref="FindAsync"/> asks for each, and reports it.</summary>
    public async Task ListAsync(IEnumerable<PageStart> starts, CancellationToken ct)
    {
        PageStart[] distinct = [.. starts.DistinctBy(static start => start.Partition).Take(options.PagesMax)];
        int wanted = Math.Max(SharedPageRowsMin, SharedRows / distinct.Length);
        int limit = Math.Clamp(Math.Min(wanted, options.RowsMax / distinct.Length), 1, options.RowsPerPage);
        await TaskWaits.AllAsync(distinct.Chunk(PagesPerQuery).Select(some => TryListAsync(some, limit, ct)));
    }

    /// <summary>Caches consecutive slices. They replace the partition's cached slices, unless they begin where those end.</summary>
    public void Add(TopicPartition partition, IReadOnlyList<SegmentRow> slices)
    {
        if (slices.Count == 0)
        {
            return;
        }
        lock (_lock)
        {
            IEnumerable<SegmentRow> rows = slices;
            long readAt = clock.GetTimestamp();
            if (_pages.TryGetValue(partition, out LinkedListNode<Page>? node) && node.Value.Rows[^1].EndOffset == slices[0].BaseOffset
                && !IsExpired(node.Value))
            {
                readAt = node.Value.ReadAt;
                rows = node.Value.Rows.Concat(slices).TakeLast(options.RowsPerPage);
            }
            Put(new Page(partition, [.. rows], readAt));
        }
    }

    /// <summary>As <see cref="FindAsync"/>, but returns null if the slice is not cached.</summary>
    public SegmentRow? FindCached(TopicPartition partition, long offset)
    {
        lock (_lock)
        {
            if (_pages.TryGetValue(partition, out LinkedListNode<Page>? node) && node.Value.Find(offset) is { } cached && !IsExpired(node.Value))
            {
                _recent.Remove(node);
                _recent.AddFirst(node);
                return cached;
            }
            return null;
        }
    }

    /// <summary>Drops a partition's cached rows. Rows that are being listed now are not cached, because they may be as old.</summary>
    public void Forget(TopicPartition partition)
    {
        lock (_lock)
        {
            Remove(partition);
            foreach (Listing listing in _listings)
            {
                listing.IsStale |= listing.Partition == partition;
            }
        }
    }

    private async Task<bool> TryListAsync(PageStart[] starts, int limit, CancellationToken ct)
    {
        LinkedListNode<Listing>[] listings = Array.ConvertAll(starts, start => BeginListing(start.Partition));
        ILookup<TopicPartition, SegmentRow>? pages = null;
        try
        {
            pages = (await store.ListSegmentPagesAsync(starts, limit, ct)).ToLookup(static row => row.Partition);
            return true;
        }
        catch (Exception e) when (e is BrokerException or IOException)
        {
            // A leader of the metadata that has an older version refuses the call.
            return false;
        }
        finally
        {
            foreach (LinkedListNode<Listing> listing in listings)
            {
                SegmentRow[] rows = [.. pages?[listing.Value.Partition] ?? []];
                Array.Sort(rows, static (a, b) => a.BaseOffset.CompareTo(b.BaseOffset));
                EndListing(listing, rows);
            }
        }
    }

    private LinkedListNode<Listing> BeginListing(TopicPartition partition)
    {
        lock (_lock)
        {
            return _listings.AddLast(new Listing(partition, clock.GetTimestamp()));
        }
    }

    private void EndListing(LinkedListNode<Listing> listing, IReadOnlyList<SegmentRow> rows)
    {
        lock (_lock)
        {
            _listings.Remove(listing);
            if (rows.Count > 0 && !listing.Value.IsStale)
            {
                Put(new Page(listing.Value.Partition, rows, listing.Value.BegunAt));
            }
        }
    }

    private bool IsExpired(Page page) =>
        clock.GetElapsedTime(page.ReadAt).TotalMilliseconds is var age and > CompactedAgeMinMs
        && findConfig(page.Partition.Topic) is { } config && (config.CleanupPolicy & CleanupPolicy.Compact) != 0
        && age > Math.Min(config.DeleteRetentionMs / 10, CompactedAgeMaxMs);

    private void Put(Page page)
    {
        Remove(page.Partition);
        _pages[page.Partition] = _recent.AddFirst(page);
        _rows += page.Rows.Count;
        while (_pages.Count > options.PagesMax || (_rows > options.RowsMax && _pages.Count > 1))
        {
            Remove(_recent.Last!.Value.Partition);
        }
    }

    private void Remove(TopicPartition partition)
    {
        if (_pages.Remove(partition, out LinkedListNode<Page>? node))
        {
            _recent.Remove(node);
            _rows -= node.Value.Rows.Count;
        }
    }

    private sealed class Listing(TopicPartition partition, long begunAt)
    {
        public TopicPartition Partition => partition;

        public long BegunAt => begunAt;

        public bool IsStale { get; set; }
    }

    private sealed record Page(TopicPartition Partition, IReadOnlyList<SegmentRow> Rows, long ReadAt)
    {
        public SegmentRow? Find(long offset)
        {
            if (offset < Rows[0].BaseOffset || offset >= Rows[^1].EndOffset)
            {
                return null;
            }
            int low = 0;
            int high = Rows.Count - 1;
            while (low < high)
            {
                int middle = (low + high) >>> 1;
                if (Rows[middle].EndOffset <= offset)
                {
                    low = middle + 1;
                }
                else
                {
                    high = middle;
                }
            }
            return Rows[low];
        }
    }
}

/// <summary>Limits of the manifest cache. A row takes about 250 bytes.</summary>
public sealed record ManifestCacheOptions
{
    /// <summary>Rows that are read and cached per partition. 1 to 10,000.</summary>
    [Range(1, 10_000)]
    public int RowsPerPage { get; init; } = 128;

    /// <summary>Partitions with cached rows. 1 to 100,000.</summary>
    [Range(1, 100_000)]
    public int PagesMax { get; init; } = 16_384;

    /// <summary>Cached rows of all partitions together. 1 to 1,000,000,000.</summary>
    [Range(1, 1_000_000_000)]
    public int RowsMax { get; init; } = 131_072;
}
