using StreamHouse.Client;
using StreamHouse.Hosting;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Clusters;

/// <summary>What a fleet can do works on a cluster too.</summary>
[Full]
public sealed class ClusterFeatureTests
{
    private const string Topic = TestCluster.Topic;

    private static readonly string[] Admin = ["Security:CreateAdmin=true", "Security:AdminPassword=admin-secret"];

    [Theory]
    [InlineData(RecordDurability.Object)]
    [InlineData(RecordDurability.Quorum)]
    public async Task A_group_continues_on_another_node_after_the_offsets_of_a_transaction(RecordDurability durability)
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync(durability);
        await using StreamHouseClient one = cluster.Connect("b");
        await using StreamHouseClient other = cluster.Connect("c");
        await using Producer producer = one.CreateProducer(new() { TransactionalId = "copier", Linger = TimeSpan.Zero });
        await producer.InitTransactionsAsync();

        await using (ProducerTransaction transaction = await producer.BeginTransactionAsync())
        {
            await producer.SendAsync(Topic, default, "committed"u8.ToArray());
            await transaction.SendOffsetsAsync("readers", [new(Topic, 0, 2)]);
            await transaction.CommitAsync();
        }

        await using Consumer member = other.CreateConsumer(new() { Group = "readers" });
        member.Subscribe([Topic]);
        (await TestCluster.ReadAsync(member, 2)).ShouldBe(["record-2", "committed"]);
        await member.CommitAsync();
        (await one.Admin.FetchGroupOffsetsAsync("readers")).Single().Offset.ShouldBeGreaterThanOrEqualTo(4);

        // People see one name for a node. A refusal may have moved the calls of the first client to another one.
        await using StreamHouseClient fresh = cluster.Connect("b");
        ServerStatus status = await fresh.Admin.GetStatusAsync();
        (status.Name, status.Kind, status.Mode).ShouldBe(("b", "cluster", "distributed"));
        string log = string.Join('\n', cluster.Site.LogOf("b").All);
        log.ShouldContain("This is node 'b'");
        log.ShouldNotMatch(@"(Node|replicas on) \d{4,} ");
    }

    [Theory]
    [InlineData(RecordDurability.Object)]
    [InlineData(RecordDurability.Quorum)]
    public async Task Compaction_keeps_the_last_value_and_retention_removes_old_records(RecordDurability durability)
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        cluster.Site.Shared.AddRange(["Compaction:Interval=200ms", "Compaction:DirtyBytesMin=0", "Lifecycle:RetentionInterval=200ms"]);
        cluster.Site.Shared.Add("LocalUploads:FlushInterval=100ms");
        await cluster.FoundAsync(durability);
        await using StreamHouseClient client = cluster.Connect("b");
        Dictionary<string, string> compacted = new() { ["cleanup.policy"] = "compact", ["min.cleanable.dirty.ratio"] = "0" };
        await client.Admin.CreateTopicAsync(new("prices") { Partitions = 1, Config = compacted, Durability = durability });
        await using Producer producer = client.CreateProducer(new() { Linger = TimeSpan.Zero });

        await producer.SendAsync("prices", "tea"u8.ToArray(), "old"u8.ToArray());
        await producer.SendAsync("prices", "tea"u8.ToArray(), "new"u8.ToArray());
        await client.Admin.AlterTopicAsync(Topic, new() { SetConfig = new Dictionary<string, string> { ["retention.ms"] = "1" } });

        await Eventually.TrueAsync(async () => (await client.Admin.ListOffsetsAsync(Topic, OffsetSpec.Earliest))[0].Offset == 3);
        await Eventually.TrueAsync(async () =>
        {
            await using Consumer consumer = client.CreateConsumer();
            consumer.Assign("prices", ConsumerStart.Earliest);
            return await TestCluster.ReadAsync(consumer, 1) is ["new"];
        });
    }

    [Theory]
    [InlineData(RecordDurability.Object)]
    [InlineData(RecordDurability.Quorum)]
    public async Task An_API_server_serves_without_a_folder_and_knows_the_logins(RecordDurability durability)
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        cluster.Login = new() { User = "admin", Password = "admin-secret" };
        cluster.Site.Shared.AddRange(Admin);
        await cluster.FoundAsync(durability);

        await cluster.StartAsync("api", "Role=Api", "Security:CreateAdmin");

        await cluster.ShouldServeAsync("api");
        Directory.Exists(cluster.Site.PathOf("api")).ShouldBeFalse();
        await using StreamHouseClient anonymous = new(cluster["api"].Endpoints.Grpc);
        (await Should.ThrowAsync<StreamHouseException>(anonymous.Nodes.ListAsync())).Code.ShouldBe(StreamHouseErrorCode.Unauthenticated);
    }

    [Fact]
    public async Task A_refused_start_does_not_reset_the_admin()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        cluster.Login = new() { User = "admin", Password = "admin-secret" };
        cluster.Site.Shared.AddRange(Admin);
        await cluster.FoundAsync();
        string[] reset = ["Role=Api", "Security:ResetAdmin=true", "Security:AdminPassword=other-secret", "Cluster:SessionTimeToLive=17s"];

        await cluster.ShouldRefuseAsync("api", reset, ExitCode.InvalidConfiguration, "SessionTimeToLive");

        await cluster.StopAsync("a");
        await cluster.StartAsync("a");
        await cluster.ShouldServeAsync("a");
    }

    [Theory]
    [InlineData(RecordDurability.Object)]
    [InlineData(RecordDurability.Quorum)]
    public async Task Nodes_and_engines_share_the_peer_port_with_TLS_and_a_node_without_a_certificate_stays_out(RecordDurability durability)
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        using TestAuthority authority = new(cluster.Site.PathOf(), "authority") { Address = System.Net.IPAddress.Loopback };
        (string certificate, string key) = authority.Issue("node");
        cluster.Site.Shared.AddRange(
            [$"Peers:TlsCertificatePath={certificate}", $"Peers:TlsKeyPath={key}", $"Peers:TlsAuthorityPath={authority.Path}"]);
        await cluster.FoundAsync(durability);
        await cluster.StartAsync("api", "Role=Api");

        // An API server leads nothing, so its engine must call another.
        await cluster.ShouldServeAsync("api");

        await cluster.ShouldRefuseAsync(
            "d", ["Peers:TlsCertificatePath", "Peers:TlsKeyPath", "Peers:TlsAuthorityPath", "StartTimeout=1s"], ExitCode.DataFolderUnusable,
            "Peers:TlsCertificatePath");
        await cluster.AwaitNodesAsync("a", nodes => nodes is { Nodes.Count: 3, VotersLive: 3 });
    }

    [Fact]
    public async Task Objects_go_to_the_bucket_and_a_node_without_it_is_refused()
    {
        using S3Mock bucket = new();
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        cluster.Site.Shared.AddRange(ClusterSite.SettingsOf(bucket));
        await cluster.FoundAsync();

        await cluster.ShouldRefuseAsync("b", ["S3:Bucket"], ExitCode.InvalidConfiguration, "bucket");
        await cluster.StartAsync("b");

        await cluster.ShouldServeAsync("b");
        bucket.Keys.ShouldContain(key => key.EndsWith(".seg", StringComparison.Ordinal));
        Directory.GetFiles(cluster.Site.PathOf(), "*.seg", SearchOption.AllDirectories).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_single_server_grows_into_a_cluster_with_its_records_users_and_offsets()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        cluster.Login = new() { User = "admin", Password = "admin-secret" };
        StreamHouseServer single = await cluster.StartAsync("a", [.. TestCluster.Unified, .. Admin]);
        await cluster.CreateTopicAsync();
        await using (StreamHouseClient before = cluster.Connect("a"))
        {
            (await before.Admin.GetTopicAsync(Topic)).Topic.Durability.ToString().ShouldBe("Local");
            await before.Security.AddUserAsync("alice", "alice-secret");
            await before.Admin.CommitGroupOffsetsAsync("readers", [new(Topic, 0, 2)]);
        }
        await single.StopAsync();

        await cluster.StartAllAsync("a", "b", "c");

        await cluster.AwaitWholeAsync("b");
        await cluster.AwaitReplicasAsync("b", "a", "b", "c");
        await cluster.StopAsync("a");
        await cluster.ShouldServeAsync("b");
        await using StreamHouseClient after = cluster.Connect("c");
        (await after.Admin.FetchGroupOffsetsAsync("readers")).Single().Offset.ShouldBe(2);
        (await after.Security.ListUsersAsync()).Select(user => user.Name).ShouldBe(["admin", "alice"], ignoreOrder: true);
    }
}
