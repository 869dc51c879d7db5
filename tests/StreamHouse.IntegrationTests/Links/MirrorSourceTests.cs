using System.Diagnostics;
using System.Net;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using StreamHouse.Client;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Kafka;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;
using MirrorRequest = StreamHouse.Contracts.Mirrors.MirrorRequest;

namespace StreamHouse.IntegrationTests.Links;

/// <summary>Whole servers mirror real sources. librdkafka reads both ends, and must get the same records at the same offsets.</summary>
public sealed class MirrorSourceTests
{
    private const string Topic = "orders";

    private static readonly MirrorRequest Orders = new("east") { Topic = Topic };

    [Theory(DisableParallelization = true)]
    [InlineData(MockCluster.Old)]
    [InlineData(MockCluster.Recent)]
    public async Task A_mirror_of_the_mock_cluster_equals_it_while_leaders_move_and_requests_fail(string version)
    {
        using MockCluster source = new(version);
        source.CreateTopic(Topic, 4);

        // The mock checks no sequence numbers. If a leader moves, an idempotent producer can then report a batch that the mock has never stored.
        using IProducer<string, string?> producer = KafkaRecords.Producer(source.Plain, isIdempotent: false);
        await KafkaRecords.WriteAsync(producer, Topic, 4, 0, 200);
        await using LinkSite site = await LinkSite.StartAsync($"Links:east:Address={source.Address}");
        await site.Mirrors.CreateAsync(Orders, Ct);
        await AwaitOffsetsAsync(site, 200);

        Task writing = KafkaRecords.WriteAsync(producer, Topic, 4, 200, 400);
        source.SetLeader(Topic, 0, 2);
        source.SetLeader(Topic, 1, 3);
        source.PushErrors(ApiKey.Fetch, ErrorCode.NotLeaderForPartition);
        await writing;
        source.Cut(2);
        await AwaitOffsetsAsync(site, 600);
        source.SetLeader(Topic, 3, 2);
        source.SetDown(1);
        await KafkaRecords.WriteAsync(producer, Topic, 4, 600, 100);
        await AwaitOffsetsAsync(site, 700);

        (await ShouldEqualAsync(site.Plain, source.Plain, 4)).Length.ShouldBe(700);
    }

    [Fact]
    public async Task A_promotion_from_a_source_without_a_seal_waits_until_its_ends_stand_still()
    {
        using MockCluster source = new();
        source.CreateTopic(Topic, 3);
        using IProducer<string, string?> producer = KafkaRecords.Producer(source.Plain);
        await KafkaRecords.WriteAsync(producer, Topic, 3, 0, 30);
        await using LinkSite site = await LinkSite.StartAsync($"Links:east:Address={source.Address}", "Regions:StandstillTime=3s");
        await site.Mirrors.CreateAsync(Orders, Ct);
        await AwaitOffsetsAsync(site, 30);

        long promotedAt = Stopwatch.GetTimestamp();
        await site.Mirrors.PromoteAsync(Topic, Promotion.Planned, Ct);
        await KafkaRecords.WriteAsync(producer, Topic, 3, 30, 30);
        await AwaitOffsetsAsync(site, 60);
        long writtenAt = Stopwatch.GetTimestamp();
        await KafkaRecords.WriteAsync(producer, Topic, 3, 60, 30);
        Assert.SkipWhen(Stopwatch.GetElapsedTime(promotedAt).TotalSeconds >= 3, "The machine is so busy that the ends may have stood still.");
        (await site.AwaitMirrorAsync(Topic, m => m.State == MirroringState.Promoted)).StrayOffsets.ShouldBe(0);
        Stopwatch.GetElapsedTime(writtenAt).TotalSeconds.ShouldBeGreaterThan(2.9);

        (await ShouldEqualAsync(site.Plain, source.Plain, 3)).Length.ShouldBe(90);
        await KafkaRecords.WriteAsync(site.Plain, Topic, 3, 90, 1);
        (await KafkaRecords.ReadAsync(site.Plain, Topic, 3)).Single(r => r.Contains("key-90=")).ShouldStartWith("0@30 ");

        // Tools must not take the facts for settings that they could copy.
        using IAdminClient admin = new AdminClientBuilder(site.Plain).Build();
        ConfigEntryResult fact = (await admin.DescribeConfigsAsync([new() { Type = Confluent.Kafka.Admin.ResourceType.Topic, Name = Topic }]))[0]
            .Entries[LinkFacts.PromotedOffsets];
        (fact.IsReadOnly, fact.IsDefault, fact.Source).ShouldBe((true, true, ConfigSource.DefaultConfig));
        fact.Value.ShouldContain("2:30:");
    }

    [Fact]
    public async Task A_mirror_of_a_compacted_topic_with_aborted_transactions_equals_it()
    {
        await using LinkSite source = await LinkSite.StartAsync("Compaction:Interval=100ms", "LocalUploads:FlushInterval=100ms");
        await source.Client.Admin.CreateTopicAsync(new(Topic)
        {
            Partitions = 2, Config = new Dictionary<string, string> { ["cleanup.policy"] = "compact", ["max.compaction.lag.ms"] = "1" },
        });
        using IProducer<string, string?> producer = KafkaRecords.Producer(source.Plain, "shop");
        producer.InitTransactions(Eventually.Limit);
        await WriteAsync(0, 60, commits: true);
        await WriteAsync(100, 20, commits: false);
        await WriteAsync(0, 30, commits: true);
        await WriteAsync(40, 6, commits: true);
        await Eventually.TrueAsync(async () => (await KafkaRecords.ReadAsync(source.Plain, Topic, 2)).Length == 60);
        await using LinkSite site = await LinkSite.StartAsync($"Links:east:Address={source.Kafka}");

        await site.Mirrors.CreateAsync(Orders, Ct);
        await WriteAsync(200, 20, commits: false);
        await WriteAsync(300, 10, commits: true);
        await AwaitOffsetsAsync(site, 146 + (6 * 2));

        string[] copied = await ShouldEqualAsync(site.Plain, source.Plain, 2);
        copied.Length.ShouldBe(70);
        (await KafkaRecords.ReadAsync(site.Plain, Topic, 2, isCommitted: false)).ShouldBe(copied);

        async Task WriteAsync(int first, int count, bool commits)
        {
            producer.BeginTransaction();
            await KafkaRecords.WriteAsync(producer, Topic, 2, first, count);
            (commits ? (Action<TimeSpan>)producer.CommitTransaction : producer.AbortTransaction)(Eventually.Limit);
        }
    }

    [Fact]
    public async Task A_mirror_works_over_tls_with_scram_and_a_wrong_password_stops_only_its_own_link()
    {
        using TempFolder folder = new();
        using TestAuthority authority = new(folder.Path, "authority") { Address = IPAddress.Loopback };
        (string certificate, string key) = authority.Issue("server");
        await using LinkSite source =
            await LinkSite.StartAsync([.. LinkSite.Logins, $"Kafka:TlsCertificatePath={certificate}", $"Kafka:TlsKeyPath={key}"]);
        ClientConfig secured = new()
        {
            BootstrapServers = source.Kafka,
            SecurityProtocol = SecurityProtocol.SaslSsl,
            SslCaLocation = authority.Path,
            SaslMechanism = SaslMechanism.ScramSha512,
            SaslUsername = "admin",
            SaslPassword = LinkSite.Password,
        };
        await source.CreateTopicAsync(Topic);
        await source.Client.Security.AddUserAsync("other", LinkSite.Password);
        await source.Client.Security.AddAclsAsync([new("User:other", AccessOperation.All, AccessResource.Topic, "*")]);
        await using LinkSite site = await LinkSite.StartAsync(
            [.. LinkOf("east", "admin"), .. LinkOf("west", "other"), $"Links:away:Address=127.0.0.1:{FreePorts.Next()}"]);
        await site.Mirrors.CreateAsync(Orders, Ct);
        await site.Mirrors.CreateAsync(new("WEST") { Topic = "copy", Source = Topic }, Ct);

        await source.Client.Security.RemoveUserAsync("other");
        await source.Client.Security.AddUserAsync("other", "another-secret");
        await site.AwaitMirrorAsync("copy", m => m.State == MirroringState.Waiting && m.Problem!.Contains("refused the login"));
        await KafkaRecords.WriteAsync(secured, Topic, 1, 0, 50);
        await AwaitOffsetsAsync(site, 50);

        await ShouldEqualAsync(site.Plain, secured, 1);
        string shown = System.Text.Json.JsonSerializer.Serialize(await site.Mirrors.DescribeAsync(null, Ct));
        string.Join('\n', [shown, .. site.Log.All, .. source.Log.All]).ShouldNotContain(LinkSite.Password);

        string[] LinkOf(string name, string user) =>
        [
            $"Links:{name}:Address={source.Kafka}", $"Links:{name}:TlsAuthorityPath={authority.Path}", $"Links:{name}:User={user}",
            $"Links:{name}:Password={LinkSite.Password}",
        ];
    }

    [Fact]
    public async Task Acls_follow_until_the_promotion()
    {
        AccessRule read = new("User:alice", AccessOperation.Read, AccessResource.Topic, "or") { IsPrefix = true };
        AccessRule group = new("User:alice", AccessOperation.Read, AccessResource.Group, "*");
        AccessRule write = new("User:bob", AccessOperation.Write, AccessResource.Topic, Topic);
        AccessRule adopted = write with { Principal = "User:carol" };
        await using LinkSite source = await LinkSite.StartAsync(LinkSite.Logins);
        await source.CreateTopicAsync(Topic);
        await source.Client.Security.AddAclsAsync([read, group, write, adopted]);
        await using LinkSite site = await LinkSite.StartAsync(
            [.. LinkSite.Logins, $"Links:east:Address={source.Kafka}", "Links:east:User=admin", $"Links:east:Password={LinkSite.Password}"]);
        AccessRule[] kept = [read with { Name = Topic, IsPrefix = false }, group with { Name = "shop-", IsPrefix = true }, adopted];

        await site.Mirrors.CreateAsync(Orders with { CopiesAcls = true, Groups = "shop-.*" }, Ct);
        await AwaitAclsAsync([.. kept, write]);
        await site.Client.Security.AddAclsAsync([adopted]);
        await source.Client.Security.RemoveAclsAsync([write, adopted]);
        await AwaitAclsAsync(kept);

        await site.Mirrors.PromoteAsync(Topic, Promotion.Planned, Ct);
        await site.AwaitMirrorAsync(Topic, m => m.State == MirroringState.Promoted);
        await source.Client.Security.RemoveAclsAsync([read, group]);
        await source.Client.Security.AddAclsAsync([write]);
        await site.Mirrors.CreateAsync(Orders with { Topic = "copy", Source = Topic, CopiesAcls = true }, Ct);
        await AwaitAclsAsync([.. kept, write with { Name = "copy" }]);
        await Eventually.TrueAsync(async () => (await site.Client.Security.ListAuditEventsAsync(new())).Events
            .Any(e => e.Action == "remove_acl" && e.Details.Contains("User:bob") && e.Details.EndsWith("the link east", StringComparison.Ordinal)));

        Task AwaitAclsAsync(AccessRule[] expected) =>
            Eventually.TrueAsync(async () => (await site.Client.Security.ListAclsAsync()).ToHashSet().SetEquals(expected));
    }

    [Fact]
    [Long("It kills processes under load. CI has the simulation and a shorter crash audit.")]
    public async Task A_quorum_mirror_follows_a_source_of_three_servers_while_both_lose_one()
    {
        using ClusterSite east = TestSite.WithoutRetention.CreateClusterSite(3), west = TestSite.WithoutRetention.CreateClusterSite(3);
        List<LinkSite> running = [];
        try
        {
            LinkSite[] sources = await StartAsync(east);
            await sources[0].Client.Admin.CreateTopicAsync(new(Topic) { Partitions = 6, Durability = RecordDurability.Quorum });
            LinkSite[] sites = await StartAsync(west, $"Links:east:Address={sources[2].Kafka},{sources[0].Kafka}");
            using IProducer<string, string?> producer = KafkaRecords.Producer(sources[0].Plain);
            await KafkaRecords.WriteAsync(producer, Topic, 6, 0, 300);

            await sites[0].Mirrors.CreateAsync(Orders with { Durability = Contracts.Topics.Durability.Quorum }, Ct);
            await AwaitOffsetsAsync(sites[0], 300);
            running.RemoveAll(site => site == sources[2] || site == sites[2]);
            await Task.WhenAll(
                KafkaRecords.WriteAsync(producer, Topic, 6, 300, 300), sources[2].DisposeAsync().AsTask(), sites[2].DisposeAsync().AsTask());
            await KafkaRecords.WriteAsync(producer, Topic, 6, 600, 60);
            await AwaitOffsetsAsync(sites[0], 660);

            (await ShouldEqualAsync(sites[1].Plain, sources[0].Plain, 6)).Length.ShouldBe(660);
        }
        finally
        {
            await Task.WhenAll(running.Select(site => site.DisposeAsync().AsTask()));
        }

        async Task<LinkSite[]> StartAsync(ClusterSite cluster, params string[] settings)
        {
            LinkSite[] nodes =
                await Task.WhenAll(cluster.Seeds.Select(name => LinkSite.StartAsync(cluster.NodeOf(name, settings))));
            running.AddRange(nodes);
            return nodes;
        }
    }

    private static async Task AwaitOffsetsAsync(LinkSite site, long sum) =>
        await site.AwaitMirrorAsync(Topic, mirror => mirror.Partitions.Sum(p => p.Offset) == sum);

    private static async Task<string[]> ShouldEqualAsync(ClientConfig mirror, ClientConfig source, int partitions)
    {
        string[][] read = await Task.WhenAll(KafkaRecords.ReadAsync(mirror, Topic, partitions), KafkaRecords.ReadAsync(source, Topic, partitions));
        read[0].ShouldBe(read[1]);
        return read[0];
    }
}
