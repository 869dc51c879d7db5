using System.Runtime.InteropServices;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Segments;
using StreamHouse.Records;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Copies;

/// <summary>Looks after this node's folder: it deletes marked files, finds unknown and missing ones, and reads each file now and then.</summary>
internal sealed class FolderKeeper(CopyHolder holder, ICopyStore rows, RosterBook book, NodeTasks tasks)
{
    private const int PageKeys = 1000;
    private const int KeysAtOnce = 32;

    /// <summary>Each scan reads one of this many shares of the files. With hourly scans, that is every file once a week.</summary>
    private const int Shares = 168;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(3);

    private volatile bool _hasScanned;

    /// <summary>Whether every file that was there at the start has its row.</summary>
    public bool HasScanned => _hasScanned;

    public void Start()
    {
        tasks.Repeat("deletion of marked copies", new AsyncSignal(tasks.Clock), SweepAsync);
        tasks.Repeat("scan of the folder", new AsyncSignal(tasks.Clock), ScanAsync);
    }

    private async Task<TimeSpan> SweepAsync(CancellationToken ct)
    {
        IReadOnlyList<string> marked = await rows.ListMarkedAsync(book.Id, PageKeys, ct);
        await ReconcileAsync(marked, ct);
        return marked.Count == PageKeys ? TimeSpan.Zero : SweepInterval;
    }

    private async Task<TimeSpan> ScanAsync(CancellationToken ct)
    {
        string prefix = book.Options.Shape.HasBucket ? SegmentKeys.ParkedPrefix(book.Cluster.Id) : $"{book.Cluster.Id:D}/";
        long share = tasks.Clock.GetUtcNow().UtcTicks / book.Options.ScanInterval.Ticks % Shares;
        for (string? after = prefix; after is not null;)
        {
            IReadOnlyList<CopyRow> known = await rows.ListCopiesAsync(book.Id, after, PageKeys, ct);
            IReadOnlyList<StoredObject> files = await holder.Files.ListAsync(prefix, after, PageKeys, ct);

            // Both pages are complete up to the earlier of their ends.
            string? end = new[] { known.Count == PageKeys ? known[^1].Key : null, files.Count == PageKeys ? files[^1].Key : null }
                .Min(StringComparer.Ordinal);
            HashSet<(string Key, long Bytes)> differing = [.. files.Select(f => (f.Key, f.Bytes))];
            differing.SymmetricExceptWith(known.Select(c => (c.Key, c.Bytes)));
            await ReconcileAsync([.. differing.Select(d => d.Key).Where(IsInPage).Distinct().Order(StringComparer.Ordinal)], ct);
            foreach (StoredObject file in files.Where(f => _hasScanned && IsInPage(f.Key) && ShareOf(f.Key) == share))
            {
                await ReconcileAsync([file.Key], ct);
                await tasks.DelayAsync(TimeSpan.FromSeconds((double)file.Bytes / book.Options.RepairBytesPerSecond), ct);
            }
            after = end;

            bool IsInPage(string key) => ObjectKey.IsValid(key) && (end is null || string.CompareOrdinal(key, end) <= 0);
        }
        _hasScanned = true;
        return book.Options.ScanInterval;
    }

    private static long ShareOf(string key) => Crc32C.Compute(MemoryMarshal.AsBytes(key.AsSpan())) % Shares;

    private async Task ReconcileAsync(IReadOnlyList<string> keys, CancellationToken ct)
    {
        foreach (string[] group in keys.Chunk(KeysAtOnce))
        {
            await TaskWaits.AllAsync(group.Select(async key =>
            {
                // A grown server has left its marker and its milestones as files. The metadata has them now.
                await (ControlObjects.Contains(book.Cluster.Id, key) ? holder.Files.DeleteAsync(key, ct) : holder.ReconcileAsync(key, ct));
                return true;
            }));
        }
    }
}
