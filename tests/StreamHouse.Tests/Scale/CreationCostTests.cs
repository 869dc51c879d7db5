using Microsoft.Data.Sqlite;
using SQLitePCL;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Schemas;
using StreamHouse.Contracts.Topics;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Parsing;
using StreamHouse.Schemas.Model;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Rules;
using StreamHouse.Services.Security.Users;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Leases;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Scale;

/// <summary>One more of a kind costs the same among ten times as many, for its server and for one that follows the metadata.</summary>
public sealed class CreationCostTests(ITestOutputHelper output)
{
    private const int Few = 60;
    private const int Measured = 10;

    [Fact]
    public void Topics() => Compare(static (rig, number) => rig.CreateTopicAsync($"app.t{number}"));

    [Fact]
    public void Queues() => Compare(static async (rig, number) =>
    {
        await rig.Broker.Cluster.ChangeGroupSettingsAsync($"g{number}", new Dictionary<string, string?> { [QueueRules.StartName] = "earliest" }, Ct);
        await rig.Broker.Queues.CreateAsync($"g{number}", rig.Broker.Topics.Find("t")!.Id, Ct);
    });

    [Fact]
    public void Groups() => Compare(static async (rig, number) =>
    {
        (IGroupCoordinator groups, string group) = (rig.Broker.Groups, $"g{number}");
        JoinResult joined = await groups.JoinAsync(GroupRig.Request(instance: "one") with { Group = group, SessionTimeout = TimeSpan.FromMinutes(5) }, Ct);
        MemberIdentity member = GroupRig.Identity(joined, "one");
        await groups.SyncAsync(new SyncRequest { Group = group, Member = member, Assignments = [new(joined.MemberId, new byte[10])] }, Ct);
        (await groups.CommitOffsetsAsync(group, member, [new(new(rig.Broker.Topics.Find("t")!.Id, 0), 0)], Ct)).ShouldBe([BrokerErrorCode.None]);
    });

    [Fact]
    public void Schemas() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        SchemaParser parser = new();
        using CatalogKeeper keeper = new((ISchemaStore)rig.Store, new(), isShared: true, TimeProvider.System);
        using CatalogKeeper follower = new((ISchemaStore)rig.Store, new(), isShared: true, TimeProvider.System);

        await CompareAsync((SqlMetadataStore)rig.Store, async number =>
        {
            SchemaSource source = new(SchemaFormat.Avro, $$"""{"type":"record","name":"R{{number}}","fields":[{"name":"a","type":"int"}]}""", []);
            await keeper.ChangeAsync(
                (catalog, changes) => new Registry.Changes.Registration(catalog, $"s{number}", 0)
                    .Register(changes, parser.Parse(catalog, source, normalize: false), default, new(parser, TimeProvider.System)),
                Ct);
            (await follower.ReadAsync()).Versions.Count.ShouldBe(number + 1);
        });
    });

    [Fact]
    public void Topics_of_a_fleet() => SharedRig.Run(rig => CompareAsync(
        rig.Store, number => rig.Broker.TopicAdmin.CreateAsync($"app.t{number}", 4, Durability.Object, TopicConfig.Default, Ct)));

    [Fact]
    public void Quorum_topics() => SharedRig.Run(
        rig => CompareAsync(rig.Store, async number =>
        {
            TopicDescription topic = await CreateQuorumAsync(rig, $"app.t{number}");
            rig.Broker.Partitions.Describe(topic.Id).ShouldAllBe(partition => partition.Online);
        }),
        replicas: new LoneReplicaHost());

    [Theory]
    [InlineData(Durability.Object)]
    [InlineData(Durability.Quorum)]
    public void Deleted_topics(Durability durability)
    {
        LoneReplicaHost host = new();
        SharedRig.Run(
            rig => CompareAsync(rig.Store, async number =>
            {
                await CreateAsync(rig, $"app.t{number}");
                await rig.Broker.TopicAdmin.DeleteAsync((await CreateAsync(rig, $"app.gone{number}")).Id, Ct);
                await rig.AdvanceUntilAsync(() => host.Running == (durability == Durability.Quorum ? 2 * (number + 1) : 0));
            }),
            replicas: host);

        Task<TopicDescription> CreateAsync(SharedRig rig, string name) => durability == Durability.Quorum
            ? CreateQuorumAsync(rig, name) : rig.Broker.TopicAdmin.CreateAsync(name, 2, durability, TopicConfig.Default, Ct);
    }

    [Fact]
    public void Deleted_topics_of_one_server() => Compare(static async (rig, number) =>
    {
        await rig.CreateTopicAsync($"app.t{number}");
        await rig.Broker.TopicAdmin.DeleteAsync((await rig.CreateTopicAsync($"app.gone{number}")).Id, Ct);
    });

    [Theory]
    [InlineData("ACL")]
    [InlineData("user")]
    [InlineData("quota")]
    public void Rules(string kind) => OneThread.Simulate(async () =>
    {
        await using SqlMetadataStore store = await SqlMetadataStore.OpenInMemoryAsync(TimeProvider.System, Ct);
        using RuleKeeper keeper = new(store);
        using RuleKeeper follower = new(store);
        var model = User.WithPassword("model", "a password");

        // The journal is full from the start, and each change then removes one of its rows.
        for (int i = 0; i <= SettingJournal.VersionsMax; i++)
        {
            await keeper.ChangeAsync((_, changes) => changes.Put(model), Ct);
        }
        await CompareAsync(store, ChangeAsync, growthPercent: 20);

        (follower.Current.Acls.All.Count + follower.Current.Users.Count + follower.Current.Quotas.All.Count).ShouldBe((10 * Few) + 1);

        async Task ChangeAsync(int number)
        {
            await keeper.ChangeAsync((_, changes) => Put(changes, $"n{number}", number), Ct);
            await follower.ReadAsync(Ct);
        }

        void Put(RuleChanges changes, string name, int number)
        {
            Action put = kind switch
            {
                "ACL" => () => changes.Put(SecuredRig.Allow(name, AclOperation.Read, ResourceType.Topic, name)),
                "user" => () => changes.Put(model with { Name = name, Id = new Guid(number + 1, 0, 0, new byte[8]) }),
                _ => () => changes.Put(new Quota(new(name), new Dictionary<string, double> { [QuotaKind.FetchedBytes.Name] = 1 })),
            };
            put();
        }
    });

    private static async Task<TopicDescription> CreateQuorumAsync(SharedRig rig, string name) =>
        (await rig.Broker.TopicAdmin.CreateAsync(name, 2, Durability.Quorum, TopicConfig.Default, new ReplicaRequest(1), dryRun: false, Ct)).Topic;

    private void Compare(Func<EngineRig, int, Task> create) => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Groups = new() { InitialRebalanceDelay = TimeSpan.Zero } });
        await rig.CreateTopicAsync();
        await CompareAsync((SqlMetadataStore)rig.Store, number => create(rig, number));
    });

    // A change of a sorted tree copies one path. That shows where little else is allocated.
    private async Task CompareAsync(SqlMetadataStore store, Func<int, Task> create, int growthPercent = 10)
    {
        (long steps, int created, ClusterView view) = (0, 0, ClusterView.Unknown);
        await store.Executor.WriteAsync(CountSteps, Ct);

        (long Steps, long Bytes) few = await MeasureAsync(Few), many = await MeasureAsync(10 * Few);

        output.WriteLine($"Instructions of SQLite and allocated bytes: {few} among {Few}, and {many} among {10 * Few}");
        many.Steps.ShouldBeInRange(1, few.Steps * 11 / 10, "instructions of SQLite");
        many.Bytes.ShouldBeLessThan(few.Bytes * (100 + growthPercent) / 100, "allocated bytes");

        // The cheapest of several counts, because collections grow in steps.
        async Task<(long, long)> MeasureAsync(int count)
        {
            List<(long Steps, long Bytes)> costs = [];
            while (created < count)
            {
                (long stepsBefore, long bytesBefore) = (steps, GC.GetAllocatedBytesForCurrentThread());
                await create(created++);
                ClusterChanges changes = await store.ReadChangesAsync(view.Version, Ct);
                view = view.Apply(changes);
                costs.Add((steps - stepsBefore, GC.GetAllocatedBytesForCurrentThread() - bytesBefore));
            }
            return (costs[^Measured..].Min(cost => cost.Steps), costs[^Measured..].Min(cost => cost.Bytes));
        }

        bool CountSteps(SqlSession session)
        {
            raw.sqlite3_progress_handler(((SqliteConnection)session.Connection).Handle, 1, _ => Continue(), null);
            return true;
        }

        int Continue()
        {
            steps++;
            return 0;
        }
    }
}
