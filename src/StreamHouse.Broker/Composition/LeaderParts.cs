using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Compaction;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Merging;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Reading;
using StreamHouse.Broker.Reclaiming;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Composition;

/// <summary>The write path of a process that leads partitions, and its background work: merging, compaction, retention and collection.</summary>
internal sealed class LeaderParts
{
    private readonly CoreParts _core;
    private readonly Reclaimer _reclaimer;

    /// <summary>The parameters are those of <see cref="WriteParts"/>.</summary>
    public LeaderParts(CoreParts core, IMetadataAccess access, ReadBarrier? barrier, Action<SegmentRow> committed)
    {
        _core = core;
        (BrokerPorts ports, BrokerOptions options) = (core.Ports, core.Options);
        RecentUploads recent = new(core.Buffers, options.Merging, ports.Clock);
        NewUploads uploads = new(options.Merging, recent, ports.Objects.IsLocal ? 0 : options.Tail.RetainedBytesMax, ports.Clock);
        Writes = new WriteParts(core, access, barrier, committed, options.Merging.Enabled ? uploads.Add : static _ => { });
        MergeServices merging = new(
            core.Start.ClusterId, ports, core.Buffers, recent, core.Damaged, core.Leadership, options.ObjectUploads.UploadTimeout,
            Writes.Uploads.Objects.NoteExtraPuts);
        CompactionServices compaction = new(
            options.Compaction with { DirtyAgeMax = options.Lifecycle.EraseWithin / 4 }, options.Merging, merging, core.Manifest,
            options.DecompressedBatchBytesMax)
        {
            ProducersMax = options.Tail.ProducersPerPartitionMax,
        };
        _reclaimer = new Reclaimer(options.Merging, merging);
        Merger = options.Merging.Enabled ? new Merger(Writes.Led, uploads, options.Merging, merging) : null;
        Compactor = options.Compaction.Enabled ? new Compactor(Writes.Led, compaction) : null;
    }

    public WriteParts Writes { get; }

    /// <summary>Null if merging is off.</summary>
    public Merger? Merger { get; }

    /// <summary>Null if compaction is off.</summary>
    public Compactor? Compactor { get; }

    /// <summary>Retention and collection. Null before <see cref="Start"/>.</summary>
    public LifecycleWorkers? Lifecycle { get; private set; }

    /// <summary>Null before <see cref="Start"/>.</summary>
    public SpaceKeeper? Space { get; private set; }

    /// <param name="fleet">This process in its fleet. Null for a unified server.</param>
    public void Start(Leadership? fleet, ICluster cluster, QueuedExpiry expireQueued)
    {
        BrokerStart start = _core.Start;
        Merger?.Start(_core.Loops);
        Compactor?.Start(_core.Loops);
        Lifecycle = new LifecycleWorkers(
            _core.Ports, _core.Options.Lifecycle, start.ClusterId, Writes.Led, start.Milestones, _core.Storage.Objects, fleet,
            new QueueRows(_core.Ports.Metadata, cluster), expireQueued, _core.Loops);
        Space = new SpaceKeeper(_core.Ports, _core.Options, _core.Storage, _core.NodeLog, _reclaimer, Lifecycle, _core.Loops);
    }

    public async Task StopAsync(StopSteps steps)
    {
        Writes.Bypass.Stop();
        await steps.DisposeAsync("compaction", Compactor);
        await steps.DisposeAsync("reclaiming", Space);
        await steps.DisposeAsync("merging", Merger);
        await steps.DisposeAsync("retention and collection", Lifecycle);
    }
}
