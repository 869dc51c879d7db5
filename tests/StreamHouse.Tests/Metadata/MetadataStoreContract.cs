using System.Reflection;
using System.Text;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metadata;

internal enum StoreKind { File, Postgres, Raft }

/// <summary>Chooses the store of a contract's tests. Without it, they use SQLite in memory. Only SQLite belongs to the quick tier.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class OnStoreAttribute(StoreKind kind) : Attribute, Xunit.v3.ITraitAttribute
{
    public StoreKind Kind => kind;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => kind == StoreKind.File ? [] : new FullAttribute().GetTraits();
}

/// <summary>Shared helpers of the tests that every metadata store must pass. Each port has its own contract class.</summary>
public abstract class MetadataStoreContract : IAsyncLifetime
{
    private IMetadataStore? _store;
    private TemporaryMetadataFile? _file;
    private SharedNodes? _nodes;

    protected ManualTimeProvider Clock { get; } = new();

    protected IMetadataStore Store => _store!;

    /// <summary>Runs SQL on the store's tables.</summary>
    private protected ISqlExecutor Sql => _nodes?.Sql ?? ((SqlMetadataStore)Store).Executor;

    public async ValueTask InitializeAsync() => _store = GetType().GetCustomAttribute<OnStoreAttribute>()?.Kind switch
    {
        StoreKind.File => await SqlMetadataStore.OpenSqliteAsync((_file = new()).Options, Clock, Ct),
        StoreKind.Postgres => await PostgresStores.OpenAsync(Clock, Ct),
        StoreKind.Raft => await (_nodes = (await TestContext.Current.GetFixture<SharedNodes>())!).ResetAsync(Clock),
        _ => await SqlMetadataStore.OpenInMemoryAsync(Clock, Ct),
    };

    public virtual async ValueTask DisposeAsync()
    {
        await (_nodes?.Nodes.AwaitEqualTablesAsync() ?? ((IAsyncDisposable)Store).DisposeAsync().AsTask());
        _file?.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static Guid Id(int number)
    {
        byte[] bytes = new byte[16];
        Encoding.ASCII.GetBytes("test").CopyTo(bytes, 0);
        BitConverter.GetBytes(number).CopyTo(bytes, 12);
        return new Guid(bytes);
    }

    protected async Task<TopicDescription> CreateTopicAsync(
        string name = "orders", int partitions = 1, Durability durability = Durability.Object, string group = "")
    {
        TopicDescription topic = new(
            new TopicId(Guid.NewGuid()), name, partitions, durability, TopicConfig.OfAgentGroup(group).With("retention.ms", "60000"),
            DateTimeOffset.FromUnixTimeMilliseconds(1_700_000_000_123));
        await Store.CreateTopicAsync(topic, Ct);
        return topic;
    }

    /// <summary>Registers a process of its own agent.</summary>
    protected Task<int> RegisterAsync(Guid incarnation, TimeSpan? timeToLive = null, string? agent = null, string group = "") =>
        Store.RegisterSessionAsync(
            new Session(incarnation, agent ?? $"agent-{incarnation:D}", new Dictionary<string, string>()) { AgentGroup = group }, timeToLive, Ct);

    /// <summary>Takes a lease from its holder, if it has one. Registers the new holder if it has no session.</summary>
    protected async Task<Lease> TakeAsync(TopicPartition partition, Guid holder) =>
        (await Store.TakeFromHolderAsync(partition, holder, Ct)).ShouldNotBeNull();

    protected async Task<Lease> ReadLeaseAsync(TopicPartition partition) =>
        (await Store.ListLeasesAsync(Ct)).Single(l => l.Partition == partition);

    protected static SliceCommit Slice(TopicPartition partition, long epoch, long from, long to, long maxTimestamp = 1000) =>
        new(partition, epoch, from, to, 64, 500, maxTimestamp, to - from, [new LeaderEpochRow(epoch, from)]);

    protected static ObjectCommit Commit(Guid holder, params SliceCommit[] slices) => Commit(Guid.NewGuid(), holder, slices);

    protected static ObjectCommit Commit(Guid objectId, Guid holder, SliceCommit[] slices) =>
        new(objectId, $"cluster/data/{objectId:D}.seg", 4096, holder, slices);

    /// <summary>Creates a topic with one partition, led by <c>Id(1)</c>.</summary>
    protected async Task<Lease> LedPartitionAsync() => (await LedPartitionsAsync(1))[0];

    /// <summary>Creates a topic whose partitions are led by <c>Id(1)</c>.</summary>
    protected async Task<Lease[]> LedPartitionsAsync(int partitions)
    {
        TopicDescription topic = await CreateTopicAsync("led", partitions);
        List<Lease> leases = [];
        for (int i = 0; i < partitions; i++)
        {
            leases.Add(await TakeAsync(new(topic.Id, i), Id(1)));
        }
        return [.. leases];
    }

    /// <summary>Commits one object for each pair of adjacent offsets.</summary>
    protected async Task<Guid[]> CommitRunAsync(Lease lease, params long[] offsets)
    {
        List<Guid> objects = [];
        for (int i = 1; i < offsets.Length; i++)
        {
            ObjectCommit commit = Commit(Id(1), Slice(lease.Partition, lease.Epoch, offsets[i - 1], offsets[i]));
            (await Store.CommitAsync(commit, Ct)).ShouldBe([SliceOutcome.Committed]);
            objects.Add(commit.ObjectId);
        }
        return [.. objects];
    }
}
