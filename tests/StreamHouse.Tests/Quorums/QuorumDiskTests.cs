using StreamHouse.Client;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Quorums;

[Full]
public sealed class QuorumDiskTests
{
    [Fact]
    public async Task A_parked_object_lies_on_as_many_disks_as_a_majority_of_the_replicas()
    {
        using S3Mock bucket = new();
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        cluster.Site.Shared.AddRange([.. ClusterSite.SettingsOf(bucket), "LocalUploads:FlushInterval=1s"]);
        await cluster.StartAllAsync("a", "b", "c");
        bucket.Habit = _ => S3Mock.Error(403, "AccessDenied");

        await cluster.CreateTopicAsync();
        await cluster.AwaitReplicasAsync("a", "a", "b", "c");

        await Eventually.TrueAsync(() => CountCopies().Any());
        await Eventually.TrueAsync(() => CountCopies().Min() >= 2);

        IEnumerable<int> CountCopies() =>
            Directory.GetFiles(cluster.Site.PathOf(), "*.seg", SearchOption.AllDirectories).GroupBy(Path.GetFileName).Select(copies => copies.Count());
    }

    [Fact]
    [Long("The simulation has the same incident.")]
    public async Task Followers_with_full_disks_do_not_block_the_other_partitions_of_their_leader()
    {
        Assert.SkipWhen(new DriveInfo(Path.GetTempPath()).AvailableFreeSpace >= 1L << 38, "No setting makes a disk of this size count as full.");
        using S3Mock bucket = new();
        await using TestCluster fleet = QuorumFleets.Create(await PostgresServer.CreateDatabaseAsync(), bucket, "Quorum:PendingBytesMax=65536");
        await fleet.StartAsync("a");
        await using StreamHouseClient client = fleet.Connect("a");
        await client.Admin.CreateTopicAsync(new(TestCluster.Topic) { Partitions = 1, Durability = RecordDurability.Quorum, ReplicationFactor = 1 });
        string full = $"Cluster:ReservedBytes={1L << 40}";
        await Task.WhenAll(fleet.StartAsync("b", full), fleet.StartAsync("c", full));
        await client.Admin.CreateTopicAsync(new("stuck") { Partitions = 1, Durability = RecordDurability.Quorum, ReplicationFactor = 3 });
        await Eventually.TrueAsync(async () => (await client.Replicas.DescribeAsync(new("stuck", 0))).Leader == "a");
        await fleet.ShouldServeAsync("a");
        byte[] value = new byte[100_000];
        new Random(1).NextBytes(value);
        await using Producer producer = client.CreateProducer(new() { Linger = TimeSpan.Zero, DeliveryTimeout = TimeSpan.FromSeconds(10) });

        await Should.ThrowAsync<StreamHouseException>(producer.SendAsync("stuck", default, value).AsTask());

        await fleet.ShouldServeAsync("a");
    }
}
