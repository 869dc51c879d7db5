using Microsoft.Extensions.Logging;
using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.NodeLogs;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Metrics;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Leases;

/// <summary>One process of a shared cluster: the real engine over real SQL metadata. The clock moves only when told.</summary>
internal sealed class SharedRig : IAsyncDisposable
{
    private readonly BrokerMetrics _metrics = new();

    private SharedRig(ManualTimeProvider time) => Time = time;

    public static ClusterMembership Membership { get; } = new() { AgentId = "a" };

    public ManualTimeProvider Time { get; }

    public FaultyObjectStore Objects { get; } = new(new HookedObjectStore());

    public LogLines Log { get; } = new() { LevelMin = LogLevel.Debug };

    public LocalBroker Broker { get; private set; } = null!;

    /// <summary>The metadata as the engine sees it.</summary>
    public FaultyMetadata Metadata { get; private set; } = null!;

    /// <summary>The metadata without injected faults.</summary>
    public SqlMetadataStore Store { get; private set; } = null!;

    /// <param name="clockOver">Returns the engine's clock; null uses <see cref="Time"/>.</param>
    public static Task<SharedRig> StartAsync(Func<TimeProvider, TimeProvider>? clockOver = null) => StartAsync(new ManualTimeProvider(), clockOver);

    /// <summary>Runs a test and its rig on <see cref="OneThread"/>. The clock moves only while the engine has nothing to do.</summary>
    public static void Run(Func<SharedRig, Task> test, bool joins = true, IReplicaHost? replicas = null)
    {
        ManualTimeProvider time = new();
        OneThread.Run(
            async () =>
            {
                await using SharedRig rig = await StartAsync(time, clockOver: null, joins, replicas);
                await test(rig);
            },
            time);
    }

    private static async Task<SharedRig> StartAsync(
        ManualTimeProvider time, Func<TimeProvider, TimeProvider>? clockOver, bool joins = true, IReplicaHost? replicas = null)
    {
        SharedRig rig = new(time);
        rig.Store = await SqlMetadataStore.OpenInMemoryAsync(rig.Time, CancellationToken.None);
        rig.Metadata = FaultyMetadata.Over(rig.Store);
        BrokerPorts ports = new(
            (IMetadataStore)(object)rig.Metadata, rig.Objects, new NoLogDevice(), clockOver?.Invoke(rig.Time) ?? rig.Time, new CountingRandom(),
            rig._metrics, rig.Log)
        {
            Replicas = replicas,
        };

        // With a manual clock, retention can keep its usual interval.
        rig.Broker = await LocalBroker.StartSharedAsync(ports, EngineRig.Options with { Lifecycle = new() }, Membership, CancellationToken.None);
        await (joins ? rig.Broker.JoinAsync(new Dictionary<string, string>(), CancellationToken.None) : Task.CompletedTask);
        return rig;
    }

    /// <summary>Creates topic <c>t</c> with one partition, and waits until this process leads it.</summary>
    public async Task<TopicPartition> LeadAsync()
    {
        Task<TopicDescription> creating = Broker.TopicAdmin.CreateAsync("t", 1, Durability.Object, TopicConfig.Default, CancellationToken.None);
        await AdvanceUntilAsync(() => creating.IsCompleted);
        TopicPartition partition = new((await creating).Id, 0);
        await AdvanceUntilAsync(() => Broker.Partitions.Describe(partition).Online);
        return partition;
    }

    /// <summary>Lets another process take a partition, and waits until this one notices.</summary>
    /// <returns>The session of the other process.</returns>
    public async Task<Session> MoveAsync(TopicPartition partition)
    {
        Session other = new(Guid.NewGuid(), "b", new Dictionary<string, string>());
        await Store.RegisterSessionAsync(other, TimeSpan.FromMinutes(5), CancellationToken.None);
        HeldLease held = new(partition, Broker.Partitions.Describe(partition).LeaderEpoch);
        await Store.ReleaseLeasesAsync(Broker.Server.Incarnation, [held], other.Incarnation, TimeSpan.FromMinutes(1), CancellationToken.None);
        (await Store.TakeLeasesAsync(other.Incarnation, [held], CancellationToken.None)).Count.ShouldBe(1);
        await AdvanceUntilAsync(() => !Broker.Partitions.Describe(partition).Online);
        return other;
    }

    /// <summary>Advances the clock step by step until a condition is true.</summary>
    public Task<TimeSpan> AdvanceUntilAsync(Func<bool> condition) => AdvanceUntilAsync(() => Task.FromResult(condition()));

    /// <summary>Advances the clock step by step until a condition is true.</summary>
    /// <returns>The time by which the clock has advanced.</returns>
    public async Task<TimeSpan> AdvanceUntilAsync(Func<Task<bool>> condition, int stepMs = 50)
    {
        TimeSpan time = TimeSpan.Zero;
        if (SynchronizationContext.Current is OneThread)
        {
            long began = Time.GetTimestamp();
            await OneThread.UntilAsync(condition, stepMs);
            return Time.GetElapsedTime(began);
        }
        await Eventually.TrueAsync(async () =>
        {
            bool isTrue = await condition();
            if (!isTrue)
            {
                Time.Advance(TimeSpan.FromMilliseconds(stepMs));
                time += TimeSpan.FromMilliseconds(stepMs);
            }
            return isTrue;
        });
        return time;
    }

    /// <summary>The current value of a gauge.</summary>
    public long Read(string gauge) => Gauges.Read(_metrics, gauge);

    /// <summary>Appends a batch with one record.</summary>
    public Task<AppendResult> Append(TopicPartition partition, long producer = -1, int sequence = -1)
    {
        byte[] batch = EngineRig.Batch(["v"], producer, sequence);
        return Broker.AppendBatch(partition, batch, Acks.All);
    }

    public async ValueTask DisposeAsync()
    {
        await Broker.DisposeAsync();
        await Store.DisposeAsync();
        _metrics.Dispose();
    }

    private sealed class CountingRandom : IRandomSource
    {
        private int _next;

        // Ids must not repeat, because each failed upload leaves a tombstone for its id.
        public void Fill(Span<byte> destination)
        {
            int next = Interlocked.Increment(ref _next);
            destination.Fill((byte)next);
            destination[0] ^= (byte)(next >> 8);
            destination[1] ^= (byte)(next >> 16);
        }
    }
}
