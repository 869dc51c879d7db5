using System.Diagnostics.Metrics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Diagnostics;

/// <summary>
/// Records the broker's metrics, one method per event. Thread-safe. Recording allocates nothing, and is almost free without a listener. Listeners
/// find the instruments under <see cref="Meter"/>.
/// </summary>
public sealed class BrokerMetrics : IMetricSource, IDisposable
{
    /// <summary>The meter's name.</summary>
    public const string MeterName = "StreamHouse";

    private readonly Counter<long> _appendedRecords;
    private readonly Counter<long> _appendedBytes;
    private readonly Counter<long> _appendedBatches;
    private readonly Histogram<double> _appendDuration;
    private readonly Counter<long> _crossZoneBytes;
    private readonly Counter<long> _readRecords;
    private readonly Counter<long> _readBytes;
    private readonly UpDownCounter<long> _waitingFetches;
    private readonly Histogram<double> _syncDuration;
    private readonly Histogram<long> _frameBytes;
    private readonly Histogram<long> _frameBatches;
    private readonly Counter<long> _reservedFiles;
    private readonly Counter<long> _bypassedBytes;
    private readonly Histogram<double> _uploadDuration;
    private readonly Counter<long> _uploadedBytes;
    private readonly Counter<long> _repeatedUploads;
    private readonly Histogram<double> _commitDuration;
    private readonly Counter<long> _committedSlices;
    private readonly Counter<long> _fencedSlices;
    private readonly Counter<long> _cacheHits;
    private readonly Counter<long> _cacheMisses;
    private readonly Counter<long> _cacheReadBytes;
    private readonly Counter<long> _pageCacheBytes;
    private readonly Histogram<double> _objectStoreDuration;
    private readonly Counter<long> _mergeGets;
    private readonly Counter<long> _mergePuts;
    private readonly Counter<long> _mergedBytes;
    private readonly Counter<long> _mergedSlices;
    private readonly Counter<long> _movedBytes;
    private readonly Counter<long> _compactionPasses;
    private readonly Counter<long> _compactionFailures;
    private readonly Counter<long> _compactionBytes;
    private readonly Counter<long> _compactedRecords;
    private readonly Counter<long> _expiredRecords;
    private readonly Counter<long> _prunedSegments;
    private readonly Counter<long> _deletedObjects;
    private readonly Counter<long> _deletedBytes;
    private readonly Counter<long> _orphans;
    private readonly Counter<long> _leases;
    private readonly Histogram<double> _leaseDuration;
    private readonly Counter<long> _failovers;
    private readonly Histogram<double> _metadataDuration;
    private readonly Counter<long> _groupGenerations;
    private readonly Counter<long> _groupMembersLost;
    private readonly Counter<long> _committedOffsets;
    private readonly Counter<long> _endedTransactions;
    private readonly Counter<long> _loopFailures;

    /// <summary>Creates the instruments. Create one instance per broker.</summary>
    public BrokerMetrics()
        : this(MeterName)
    {
    }

    /// <summary>Creates instruments under another name, so that the exporters of <see cref="MeterName"/> do not see them.</summary>
    public BrokerMetrics(string meterName)
    {
        Meter = new Meter(meterName);
        _appendedRecords = Meter.CreateCounter<long>("streamhouse.append.records", null, "Records sequenced.");
        _appendedBytes = Meter.CreateCounter<long>("streamhouse.append", "By", "Bytes of batches sequenced, as stored.");
        _appendedBatches = Meter.CreateCounter<long>("streamhouse.append.batches", null, "Batches sequenced or rejected, by outcome.");
        _appendDuration = Duration("streamhouse.append.duration", "Time from a batch's arrival at its partition to its acknowledgement.");
        _crossZoneBytes = Meter.CreateCounter<long>("streamhouse.cross_zone", "By", "Bytes of appends that crossed zones, by hop.");
        _readRecords = Meter.CreateCounter<long>("streamhouse.read.records", null, "Records returned to readers.");
        _readBytes = Meter.CreateCounter<long>("streamhouse.read", "By", "Bytes of batches returned to readers.");
        _waitingFetches = Meter.CreateUpDownCounter<long>("streamhouse.waiting.fetches", null, "Fetches waiting for data.");
        _syncDuration = Duration("streamhouse.nodelog.sync.duration", "Time to write and sync one node-log frame.");
        _frameBytes = Sizes("streamhouse.nodelog.frame.size", "By", "Size of node-log frames.", MetricBuckets.Bytes);
        _frameBatches = Sizes("streamhouse.nodelog.frame.batches", null, "Batches made durable by one sync.", MetricBuckets.Counts);
        _bypassedBytes = Meter.CreateCounter<long>("streamhouse.nodelog.bypassed", "By", "Bytes of local topics that went straight into objects.");
        _reservedFiles = Meter.CreateCounter<long>("streamhouse.nodelog.files.reserved", null, "Node-log files prepared for writing.");
        _uploadDuration = Duration("streamhouse.upload.duration", "Time to upload one object.");
        _uploadedBytes = Meter.CreateCounter<long>("streamhouse.upload", "By", "Bytes of objects stored.");
        _repeatedUploads = Meter.CreateCounter<long>("streamhouse.upload.repeated", null, "Second copies of uploads that had stalled.");
        _commitDuration = Duration("streamhouse.commit.duration", "Time to commit one object's slices to the manifest.");
        _committedSlices = Meter.CreateCounter<long>("streamhouse.commit.slices", null, "Slices committed to the manifest.");
        _fencedSlices = Meter.CreateCounter<long>("streamhouse.commit.slices.fenced", null, "Slices rejected because their lease was lost.");
        _cacheHits = Meter.CreateCounter<long>("streamhouse.segment_cache.hits", null, "Blocks found in the segment cache.");
        _cacheMisses = Meter.CreateCounter<long>("streamhouse.segment_cache.misses", null, "Blocks that had to be read from the object store.");
        _cacheReadBytes = Meter.CreateCounter<long>("streamhouse.segment_cache.filled", "By", "Bytes read into the segment cache.");
        _pageCacheBytes = Meter.CreateCounter<long>("streamhouse.page_cache.read", "By", "Bytes that responses took from the page cache.");
        _objectStoreDuration = Duration("streamhouse.object_store.duration", "Time of requests to the object store, including retries.");
        _mergeGets = Meter.CreateCounter<long>("streamhouse.merge.gets", null, "GETs for merging and compaction.");
        _mergePuts = Meter.CreateCounter<long>("streamhouse.merge.puts", null, "Merged and compacted objects stored.");
        _mergedBytes = Meter.CreateCounter<long>("streamhouse.merge", "By", "Bytes of merged and compacted objects stored.");
        _mergedSlices = Meter.CreateCounter<long>("streamhouse.merge.slices", null, "Manifest rows that merging has replaced.");
        _movedBytes = Meter.CreateCounter<long>("streamhouse.merge.moved", "By", "Bytes that were copied to free the deleted records beside them.");
        _compactionPasses = Meter.CreateCounter<long>("streamhouse.compaction.passes", null, "Completed compaction passes over a partition.");
        _compactionFailures = Meter.CreateCounter<long>(
            "streamhouse.compaction.failures", null, "Compaction passes that could not read or store an object.");
        _compactionBytes = Meter.CreateCounter<long>("streamhouse.compaction.read", "By", "Bytes of slices that compaction has read.");
        _compactedRecords = Meter.CreateCounter<long>("streamhouse.compaction.records", null, "Records that compaction has removed.");
        _expiredRecords = Meter.CreateCounter<long>("streamhouse.retention.records", null, "Records that retention moved below the log start.");
        _prunedSegments = Meter.CreateCounter<long>("streamhouse.retention.segments", null, "Manifest rows removed.");
        _deletedObjects = Meter.CreateCounter<long>("streamhouse.collector.objects", null, "Objects deleted from the object store.");
        _deletedBytes = Meter.CreateCounter<long>("streamhouse.collector.deleted", "By", "Bytes of objects deleted from the object store.");
        _orphans = Meter.CreateCounter<long>("streamhouse.collector.orphans", null, "Unreferenced objects claimed for deletion.");
        _leases = Meter.CreateCounter<long>("streamhouse.leases.taken", null, "Partition leases taken.");
        _leaseDuration = Duration("streamhouse.lease.take.duration", "Time to take a set of free leases and open their partitions.");
        _failovers = Meter.CreateCounter<long>("streamhouse.failovers", null, "Leases taken from servers whose sessions ended without a hand-over.");
        _metadataDuration = Duration("streamhouse.metadata.duration", "Time of calls to the metadata store, including the wait for a connection.");
        _groupGenerations = Meter.CreateCounter<long>("streamhouse.group.rebalances", null, "Completed rebalances of consumer groups.");
        _groupMembersLost = Meter.CreateCounter<long>(
            "streamhouse.group.members.lost", null, "Members removed from consumer groups because they were silent or late.");
        _committedOffsets = Meter.CreateCounter<long>("streamhouse.group.commits", null, "Offset commits of consumer groups, by outcome.");
        _endedTransactions = Meter.CreateCounter<long>("streamhouse.transactions.ended", null, "Transactions that have ended, by outcome.");
        _loopFailures = Meter.CreateCounter<long>("streamhouse.background.failures", null, "Exceptions in background work, by loop.");
    }

    /// <summary>The meter of the instruments. A process may run several brokers; compare meters by reference to tell them apart.</summary>
    public Meter Meter { get; }

    /// <summary>Counts what each topic costs.</summary>
    internal UsageLedger Usage { get; } = new();

    /// <summary>Counts traffic and latency for the history of the last minutes.</summary>
    internal ActivityLedger Activity { get; } = new();

    /// <summary>Records a batch that got its offsets.</summary>
    public void BatchSequenced(int records, int bytes)
    {
        _appendedRecords.Add(records);
        _appendedBytes.Add(bytes);
        _appendedBatches.Add(1, MetricTags.Of(BrokerErrorCode.None));
    }

    /// <summary>Counts a batch that was rejected, or failed after it was sequenced.</summary>
    public void BatchRefused(BrokerErrorCode code) => _appendedBatches.Add(1, MetricTags.Of(code));

    /// <summary>Records an acknowledged batch.</summary>
    public void BatchAcknowledged(AckDurability durability, TimeSpan sinceArrival) =>
        _appendDuration.Record(sinceArrival.TotalSeconds, MetricTags.Of(durability));

    /// <summary>Counts bytes of an append that went from one zone to another.</summary>
    public void BytesCrossedZones(ZoneHop hop, int bytes) => _crossZoneBytes.Add(bytes, MetricTags.Of(hop));

    /// <summary>Records batches that were returned to a reader.</summary>
    public void BatchesRead(ReadSource source, long records, long bytes)
    {
        _readRecords.Add(records, MetricTags.Of(source));
        _readBytes.Add(bytes, MetricTags.Of(source));
    }

    /// <summary>Counts a fetch that starts to wait for data.</summary>
    public void FetchWaits() => _waitingFetches.Add(1);

    /// <summary>Counts the end of such a wait, for any reason.</summary>
    public void FetchResumed() => _waitingFetches.Add(-1);

    /// <summary>Counts batches that became durable without the node log.</summary>
    public void NodeLogBypassed(long bytes) => _bypassedBytes.Add(bytes);

    /// <summary>Records a frame that the node log wrote and synced.</summary>
    public void NodeLogSynced(TimeSpan duration, int bytes, int batches)
    {
        _syncDuration.Record(duration.TotalSeconds);
        _frameBytes.Record(bytes);
        _frameBatches.Record(batches);
    }

    /// <summary>Counts a node-log file that was prepared for writing, or could not be for lack of space.</summary>
    public void NodeLogFileReserved(bool succeeded) => _reservedFiles.Add(1, succeeded ? MetricTags.Succeeded : MetricTags.Failed);

    /// <summary>Counts a GET for a merge.</summary>
    public void MergeRead() => _mergeGets.Add(1);

    /// <summary>Records a merged object that was stored.</summary>
    public void MergeStored(long bytes)
    {
        _mergePuts.Add(1);
        _mergedBytes.Add(bytes);
    }

    /// <summary>Counts the manifest rows that a merge has replaced.</summary>
    public void SlicesMerged(int rows) => _mergedSlices.Add(rows);

    /// <summary>Counts the bytes that reclaiming has copied.</summary>
    public void SlicesMoved(long bytes) => _movedBytes.Add(bytes);

    /// <summary>Counts a completed compaction pass.</summary>
    public void CompactionPassed() => _compactionPasses.Add(1);

    /// <summary>Counts a failed compaction pass.</summary>
    public void CompactionFailed() => _compactionFailures.Add(1);

    /// <summary>Counts the bytes of slices that compaction has read.</summary>
    public void CompactionRead(long bytes) => _compactionBytes.Add(bytes);

    /// <summary>Counts the records that compaction has removed.</summary>
    public void RecordsCompacted(long records) => _compactedRecords.Add(records);

    /// <summary>Records a stored object.</summary>
    public void UploadSucceeded(TimeSpan duration, long bytes)
    {
        _uploadDuration.Record(duration.TotalSeconds, MetricTags.Succeeded);
        _uploadedBytes.Add(bytes);
    }

    /// <summary>Records a failed upload, which will be retried.</summary>
    public void UploadFailed(TimeSpan duration) => _uploadDuration.Record(duration.TotalSeconds, MetricTags.Failed);

    /// <summary>Counts the second copy of a stalled upload.</summary>
    public void UploadRepeated() => _repeatedUploads.Add(1);

    /// <summary>Records a manifest commit. Slices may be fenced individually.</summary>
    public void CommitSucceeded(TimeSpan duration, int slicesCommitted, int slicesFenced)
    {
        _commitDuration.Record(duration.TotalSeconds, MetricTags.Succeeded);
        _committedSlices.Add(slicesCommitted);
        _fencedSlices.Add(slicesFenced);
    }

    /// <summary>Records a commit that failed or whose outcome is unknown. It will be retried.</summary>
    public void CommitFailed(TimeSpan duration) => _commitDuration.Record(duration.TotalSeconds, MetricTags.Failed);

    /// <summary>Counts a block that was found in the segment cache.</summary>
    public void SegmentCacheHit() => _cacheHits.Add(1);

    /// <summary>Records a block that was read into the segment cache.</summary>
    public void SegmentCacheMissed(int bytesRead)
    {
        _cacheMisses.Add(1);
        _cacheReadBytes.Add(bytesRead);
    }

    /// <summary>Counts bytes that a response has taken from the page cache.</summary>
    public void PageCacheRead(int bytes) => _pageCacheBytes.Add(bytes);

    /// <summary>Records a response of the object store, or its failure.</summary>
    public void ObjectStoreAnswered(ObjectStoreOperation operation, bool succeeded, TimeSpan duration) =>
        _objectStoreDuration.Record(duration.TotalSeconds, MetricTags.Of(operation), succeeded ? MetricTags.Succeeded : MetricTags.Failed);

    /// <summary>Counts records that retention removed from a log.</summary>
    public void RecordsExpired(long records) => _expiredRecords.Add(records);

    /// <summary>Counts deleted manifest rows.</summary>
    public void SegmentsPruned(int rows) => _prunedSegments.Add(rows);

    /// <summary>Records objects that the collector deleted.</summary>
    public void ObjectsDeleted(int objects, long bytes)
    {
        _deletedObjects.Add(objects);
        _deletedBytes.Add(bytes);
    }

    /// <summary>Counts unreferenced objects that the collector claimed for deletion.</summary>
    public void OrphansClaimed(int objects) => _orphans.Add(objects);

    /// <summary>Counts partition leases taken.</summary>
    public void LeasesTaken(int leases) => _leases.Add(leases);

    /// <summary>Records how long a process of a cluster needed to take leases, and how many of them had lost their holder.</summary>
    public void LeasesOpened(TimeSpan duration, int failovers)
    {
        _leaseDuration.Record(duration.TotalSeconds);
        _failovers.Add(failovers);
    }

    /// <summary>Records a response of the metadata store, or its failure.</summary>
    public void MetadataAnswered(MetadataOperation operation, bool succeeded, TimeSpan duration) =>
        _metadataDuration.Record(duration.TotalSeconds, MetricTags.Of(operation), succeeded ? MetricTags.Succeeded : MetricTags.Failed);

    /// <summary>Counts a new generation of a consumer group.</summary>
    public void GroupRebalanced() => _groupGenerations.Add(1);

    /// <summary>Counts group members that were removed because they were silent or late.</summary>
    public void GroupMembersLost(int members) => _groupMembersLost.Add(members);

    /// <summary>Counts offset commits by their outcome.</summary>
    public void OffsetsCommitted(IReadOnlyList<BrokerErrorCode> outcomes)
    {
        ArgumentNullException.ThrowIfNull(outcomes);
        for (int i = 0; i < outcomes.Count; i++)
        {
            _committedOffsets.Add(1, MetricTags.Of(outcomes[i]));
        }
    }

    /// <summary>Counts a transaction whose outcome was stored.</summary>
    public void TransactionEnded(TransactionOutcome outcome) => _endedTransactions.Add(1, MetricTags.Of(outcome));

    /// <summary>Counts an exception that ended a pass of a background loop.</summary>
    public void BackgroundLoopFailed(BackgroundLoop loop) => _loopFailures.Add(1, MetricTags.Of(loop));

    /// <summary>Registers <paramref name="count"/>, which returns the number of groups with members in a state. Call once.</summary>
    public void ObserveGroups(Func<GroupState, long> count) => Meter.CreateObservableGauge(
        "streamhouse.groups", () => Array.ConvertAll(MetricTags.LiveGroups, state => new Measurement<long>(count(state), MetricTags.Of(state))),
        null, "Consumer groups that have members, by state.");

    /// <summary>
    /// Registers <paramref name="read"/> as the source of a gauge. Any thread may call it, and it must be fast. Call once per gauge.
    /// </summary>
    public void Observe(BrokerGauge gauge, Func<long> read)
    {
        (string name, string? unit, string description) = MetricGauges.Describe(gauge);
        Meter.CreateObservableGauge(name, read, unit, description);
    }

    /// <summary>Registers the source of a metric's series. Their number must be bounded, and no two may have the same labels.</summary>
    public void Observe(ObservedMetric metric, Func<IEnumerable<Measurement<double>>> read)
    {
        (string name, string? unit, string description) = MetricGauges.Describe(metric);
        if (metric is ObservedMetric.TopicPuts or ObservedMetric.TopicGets or ObservedMetric.RegionConflicts or ObservedMetric.LinkBytes
            or ObservedMetric.BalancerSteps or ObservedMetric.QueueEvents)
        {
            Meter.CreateObservableCounter(name, read, unit, description);
        }
        else
        {
            Meter.CreateObservableGauge(name, read, unit, description);
        }
    }

    /// <summary>Adds zero to all counters, so that a new listener shows them before their first event.</summary>
    public void RecordZeros()
    {
        Counter<long>[] untagged =
        [
            _appendedRecords, _appendedBytes, _uploadedBytes, _committedSlices, _fencedSlices, _cacheHits, _cacheMisses, _cacheReadBytes, _pageCacheBytes,
            _expiredRecords, _prunedSegments, _deletedObjects, _deletedBytes, _orphans, _leases, _groupGenerations, _groupMembersLost,
        ];
        foreach (Counter<long> counter in untagged)
        {
            counter.Add(0);
        }
        foreach (ReadSource source in Enum.GetValues<ReadSource>())
        {
            _readRecords.Add(0, MetricTags.Of(source));
            _readBytes.Add(0, MetricTags.Of(source));
        }
        foreach (ZoneHop hop in Enum.GetValues<ZoneHop>())
        {
            _crossZoneBytes.Add(0, MetricTags.Of(hop));
        }
        foreach (BackgroundLoop loop in Enum.GetValues<BackgroundLoop>())
        {
            _loopFailures.Add(0, MetricTags.Of(loop));
        }
        foreach (TransactionOutcome outcome in Enum.GetValues<TransactionOutcome>())
        {
            _endedTransactions.Add(0, MetricTags.Of(outcome));
        }
        _failovers.Add(0);
        _waitingFetches.Add(0);
        _committedOffsets.Add(0, MetricTags.Of(BrokerErrorCode.None));
    }

    /// <summary>Unregisters the instruments from all listeners.</summary>
    public void Dispose() => Meter.Dispose();

    private Histogram<double> Duration(string name, string description) =>
        Meter.CreateHistogram(name, "s", description, advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = MetricBuckets.Seconds });

    private Histogram<long> Sizes(string name, string? unit, string description, long[] buckets) =>
        Meter.CreateHistogram(name, unit, description, advice: new InstrumentAdvice<long> { HistogramBucketBoundaries = buckets });
}
