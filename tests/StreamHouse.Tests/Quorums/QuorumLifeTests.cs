using StreamHouse.Client;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Quorums;

/// <summary>Servers come and go. Nothing is uploaded, so only the replicas have the records.</summary>
[Full]
public sealed class QuorumLifeTests
{
    private const string Topic = TestCluster.Topic;
    private static readonly TopicPartition Partition = new(Topic, 0);

    [Fact]
    public async Task Records_survive_a_cold_start_and_a_new_disk_on_each_node()
    {
        await using TestCluster cluster = Create();
        await cluster.StartAllAsync("a", "b", "c");
        await cluster.CreateTopicAsync();
        await cluster.StopAllAsync();
        await cluster.StartAllAsync("a", "b", "c");

        foreach (string name in cluster.Site.Seeds)
        {
            await cluster.StopAsync(name);
            Directory.Delete(cluster.Site.PathOf(name, "replicas"), recursive: true);
            await cluster.StartAsync(name);
            await cluster.AwaitReplicasAsync(name, "a", "b", "c");
            await cluster.ShouldServeAsync(name);
        }
    }

    [Fact]
    public async Task A_node_has_left_only_when_its_successor_votes()
    {
        await using TestCluster cluster = Create();
        await cluster.FoundAsync(RecordDurability.Quorum);
        await cluster.StartAllAsync("d", "e");
        await using StreamHouseClient client = cluster.Connect("b");

        await client.Nodes.ReplaceAsync("a", "e");
        await cluster["a"].Completion.WaitAsync(Eventually.Limit);

        (await client.Replicas.DescribeAsync(Partition)).Replicas.Select(r => r.Agent).ShouldBe(["b", "c", "e"], ignoreOrder: true);
        await cluster.ShouldServeAsync("d");
    }

    [Fact]
    [Long("It waits for real timeouts.")]
    public async Task A_fleet_changes_the_factor_under_appends_and_replaces_an_absent_agent_unless_too_many_are_missing()
    {
        using S3Mock bucket = new();
        await using TestCluster fleet = await CreateFleetAsync(bucket, "Quorum:ReplaceAfter=5s");
        await fleet.StartAllAsync("a", "b", "c", "d", "e");
        await fleet.CreateTopicAsync(RecordDurability.Quorum);
        await using StreamHouseClient client = fleet.Connect("a");
        foreach ((int asked, int given) in new[] { (1, 1), (4, 5), (2, 3) })
        {
            (await client.Replicas.SetFactorAsync(Topic, asked)).ShouldBe(given);
            Task moved = fleet.AwaitPartitionAsync("a", p => p.State == ReplicationState.Active && p.Replicas.Count(r => r.IsInSync) == given);
            while (!moved.IsCompleted)
            {
                await fleet.WriteAsync("a");
            }
            await moved;
        }
        await client.Replicas.MoveAsync(Partition, ["c", "a", "b"]);
        await fleet.AwaitReplicasAsync("a", "a", "b", "c");
        await client.Admin.CreateTopicAsync(new("everywhere") { Partitions = 1, Durability = RecordDurability.Quorum, ReplicationFactor = 5 });

        await fleet.StopAsync("e");
        await fleet.StopAsync("c");
        await Eventually.TrueAsync(() => "abd".Any(name => fleet.Site.LogOf($"{name}").All.Any(line => line.Contains("2 of 5 servers"))));
        (await client.Replicas.DescribeAsync(Partition)).Replicas[0].Agent.ShouldBe("c");
        await fleet.StartAsync("e");

        await fleet.AwaitPartitionAsync("a", p => p is { State: ReplicationState.Active, Replicas.Count: 3 } && p.Replicas.All(r => r.IsInSync));
        await fleet.ShouldServeAsync("d");
    }

    [Fact]
    public async Task After_a_lost_majority_the_survivors_records_return_and_an_open_transaction_is_aborted()
    {
        using S3Mock bucket = new();
        await using TestCluster fleet = await CreateFleetAsync(bucket);
        await fleet.FoundAsync(RecordDurability.Quorum);
        await using StreamHouseClient client = fleet.Connect("a");
        await using Producer producer = client.CreateProducer(new() { TransactionalId = "open", Linger = TimeSpan.Zero });
        await producer.InitTransactionsAsync();
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync();
        (await Should.ThrowAsync<StreamHouseException>(client.Replicas.RecoverAsync(Partition, dryRun: false)))
            .Code.ShouldBe(StreamHouseErrorCode.ElectionNotNeeded);
        await fleet.StopAsync("b");
        await producer.SendAsync(Topic, default, "never committed"u8.ToArray());
        await fleet.StopAsync("c");
        await fleet.AwaitPartitionAsync("a", p => p.State == ReplicationState.Offline);

        RecoveryInfo plan = await client.Replicas.RecoverAsync(Partition, dryRun: true);
        (plan.Survivor, plan.TieredEndOffset, plan.EndOffset, plan.Missing.Count).ShouldBe(("a", 0, 4, 2));
        await client.Replicas.RecoverAsync(Partition, dryRun: false);

        await Should.ThrowAsync<StreamHouseException>(transaction.CommitAsync());
        await using Producer next = client.CreateProducer(new() { Linger = TimeSpan.Zero });
        await next.SendAsync(Topic, default, "next"u8.ToArray());

        // The old group has a majority again, but it is fenced.
        await fleet.StartAllAsync("b", "c");
        await fleet.AwaitReplicasAsync("a", "a", "b", "c");
        await fleet.StopAsync("a");
        await using StreamHouseClient other = fleet.Connect("b");
        await using Consumer consumer = other.CreateConsumer();
        consumer.Assign(Topic, ConsumerStart.Earliest);
        (await TestCluster.ReadAsync(consumer, 4)).ShouldBe(["record-0", "record-1", "record-2", "next"]);
    }

    [Fact]
    public async Task One_server_becomes_three_loses_two_and_recovers()
    {
        await using TestCluster cluster = Create();
        await cluster.RunSingleServerAsync(drains: false);
        await cluster.StartAllAsync("a", "b", "c");
        await cluster.AwaitReplicasAsync("a", "a", "b", "c");
        await cluster.AwaitWholeAsync("a");
        await cluster.StopAsync("a");
        await cluster.WriteAsync("b");
        await cluster.StopAllAsync();
        cluster.Site.Wipe("a");
        cluster.Site.Wipe("b");

        await cluster.RecoverAsync("c");
        await cluster.StartAllAsync("a", "b", "c");
        await using StreamHouseClient client = cluster.Connect("a");
        RecoveryInfo kept = await client.Replicas.RecoverAsync(Partition, dryRun: false);

        (kept.Survivor, kept.TieredEndOffset, kept.EndOffset).ShouldBe(("c", 3, 6));
        await cluster.AwaitReplicasAsync("a", "a", "b", "c");
        await cluster.ShouldServeAsync("b");
    }

    [Fact]
    public async Task A_default_factor_grows_with_the_fleet_and_bad_input_changes_nothing()
    {
        using S3Mock bucket = new();
        await using TestCluster fleet = await CreateFleetAsync(bucket);
        await fleet.StartAsync("plain", "Cluster:HoldsReplicas", "DataDir", "Peers:Port");
        await using StreamHouseClient client = fleet.Connect("plain");
        (await Should.ThrowAsync<StreamHouseException>(client.Admin.CreateTopicAsync(new(Topic) { Durability = RecordDurability.Quorum })))
            .Message.ShouldContain("Cluster:HoldsReplicas");
        await fleet.StartAsync("a");
        (await Should.ThrowAsync<StreamHouseException>(
            client.Admin.CreateTopicAsync(new(Topic) { Durability = RecordDurability.Quorum, ReplicationFactor = 3 })))
            .Code.ShouldBe(StreamHouseErrorCode.InvalidReplicationFactor);
        await fleet.CreateTopicAsync(RecordDurability.Quorum);
        (await Should.ThrowAsync<StreamHouseException>(client.Replicas.MoveAsync(Partition, ["plain"])))
            .Code.ShouldBe(StreamHouseErrorCode.InvalidReplicaAssignment);

        await fleet.StartAllAsync("b", "c");

        await fleet.AwaitReplicasAsync("plain", "a", "b", "c");
        await fleet.StopAsync("a");
        await fleet.ShouldServeAsync("plain");
        await Eventually.TrueAsync(async () => await client.Insight.GetHealthAsync() is { State: FleetHealthState.Degraded } health
            && health.Checks.Any(check => check.Error?.Contains("partitions lack replicas") == true));
    }

    [Fact]
    public async Task Object_topics_that_wait_for_the_bucket_leave_memory_to_quorum_topics()
    {
        using S3Mock bucket = new();
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        cluster.Site.Shared.AddRange([.. ClusterSite.SettingsOf(bucket), "Tail:UntieredBytesMax=16777216", "Tail:WaitTimeout=600s"]);
        await cluster.FoundAsync(RecordDurability.Quorum);
        await using StreamHouseClient client = cluster.Connect("a");
        await client.Admin.CreateTopicAsync(new("stuck") { Partitions = 48, Durability = RecordDurability.Object });
        await using Producer producer = client.CreateProducer(new() { Linger = TimeSpan.Zero });
        byte[] value = new byte[400_000];
        new Random(1).NextBytes(value);
        using HttpClient http = new() { BaseAddress = new Uri(cluster["a"].Endpoints.Http.ToString()) };

        bucket.Habit = _ => S3Mock.Error(403, "AccessDenied");
        Task stuck = Task.WhenAll(Enumerable.Range(0, 48).Select(p => producer.SendAsync("stuck", default, value, partition: p).AsTask()));
        await Eventually.TrueAsync(async () =>
            (await http.GetStringAsync("/metrics")).Split('\n').Any(line => line.Split(' ') is ["streamhouse_append_waiting", not "0"]));

        await cluster.ShouldServeAsync("a");
        bucket.Habit = _ => null;
        await stuck;
    }

    [Fact]
    public async Task A_batch_above_the_limit_of_an_entry_is_refused_and_takes_no_offset()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.FoundAsync(RecordDurability.Quorum);
        await using StreamHouseClient client = cluster.Connect("a");
        await client.Admin.AlterTopicAsync(Topic, new() { SetConfig = new Dictionary<string, string> { ["max.message.bytes"] = "30000000" } });
        await using Producer producer = client.CreateProducer(new() { BatchBytesMax = 20_000_000 });
        byte[] value = new byte[17_000_000];
        new Random(1).NextBytes(value);

        StreamHouseException refusal = await Should.ThrowAsync<StreamHouseException>(producer.SendAsync(Topic, default, value).AsTask());

        refusal.Code.ShouldBe(StreamHouseErrorCode.BatchTooLarge);
        refusal.Message.ShouldContain("a quorum topic accepts");
        await cluster.ShouldServeAsync("a");
    }

    private static TestCluster Create() => TestSite.WithoutUploads.With("ShutdownTimeout=20s").CreateCluster(voters: 3);

    private static async Task<TestCluster> CreateFleetAsync(S3Mock bucket, params string[] settings) =>
        QuorumFleets.Create(await PostgresServer.CreateDatabaseAsync(), bucket, settings);
}
