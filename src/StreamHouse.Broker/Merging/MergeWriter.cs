using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Merging;

/// <summary>Makes one merged object: reads its runs, stores it, and commits it. After a crash, the object is an ordinary orphan.</summary>
internal sealed class MergeWriter(MergeServices services)
{
    private readonly BrokerPorts _ports = services.Ports;
    private readonly RunReader _reader = new(services);
    private readonly ILogger _logger = services.Ports.Loggers.CreateLogger<Merger>();

    /// <summary>Merges those runs of a plan that can be read.</summary>
    /// <returns>False if nothing was committed.</returns>
    public async Task<bool> MergeAsync(MergePlan plan, CancellationToken ct)
    {
        if (await StoreAsync(plan, ct) is not { } merge)
        {
            return false;
        }
        if (!await TryCommitAsync(merge, ct))
        {
            Log.Outdated(_logger, merge.Key);
            return false;
        }
        int replaced = merge.Slices.Sum(s => s.Replaced.Count);
        _ports.Metrics.SlicesMerged(replaced);
        Log.Merged(_logger, replaced, merge.Key, merge.Bytes);
        return true;
    }

    /// <summary>Describes the slice that replaces consecutive rows.</summary>
    public static SliceInput InputOf(
        PartitionWriter partition, IReadOnlyList<SegmentRow> rows, IReadOnlyList<BufferSlice> batches, ProducerSnapshot producers) => new()
    {
        Partition = partition.Partition,
        TopicName = partition.Topic,
        Epoch = rows[^1].Epoch,
        BaseOffset = rows[0].BaseOffset,
        EndOffset = rows[^1].EndOffset,
        LogStartOffset = partition.Describe().LogStartOffset,
        Batches = batches,
        Producers = producers,
    };

    /// <summary>Builds an object under a key that tells a repair that its records are committed.</summary>
    /// <param name="keyOf">By default <see cref="SegmentKeys.Merged"/>.</param>
    public SegmentObject Build(IEnumerable<SliceInput> slices, Func<Guid, DateTimeOffset, Guid, string>? keyOf = null)
    {
        Guid id = _ports.Random.NextGuid();
        DateTimeOffset now = _ports.Clock.GetUtcNow();
        SegmentBuilder builder = new(id, services.ClusterId, services.Leadership.Incarnation, now);
        foreach (SliceInput slice in slices)
        {
            builder.AddSlice(slice);
        }
        return builder.Build() with { Key = (keyOf ?? SegmentKeys.Merged)(services.ClusterId, now, id) };
    }

    /// <summary>Stores an object, and counts its cost.</summary>
    /// <exception cref="ObjectStoreException">The store failed, or made no progress.</exception>
    public async Task PutAsync(SegmentObject merged, CancellationToken ct, bool isCold = false)
    {
        int requests = _ports.Objects.RequestsToPut(merged.Bytes);
        services.NotePuts(requests);
        using ProgressLimit limit = new(services.PutTimeout, _ports.Clock, next: null, ct);
        try
        {
            await (isCold
                ? _ports.Objects.PutColdAsync(merged.Key, merged.Content, limit, limit.Token)
                : _ports.Objects.PutAsync(merged.Key, merged.Content, limit, limit.Token));
            _ports.Metrics.MergeStored(merged.Bytes);
            _ports.Metrics.Usage.CountPut(merged.Slices.Select(s => (s.Partition.Topic, s.Length)), requests);
        }
        catch (ObjectStoreException)
        {
            services.Unused.Add(merged.Id, merged.Key, bytes: 0);
            throw;
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            services.Unused.Add(merged.Id, merged.Key, bytes: 0);
            throw new ObjectStoreException($"{_ports.Objects.Location} made no progress for {services.PutTimeout.TotalSeconds} s.", e);
        }
    }

    private async Task<bool> TryCommitAsync(MergeCommit merge, CancellationToken ct)
    {
        bool isCommitted = false;
        try
        {
            return isCommitted = await _ports.Metadata.CommitMergeAsync(merge, ct);
        }
        finally
        {
            // Also after a lost reply, because an orphan keeps deleted records for weeks. A tombstone fails if the commit came first.
            if (!isCommitted)
            {
                services.Unused.Add(merge.ObjectId, merge.Key, merge.Bytes);
            }
        }
    }

    private async Task<MergeCommit?> StoreAsync(MergePlan plan, CancellationToken ct)
    {
        SharedBuffer buffer = services.Buffers.Rent(plan.Bytes);
        try
        {
            int at = 0;
            foreach (SliceRun run in plan.Runs)
            {
                run.Batches = new BufferSlice(buffer, at, run.Bytes);
                at += run.Bytes;
            }
            await _reader.ReadAsync(plan.Runs, ct);
            SliceRun[] runs = [.. plan.Runs.Where(r => r.IsReadable)];
            if (runs.Length == 0)
            {
                return null;
            }
            SegmentObject merged = Build(runs.Select(run => InputOf(run.Partition.Writer, run.Rows, [run.Batches], run.Producers)));
            bool isCold = ColdObjects.Includes(plan.Level, merged.Bytes, runs.Select(run => run.Partition.Writer.Config), _ports.Objects.ColdChargeMin);
            await PutAsync(merged, ct, isCold);
            return new MergeCommit(
                merged.Id, merged.Key, merged.Bytes, plan.Level,
                [.. runs.Select((run, i) => new MergedSlice(merged.Slices[i].ToCommit() with { Compression = run.Compression }, run.Rows))]);
        }
        finally
        {
            buffer.Release();
        }
    }
}
