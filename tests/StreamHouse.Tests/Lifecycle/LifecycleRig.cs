using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.NodeLogs;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Segments;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Lifecycle;

/// <summary>The real metadata store and in-memory objects with a shared clock, but no engine. Tests play the writer's part.</summary>
internal sealed class LifecycleRig : IAsyncDisposable
{
    public static readonly Guid Me = new("00000000-0000-4000-8000-0000000000aa");

    private readonly BufferPool _pool = new(0);
    private readonly BrokerMetrics _metrics = new();
    private int _objects;

    private LifecycleRig(SqlMetadataStore metadata, ManualTimeProvider clock, LifecycleOptions options)
    {
        Metadata = metadata;
        Clock = clock;
        Objects.Clock = clock;
        Options = options;
        Collector = NewCollector();
    }

    public SqlMetadataStore Metadata { get; }

    public HookedObjectStore Objects { get; } = new();

    public ManualTimeProvider Clock { get; }

    public LifecycleOptions Options { get; }

    public ObjectCollector Collector { get; }

    public LogLines Log { get; } = new() { LevelMin = LogLevel.Trace };

    public List<TimeSpan> Pauses { get; } = [];

    public BrokerMetrics Metrics => _metrics;

    /// <summary>Collects orphans as soon as they are old enough.</summary>
    public static LifecycleOptions WithoutRetention { get; } = new() { OrphanRetention = TimeSpan.Zero };

    public static CancellationToken Ct => TestContext.Current.CancellationToken;

    public static async Task<LifecycleRig> StartAsync(LifecycleOptions? options = null)
    {
        ManualTimeProvider clock = new();
        LifecycleRig rig = new(await SqlMetadataStore.OpenInMemoryAsync(clock, Ct), clock, options ?? WithoutRetention);
        await rig.Metadata.RegisterSessionAsync(new Session(Me, "me", new Dictionary<string, string>()), timeToLive: null, Ct);
        return rig;
    }

    /// <param name="clock">The process's clock; null to share the stores' clock.</param>
    public ObjectCollector NewCollector(TimeProvider? clock = null) =>
        new(SegmentWorld.Cluster, Metadata, Objects, Options, clock ?? Clock, new LogRig.SeededRandom(new(1)), _metrics,
            new Logger<ObjectCollector>(Log))
        {
            Pause = (time, _) =>
            {
                Pauses.Add(time);
                Clock.Advance(time);
                return Task.CompletedTask;
            },
        };

    /// <summary>Creates a topic with one partition, led by <see cref="Me"/>.</summary>
    public async Task<Lease> LedAsync(string name = "t", Durability durability = Durability.Object)
    {
        TopicDescription topic = new(new TopicId(Guid.NewGuid()), name, 1, durability, TopicConfig.Default, Clock.GetUtcNow());
        await Metadata.CreateTopicAsync(topic, Ct);
        return (await Metadata.TakeTopicLeasesAsync(topic.Id, Me, null, Ct))[0];
    }

    /// <summary>Takes a lease again, at its next epoch.</summary>
    public async Task<Lease> NextEpochAsync(Lease lease) => (await Metadata.TakeLeasesAsync(Me, [new HeldLease(lease.Partition, lease.Epoch)], Ct))[0];

    /// <summary>Stores an object without committing it.</summary>
    public Task<SegmentObject> UploadAsync(params (TopicPartition Partition, long Epoch, long From, long To)[] slices) =>
        UploadAsync(slices, (from, to, epoch) => [SegmentWorld.Batch(from, (int)(to - from), 1000 + _objects, (int)epoch)]);

    /// <summary>Stores a batch for each offset, which is the same in every object. The batch at <paramref name="changed"/> differs.</summary>
    public Task<SegmentObject> UploadSameAsync(Lease lease, long from, long to, long changed = -1) => UploadAsync(
        [(lease.Partition, lease.Epoch, from, to)],
        (_, _, epoch) => Enumerable.Range((int)from, (int)(to - from)).Select(at => SegmentWorld.Batch(at, 1, at == changed ? 7 : 1000, (int)epoch)));

    private async Task<SegmentObject> UploadAsync(
        (TopicPartition Partition, long Epoch, long From, long To)[] slices, Func<long, long, long, IEnumerable<byte[]>> batchesOf)
    {
        SegmentBuilder builder = new(SegmentWorld.ObjectId(++_objects), SegmentWorld.Cluster, Me, Clock.GetUtcNow());
        foreach ((TopicPartition partition, long epoch, long from, long to) in slices)
        {
            byte[] batch = [.. batchesOf(from, to, epoch).SelectMany(bytes => bytes)];
            SharedBuffer buffer = _pool.Rent(batch.Length);
            batch.CopyTo(buffer.Span);
            builder.AddSlice(new SliceInput
            {
                Partition = partition,
                TopicName = "t",
                Epoch = epoch,
                BaseOffset = from,
                EndOffset = to,
                LogStartOffset = 0,
                Batches = [new BufferSlice(buffer, 0, batch.Length)],
                Producers = ProducerSnapshot.Empty,
            });
        }
        SegmentObject built = builder.Build();
        await Objects.PutAsync(built.Key, built.Content, Ct);
        return built;
    }

    public Task<SegmentObject> UploadAsync(Lease lease, long from, long to) => UploadAsync((lease.Partition, lease.Epoch, from, to));

    /// <summary>Stores an object as an API server does, which knows that the log is committed up to an offset.</summary>
    public async Task<SegmentObject> UploadSharedAsync(Lease lease, int records, long committedEnd)
    {
        using SegmentWorld world = new();
        SliceInput slice = world.Slice(0, lease.Epoch, null, SegmentWorld.Batch(0, records, 1000, epoch: 0));
        SegmentObject built = SegmentWorld.Build(++_objects, slice with { Partition = lease.Partition, LogStartOffset = committedEnd });
        built = built with { Key = SegmentKeys.Shared(SegmentWorld.Cluster, built.Id) };
        await Objects.PutAsync(built.Key, built.Content, Ct);
        return built;
    }

    /// <summary>Stores an object and commits it.</summary>
    public async Task<SegmentObject> CommitAsync(Lease lease, long from, long to)
    {
        SegmentObject stored = await UploadAsync(lease, from, to);
        (await Metadata.CommitAsync(stored.ToCommit(Me), Ct)).ShouldAllBe(o => o == SliceOutcome.Committed);
        return stored;
    }

    /// <summary>Uploads different records at the same offsets and commits the second object, so that the first is an orphan. Returns the orphan.</summary>
    public async Task<SegmentObject> OrphanAsync(Lease lease, long from, long to)
    {
        SegmentObject lost = await UploadAsync(lease, from, to);
        await CommitAsync(lease, from, to);
        return lost;
    }

    /// <summary>Advances the clock, then runs a pass.</summary>
    public Task PassAfterAsync(TimeSpan time)
    {
        Clock.Advance(time);
        return Collector.RunOnceAsync(Ct);
    }

    public bool Stored(SegmentObject segment) => Objects.Keys.Contains(segment.Key);

    public ValueTask DisposeAsync()
    {
        _metrics.Dispose();
        return Metadata.DisposeAsync();
    }
}
