using StreamHouse.Broker;
using StreamHouse.Broker.Merging;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Security;

namespace StreamHouse.Tests.Remote;

/// <summary>An agent, an API server that appends by reference, and a topic with one partition. Merges run only when a test asks.</summary>
public abstract class ReferenceRig : IAsyncLifetime
{
    private protected ClusterRig Rig { get; private set; } = null!;

    private protected ClusterProcess Agent { get; private set; } = null!;

    private protected ClusterProcess Api { get; private set; } = null!;

    /// <summary>The way of the agent to the objects.</summary>
    private protected FaultyObjectStore AgentObjects { get; private set; } = null!;

    /// <summary>The way of the API server to the objects.</summary>
    private protected FaultyObjectStore ApiObjects { get; private set; } = null!;

    /// <summary>The clock of all servers.</summary>
    private protected JumpingClock Clock { get; } = new();

    protected TopicPartition Partition { get; private set; }

    public async ValueTask InitializeAsync()
    {
        Rig = await ClusterRig.StartAsync();
        Rig.Options = Rig.Options with
        {
            Merging = new MergeOptions { Interval = TimeSpan.FromDays(1), ObjectsMin = 2 },
            Tail = new TailOptions { UntieredBytesMax = 16 << 20, WaitingBytesMax = 1 << 20, WaitTimeout = TimeSpan.FromMinutes(1) },
        };
        Rig.WrapPorts = ports => ports with { Clock = Clock };
        Agent = await Rig.AddAsync("a", objects: AgentObjects = new FaultyObjectStore(Rig.Objects));
        Api = await Rig.AddAsync("api", capacity: 0, objects: ApiObjects = new FaultyObjectStore(Rig.Objects), byReference: true);
        await CreateTopicAsync("t", TopicConfig.Default);
    }

    public async ValueTask DisposeAsync()
    {
        (AgentObjects.InFlight, Agent.Metadata.BeforeCommit) = (null, null);
        await Rig.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>Makes <see cref="Partition"/> that of a new topic.</summary>
    protected async Task CreateTopicAsync(string name, TopicConfig config)
    {
        Partition = new TopicPartition((await Api.Broker.TopicAdmin.CreateAsync(name, 1, null, config, Ct)).Id, 0);
        await UntilLedAsync(Agent);
    }

    /// <summary>Waits until a process leads the partition, above an epoch, and the API server knows that.</summary>
    private protected Task UntilLedAsync(ClusterProcess leader, long above = 0) => Eventually.TrueAsync(async () =>
    {
        await Api.Broker.Cluster.ReadAsync(isFresh: true);
        return leader.Broker.Topics.Find(Partition.Topic) is not null && leader.Broker.Partitions.Describe(Partition) is { Online: true } led
            && led.LeaderEpoch > above && Api.Broker.Cluster.View!.LeaderOf(Partition).Epoch == led.LeaderEpoch;
    });

    /// <summary>Appends a batch with one record of an idempotent producer. Its value is its sequence.</summary>
    protected Task<AppendResult> AppendAsync(int sequence, long producer = 7) => AppendAsync(EngineRig.Batch([$"{sequence}"], producer, sequence));

    protected Task<AppendResult> AppendAsync(string value, Acks acks = Acks.All) => AppendAsync(EngineRig.Batch([value]), acks);

    protected Task<AppendResult> AppendAsync(byte[] batch, Acks acks = Acks.All, LocalBroker? through = null) =>
        Send(batch, slice => (through ?? Api.Broker).Partitions.Append(new AppendRequest(Partition, slice, acks)));

    protected Task<AppendResult> Send(byte[] bytes, Func<BufferSlice, Task<AppendResult>> append)
    {
        SharedBuffer buffer = Api.Broker.Buffers.Rent(bytes.Length);
        bytes.CopyTo(buffer.Span);
        Task<AppendResult> answer = append(new BufferSlice(buffer, 0, bytes.Length));
        buffer.Release();
        return answer.WaitAsync(Eventually.Limit, Ct);
    }

    /// <summary>Reads the log from an offset to its end, as "offset:value".</summary>
    private protected async Task<List<string>> ReadAsync(ClusterProcess from, long offset = 0)
    {
        IPartitions partitions = from.Broker.Partitions;
        long end = (await partitions.FindOffsetAsync(Partition, OffsetQuery.Latest, -1, ReadConsistency.Strong, Ct)).Offset;
        List<string> all = [];
        while (offset < end)
        {
            using FetchResult read = await partitions.FetchAsync(new FetchRequest([new(Partition, offset, 1 << 20)], 1, 1 << 20, TimeSpan.Zero), Ct);
            read.Partitions[0].Bytes.ShouldBeGreaterThan(0, read.Partitions[0].Message);
            offset = EngineRig.Decode(read.Partitions[0], offset, all);
        }
        return all;
    }

    /// <summary>For each slice of the partition: its end offset, and whether it was appended by reference.</summary>
    protected async Task<List<(long, bool)>> SlicesAsync() =>
        [.. (await Rig.Store.ListSegmentsAsync(Partition, 0, 1000, Ct)).Select(r => (r.EndOffset, r.ByReference))];

    /// <summary>Runs a hook in each PUT of a segment. The PUT goes on even if it is cancelled.</summary>
    private protected static void HookPuts(FaultyObjectStore store, Func<string, Task> hook) =>
        store.InFlight = key => SegmentKeys.TryParseObjectId(key, out _) ? hook(key) : Task.CompletedTask;

    /// <summary>Holds the PUTs of segments until the result is completed.</summary>
    private protected static TaskCompletionSource HoldPuts(FaultyObjectStore store)
    {
        TaskCompletionSource open = new(TaskCreationOptions.RunContinuationsAsynchronously);
        HookPuts(store, _ => open.Task.WaitAsync(Ct));
        return open;
    }

    /// <summary>Holds the agent's commits until the result is completed.</summary>
    protected TaskCompletionSource HoldCommits()
    {
        TaskCompletionSource open = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Agent.Metadata.BeforeCommit = _ => open.Task.WaitAsync(Ct);
        return open;
    }

    protected Task UntilSequencedAsync(long end) => Eventually.TrueAsync(() => Agent.Broker.Partitions.Describe(Partition).LogEndOffset == end);
}
