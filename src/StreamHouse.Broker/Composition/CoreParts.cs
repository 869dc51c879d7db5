using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Reading;
using StreamHouse.Broker.Recovery.Ownership;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Segments;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Queues;

namespace StreamHouse.Broker.Composition;

/// <summary>The parts that are the same in every role: memory, the catalog, the reading of objects, and the health of the stores.</summary>
internal sealed class CoreParts
{
    /// <param name="setup">The ports, the options, and the recovered state.</param>
    /// <param name="reads">The object store for reads.</param>
    public CoreParts(EngineSetup setup, IObjectStore reads)
    {
        (Ports, Options, Buffers, Latch, Start) = setup;
        Loops = new BackgroundLoops(Ports.Metrics.BackgroundLoopFailed, Ports.Clock, Logger<BackgroundLoops>()) { Latch = Latch };
        Memory = new TailMemory(Options.Tail);
        Catalog = new TopicCatalog(Ports.Clock);
        Regions = new RegionRules(Options.Regions.Name, Ports.Links.ContainsKey);
        Leadership = new Leadership(Start.Incarnation);
        Storage = new StorageHealth(Ports.Clock, Logger<StorageHealth>());

        // The disk cache lies above the watch and the metrics of the store. Otherwise its hits would hide a lost bucket.
        reads = Ports.CacheReads?.Invoke(reads) ?? reads;
        Cache = new SegmentCache(reads, Buffers, Ports.Metrics, Options.SegmentCache);
        Damaged = new DamagedObjects(id => Catalog.Find(id)?.Name, Ports.Clock, Logger<DamagedObjects>()) { Reported = reads.ReportDamage };
        Pinned = new PinnedReader(reads, Buffers, Ports.Metrics, Ports.Clock);
        Segments = new SegmentReader(Cache, Buffers, Options.SegmentCache, Options.DecompressedBatchBytesMax) { Pinned = Pinned };
        Barrier = new ReadBarrier(Ports.Metadata, Ports.Clock, Options.Fetch);
        Manifest = new ManifestCache(Ports.Metadata, Options.Manifest, Ports.Clock, id => Catalog.Find(id)?.Config);
        Tiered = new TieredReader(Ports.Metadata, Manifest, Segments, Damaged, Barrier) { Loader = new SliceLoader(Manifest, Cache, Pinned) };
        Judge = new ChildJudge(Ports.Metadata, Catalog, Options.Splits.FirstCommitWait);
        Slices = new NewSlices(Ports.Clock);
        Owner = new OwnerWatch(Start.ClusterId, Ports.Objects, Storage.Objects, Start.Guard, Start.Milestones, id => Catalog.Find(id) is not null);
        NodeLog.SpaceChanged += Memory.WakeWaiters;
    }

    public BrokerPorts Ports { get; }

    public BrokerOptions Options { get; }

    public BufferPool Buffers { get; }

    public FailureLatch Latch { get; }

    public BrokerStart Start { get; private set; }

    public NodeLog NodeLog => Start.Recovery.Log;

    public BackgroundLoops Loops { get; }

    public TailMemory Memory { get; }

    public TopicCatalog Catalog { get; }

    public ChildJudge Judge { get; }

    /// <summary>The queues, for the coordinators of groups. The engine sets them before it serves requests.</summary>
    public IQueues Queues { get; set; } = null!;

    public TopicGate TopicGate { get; } = new();

    public RegionRules Regions { get; }

    public Leadership Leadership { get; }

    public StorageHealth Storage { get; }

    public SegmentCache Cache { get; }

    public PinnedReader Pinned { get; }

    public DamagedObjects Damaged { get; }

    public SegmentReader Segments { get; }

    public ReadBarrier Barrier { get; }

    public ManifestCache Manifest { get; }

    public TieredReader Tiered { get; }

    /// <summary>The slices that other processes have not heard of yet. Only a fleet adds any.</summary>
    public NewSlices Slices { get; }

    public OwnerWatch Owner { get; }

    public ILogger<T> Logger<T>() => Ports.Loggers.CreateLogger<T>();

    /// <summary>Lets go of the topics, leases and batches that the start has found. The partitions must be open.</summary>
    public void ForgetFindings() => Start = Start with
    {
        Leases = [],
        Topics = [],
        Recovery = new NodeLogRecovery(NodeLog, new Dictionary<long, IReadOnlyList<RecoveredBatch>>(), new HashSet<long>()),
    };
}
