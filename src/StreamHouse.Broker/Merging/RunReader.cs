using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Merging;

/// <summary>Fills runs with their batches and producers. It goes object by object, because each object has slices of many runs.</summary>
internal sealed class RunReader(MergeServices services)
{
    private const int ObjectsAtOnce = 8;
    private const int SnapshotsAtOnce = 32;

    /// <summary>If the store refuses more objects than this, the whole store counts as failing.</summary>
    private const int RefusedObjectsMax = 8;

    private readonly Lock _lock = new();
    private readonly HashSet<Guid> _refused = [];
    private readonly ILogger _logger = services.Ports.Loggers.CreateLogger<Merger>();

    /// <summary>
    /// Reads all runs. A run without memory for its batches gets only its producers. A slice that cannot be read is reported, and noted in its run.
    /// </summary>
    /// <exception cref="ObjectStoreException">The store failed.</exception>
    public async Task ReadAsync(IReadOnlyList<SliceRun> runs, CancellationToken ct)
    {
        await ReadPartsAsync([.. runs.SelectMany(PartsOf)], ct);

        // Usually the last snapshot of a run has all producers. If it has only changes, the other snapshots are needed too.
        await ReadPartsAsync(
            [
                .. runs.Where(run => !run.HasAllProducers && run.IsReadable)
                    .SelectMany(run => run.Rows.SkipLast(1).Select(row => new Part(run, row, Batches: default, NeedsProducers: true))),
            ],
            ct);
    }

    /// <summary>Reads the batches of a run, without its producers.</summary>
    /// <exception cref="ObjectStoreException">The store failed.</exception>
    public Task ReadBatchesAsync(SliceRun run, CancellationToken ct) =>
        ReadObjectsAsync(PartsOf(run).Select(part => part with { NeedsProducers = false }), ct);

    private static IEnumerable<Part> PartsOf(SliceRun run)
    {
        int at = 0;
        foreach (SegmentRow row in run.Rows)
        {
            Memory<byte> batches = run.Batches.Length == 0 ? default : run.Batches.Memory.Slice(at, (int)row.Length);
            yield return new Part(run, row, batches, NeedsProducers: row.EndOffset == run.Rows[^1].EndOffset);
            at += (int)row.Length;
        }
    }

    private async Task ReadPartsAsync(Part[] parts, CancellationToken ct)
    {
        await ReadObjectsAsync(parts, ct);
        foreach (Part[] some in parts.Where(p => p.NeedsProducers && p.Row.ByReference).Chunk(SnapshotsAtOnce))
        {
            IReadOnlyList<byte[]?> snapshots = await services.Ports.Metadata.ReadSnapshotsAsync(Array.ConvertAll(some, p => p.Row), ct);
            foreach ((Part part, byte[]? bytes) in some.Zip(snapshots))
            {
                if (bytes is not null && ProducerSnapshot.TryDecode(bytes) is { } snapshot)
                {
                    part.Run.AddProducers(snapshot);
                    continue;
                }
                if (bytes is not null)
                {
                    services.Damaged.Report(part.Row, "Its manifest row has a malformed producer snapshot.");
                }
                part.Run.NoteUnreadable(part.Row, isDamaged: bytes is not null);
            }
        }
    }

    private async Task ReadObjectsAsync(IEnumerable<Part> parts, CancellationToken ct)
    {
        foreach (IGrouping<Guid, Part>[] objects in parts.GroupBy(p => p.Row.ObjectId).Chunk(ObjectsAtOnce))
        {
            // Wait for every read, also after a failure: they all write into the caller's buffer.
            ExceptionDispatchInfo? failure = null;
            foreach (Task read in Array.ConvertAll(objects, o => ReadObjectAsync([.. o.OrderBy(p => p.Row.Position)], ct)))
            {
                try
                {
                    await read;
                }
                catch (Exception e)
                {
                    failure ??= ExceptionDispatchInfo.Capture(e);
                }
            }
            failure?.Throw();
        }
    }

    private async Task ReadObjectAsync(Part[] parts, CancellationToken ct)
    {
        using SourceObject source = new(parts[0].Row, services);
        long end = parts[^1].Row.Position + parts[^1].Row.Length;
        SegmentRow current = parts[0].Row;
        try
        {
            foreach (Part part in parts.Where(p => !p.Batches.IsEmpty))
            {
                current = part.Row;
                if (!source.TryReadMemory(part.Run, current, part.Batches.Span))
                {
                    await source.ReadBatchesAsync(current, end, part.Batches, ct);
                }
            }
            foreach (Part part in parts.Where(p => p.NeedsProducers && !p.Row.ByReference))
            {
                current = part.Row;
                part.Run.AddProducers(await source.ReadProducersAsync(current, ct));
            }
        }
        catch (Exception e) when (e is SegmentFormatException or ObjectNotFoundException)
        {
            bool isDamaged = await services.ReportDamageAsync(current, e, ct);
            Array.ForEach(parts, part => part.Run.NoteUnreadable(part.Row, isDamaged));
        }
        catch (ObjectStoreException e)
        {
            if (CountRefused(current.ObjectId) > RefusedObjectsMax)
            {
                throw;
            }
            Log.Refused(_logger, current.Key, e.Message);
            Array.ForEach(parts, part => part.Run.NoteUnreadable(part.Row, isDamaged: false));
        }
    }

    private int CountRefused(Guid objectId)
    {
        lock (_lock)
        {
            _refused.Add(objectId);
            return _refused.Count;
        }
    }

    private readonly record struct Part(SliceRun Run, SegmentRow Row, Memory<byte> Batches, bool NeedsProducers);
}
