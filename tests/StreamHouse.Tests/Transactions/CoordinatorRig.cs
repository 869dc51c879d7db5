using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Topics;
using StreamHouse.Broker.Transactions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Transactions;

/// <summary>Real coordinators over real SQL metadata. Markers go to a list, and scans run only when a test asks.</summary>
public abstract class CoordinatorRig : IAsyncLifetime
{
    protected const string Id = "x";

    private readonly List<TransactionCoordinator> _coordinators = [];
    private TopicDescription _topic = null!;
    private long _lastProducerId;

    protected static TimeSpan Minute => TimeSpan.FromMinutes(1);

    protected ManualTimeProvider Clock { get; } = new();

    protected BrokerMetrics Metrics { get; } = new();

    /// <summary>The metadata without injected faults.</summary>
    protected SqlMetadataStore Store { get; private set; } = null!;

    /// <summary>The markers that partitions have received, with the numbers of the partitions.</summary>
    protected ConcurrentQueue<(int Partition, TransactionMarker Marker)> Markers { get; } = [];

    /// <summary>Runs before a marker is written. It may wait or throw.</summary>
    protected Func<TopicPartition, CancellationToken, Task>? BeforeMarker { get; set; }

    private protected FaultyMetadata Metadata { get; private set; } = null!;

    private protected GroupCoordinator Groups { get; private set; } = null!;

    private protected TransactionCoordinator Coordinator { get; set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Store = await SqlMetadataStore.OpenInMemoryAsync(Clock, Ct);
        Metadata = FaultyMetadata.Over(Store);
        _topic = new TopicDescription(new TopicId(Guid.NewGuid()), "t", 4, Durability.Local, TopicConfig.Default, Clock.GetUtcNow());
        await Store.CreateTopicAsync(_topic, Ct);
        TopicCatalog topics = new(Clock);
        topics.Put(_topic);
        Groups = new GroupCoordinator(
            (IMetadataStore)(object)Metadata, topics, new GroupOptions { InitialRebalanceDelay = TimeSpan.Zero }, Clock, new SystemRandomSource(),
            Metrics, NullLogger<GroupCoordinator>.Instance);
        Coordinator = AddCoordinator(new TransactionOptions());
    }

    public async ValueTask DisposeAsync()
    {
        foreach (TransactionCoordinator coordinator in _coordinators)
        {
            await coordinator.DisposeAsync();
        }
        await Groups.DisposeAsync();
        await Store.DisposeAsync();
        Metrics.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static async Task ShouldFailAsync(Task call, BrokerErrorCode code) =>
        (await call.ShouldThrowAsync<BrokerException>()).Code.ShouldBe(code);

    protected TopicPartition Partition(int number) => new(_topic.Id, number);

    protected Task<ProducerIdentity> InitAsync(ProducerIdentity? present = null) => Coordinator.InitAsync(Id, Minute, present, Ct);

    protected Task AddAsync(ProducerIdentity producer, params int[] partitions) =>
        Coordinator.AddPartitionsAsync(Id, producer, [.. partitions.Select(Partition)], Ct);

    protected Task<ProducerIdentity> EndAsync(ProducerIdentity producer, bool commits, bool bumpsEpoch = false) =>
        Coordinator.EndAsync(Id, producer, commits, bumpsEpoch, Ct);

    /// <summary>Starts a new producer, and a transaction with partition 0.</summary>
    protected async Task<ProducerIdentity> BeginAsync()
    {
        ProducerIdentity producer = await InitAsync();
        await AddAsync(producer, 0);
        return producer;
    }

    /// <summary>Commits with a marker that does not arrive until the result is completed.</summary>
    protected async Task<TaskCompletionSource> CommitSlowlyAsync(ProducerIdentity producer)
    {
        TaskCompletionSource held = new();
        BeforeMarker = (_, ct) => held.Task.WaitAsync(ct);
        await AfterWaitAsync(EndAsync(producer, commits: true));
        BeforeMarker = null;
        return held;
    }

    /// <summary>Advances the clock until a call ends.</summary>
    protected async Task AfterWaitAsync(Task call)
    {
        await Eventually.TrueAsync(() =>
        {
            Clock.Advance(TimeSpan.FromSeconds(call.IsCompleted ? 0 : 1));
            return call.IsCompleted;
        });
        await call;
    }

    /// <summary>Adds an offset of partition 0 for the group <c>g</c>.</summary>
    protected async Task<BrokerErrorCode> StageAsync(ProducerIdentity producer, long offset, MemberIdentity? member = null) =>
        (await Coordinator.CommitOffsetsAsync(new TransactionalCommit(Id, producer, "g", member, [new OffsetCommit(Partition(0), offset)]), Ct))[0];

    /// <summary>The offset of the group <c>g</c> in partition 0, and whether it is stable.</summary>
    protected async Task<(long? Offset, bool IsStable)> OffsetAsync()
    {
        StableOffsets found = await Coordinator.FetchStableOffsetsAsync("g", [Partition(0)], Ct);
        return (found.Offsets.SingleOrDefault()?.Offset, found.Unstable.Count == 0);
    }

    protected async Task<StoredTransaction> StoredAsync() => (await Store.FindTransactionAsync("", Id, Ct))!;

    /// <summary>Changes the stored row directly.</summary>
    protected async Task ChangeAsync(Func<StoredTransaction, StoredTransaction> change)
    {
        StoredTransaction row = await StoredAsync();
        await Store.TryChangeTransactionAsync("", new TransactionChange(row, change(row) with { Version = row.Version + 1 }), Ct);
    }

    protected async Task ScanAsync(int passes = 1)
    {
        for (int i = 0; i < passes; i++)
        {
            await Coordinator.Scan.RunOnceAsync(Ct);
        }
    }

    /// <summary>Starts the coordinator of another process.</summary>
    private protected TransactionCoordinator AddCoordinator(TransactionOptions? options = null)
    {
        TransactionServices services = new(
            (IMetadataStore)(object)Metadata, "", options ?? new(), Clock, Metrics,
            new BackgroundLoops(Metrics.BackgroundLoopFailed, Clock, NullLogger.Instance), NullLogger.Instance);
        _coordinators.Add(new TransactionCoordinator(
            services, new TransactionShards(Groups, _ => null, cluster: null, servesAll: false), new OpenPartitions(Store, _ => null), Groups, Find,
            WriteAsync, _ => Task.FromResult(Interlocked.Increment(ref _lastProducerId))));
        return _coordinators[^1];
    }

    private TopicDescription? Find(TopicId id) => id == _topic.Id ? _topic : null;

    private async Task WriteAsync(TopicPartition partition, TransactionMarker marker, CancellationToken ct)
    {
        await (BeforeMarker?.Invoke(partition, ct) ?? Task.CompletedTask);
        Markers.Enqueue((partition.Partition, marker));
    }
}
