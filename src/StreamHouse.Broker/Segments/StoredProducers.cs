using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Producers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Segments;

/// <summary>
/// Loads the producer state that is stored with the partitions' slices. After a start, thousands of partitions need it at once, and many of them share
/// an object. Requests that arrive together are served object by object, so that each object is read once. Thread-safe.
/// </summary>
internal sealed class StoredProducers(IManifestStore manifest, SegmentReader segments, DamagedObjects damaged) : IProducerSnapshots
{
    /// <summary>States that load at the same time.</summary>
    private const int LoadsMax = 32;

    /// <summary>Partitions per query of the manifest.</summary>
    private const int PartitionsPerQueryMax = 1000;

    private readonly Lock _lock = new();
    private readonly Queue<Request> _requests = new();
    private readonly AsyncGate _places = new(LoadsMax);
    private bool _isFinding;

    /// <inheritdoc/>
    public Task<IReadOnlyList<ProducerSnapshot>> LoadAsync(TopicPartition partition, long logStart, CancellationToken ct)
    {
        Request request = new(partition, logStart, ct);
        bool isFirst;
        lock (_lock)
        {
            _requests.Enqueue(request);
            isFirst = !_isFinding;
            _isFinding = true;
        }
        if (isFirst)
        {
            _ = FindAsync();
        }
        return request.Snapshots;
    }

    // Never throws: the requests get the errors.
    private async Task FindAsync()
    {
        while (TakeRequests() is { Count: > 0 } requests)
        {
            try
            {
                IReadOnlyList<ProducerStateSlices?> states = await manifest.FindProducerStatesAsync(
                    [.. requests.Select(r => r.Partition)], CancellationToken.None);
                foreach ((Request request, ProducerStateSlices? state) in requests.Zip(states)
                    .OrderBy(found => found.Second?.Newest.ObjectId).ThenBy(found => found.Second?.Newest.Position))
                {
                    _ = LoadAsync(request, state);
                }
            }
            catch (Exception e)
            {
                requests.ForEach(r => r.Fail(e));
            }
        }
    }

    private List<Request> TakeRequests()
    {
        List<Request> requests = [];
        lock (_lock)
        {
            while (requests.Count < PartitionsPerQueryMax && _requests.TryDequeue(out Request? request))
            {
                requests.Add(request);
            }
            _isFinding = requests.Count > 0;
        }
        return requests;
    }

    // Never throws, either.
    private async Task LoadAsync(Request request, ProducerStateSlices? state)
    {
        await _places.EnterAsync();
        try
        {
            request.Complete(state is null ? [] : await ReadAsync(state, request.LogStart, request.Cancelled));
        }
        catch (Exception e)
        {
            request.Fail(e);
        }
        finally
        {
            _places.Leave();
        }
    }

    private async Task<List<ProducerSnapshot>> ReadAsync(ProducerStateSlices state, long logStart, CancellationToken ct)
    {
        List<ProducerSnapshot> newestFirst = [];
        SegmentRow? row = state.Newest;
        while (row is not null && await ReadSnapshotAsync(row, logStart, ct) is { } snapshot)
        {
            newestFirst.Add(row.BaseOffset < state.OwnFrom ? WithoutInherited(snapshot, state) : snapshot);
            if (!snapshot.IsPartial)
            {
                break;
            }
            row = state.Older is { } older
                ? older.ElementAtOrDefault(newestFirst.Count - 1) ?? ThrowUnlessDeleted(state.Newest, logStart)
                : await FindBeforeAsync(row, ct);
        }
        newestFirst.Reverse();
        return newestFirst;
    }

    // A producer's first batch in a branch may have the sequence of one that it wrote to the original, and must not count as a retry.
    // The cut needs the last markers, to tell which transactions are open.
    private static ProducerSnapshot WithoutInherited(ProducerSnapshot snapshot, ProducerStateSlices state) => new(
        [
            .. snapshot.Producers.Select(p => p with { Batches = [.. p.Batches.Where(batch => batch.BaseOffset >= state.OwnFrom)] })
                .Where(p => p.Batches.Count > 0 || (p.Marker is { } marker && (state.IsCut || marker.Offset >= state.OwnFrom))),
        ],
        snapshot.IsPartial);

    private static SegmentRow? ThrowUnlessDeleted(SegmentRow newest, long logStart) => newest.EndOffset <= logStart
        ? null
        : throw new BrokerException(
            BrokerErrorCode.DataDamaged,
            $"The manifest has lost a slice with producer state of {newest.Partition}, which appends need. "
            + $"Restore the metadata, or delete the partition's records below offset {newest.EndOffset}.");

    private static IOException Replaced(SegmentRow row) => new($"The slice at offset {row.BaseOffset} was replaced during the read.");

    private async Task<SegmentRow?> FindBeforeAsync(SegmentRow row, CancellationToken ct) =>
        row.BaseOffset > 0 && await manifest.ListSegmentsAsync(row.Partition, row.BaseOffset - 1, 1, ct) is [SegmentRow before, ..]
            && before.EndOffset == row.BaseOffset ? before : null;

    // Returns null if the damaged slice has only deleted records. Older state is useless then: it would lack what this slice has added.
    private async Task<ProducerSnapshot?> ReadSnapshotAsync(SegmentRow row, long logStart, CancellationToken ct)
    {
        bool again = true;
        while (true)
        {
            try
            {
                return row.ByReference ? await ReadFromManifestAsync(row, ct) : await segments.ReadProducerSnapshotAsync(row, ct);
            }
            catch (BrokerException e) when (e.Code == BrokerErrorCode.DataDamaged && again)
            {
                // Damage here closes the partition to writers, so ask the store a second time before believing it.
                again = false;
            }
            catch (BrokerException e) when (e.Code == BrokerErrorCode.DataDamaged)
            {
                if (await manifest.ReadAgainAsync(row, ct) is { } now && now.ObjectId != row.ObjectId)
                {
                    // A moved slice has the same state.
                    (row, again) = (now.BaseOffset, now.EndOffset) == (row.BaseOffset, row.EndOffset) ? (now, true) : throw Replaced(row);
                    continue;
                }
                damaged.Report(row, e.Message);
                return row.EndOffset <= logStart ? null : throw new BrokerException(
                    e.Code,
                    $"{e.Message} It has the producer state of {row.Partition}, which appends need. "
                    + $"Restore the object '{row.Key}', or delete the partition's records below offset {row.EndOffset}.",
                    e);
            }
        }
    }

    private async Task<ProducerSnapshot> ReadFromManifestAsync(SegmentRow row, CancellationToken ct) =>
        (await manifest.ReadSnapshotsAsync([row], ct))[0] is not { } bytes
            ? throw Replaced(row)
            : ProducerSnapshot.TryDecode(bytes) ?? throw new BrokerException(
                BrokerErrorCode.DataDamaged, $"The manifest row of the slice at offset {row.BaseOffset} has a malformed producer snapshot.");

    private sealed class Request(TopicPartition partition, long logStart, CancellationToken cancelled)
    {
        private readonly TaskCompletionSource<IReadOnlyList<ProducerSnapshot>> _snapshots = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TopicPartition Partition => partition;

        public long LogStart => logStart;

        public CancellationToken Cancelled => cancelled;

        public Task<IReadOnlyList<ProducerSnapshot>> Snapshots => _snapshots.Task;

        public void Complete(IReadOnlyList<ProducerSnapshot> snapshots) => _snapshots.SetResult(snapshots);

        public void Fail(Exception e) => _snapshots.TrySetException(e is IOException
            ? new BrokerException(BrokerErrorCode.StorageFailed, $"The producer state of {partition} cannot be read: {e.Message}", e)
            : e);
    }
}
