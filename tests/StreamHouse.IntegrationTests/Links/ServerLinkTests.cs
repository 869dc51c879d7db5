using System.Net;
using Confluent.Kafka;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Client;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Links;
using StreamHouse.Links.Settings;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Links;

/// <summary>A link's client, with a StreamHouse server as its source.</summary>
public sealed class ServerLinkTests : FolderTest
{
    private static readonly RemotePartition[] Partitions = [new("orders", 0), new("orders", 1)];
    private static readonly SourceOptions Admin = new() { User = "admin", Password = LinkSite.Password };

    [Fact]
    public async Task A_link_reads_topics_offsets_and_records()
    {
        await using LinkSite source = await LinkSite.StartAsync();
        await source.CreateTopicAsync("orders", 2);
        using (IProducer<string, string?> producer = KafkaRecords.Producer(source.Plain, "aborting"))
        {
            producer.InitTransactions(Eventually.Limit);
            producer.BeginTransaction();
            await KafkaRecords.WriteAsync(producer, "orders", 1, 0, 3);
            producer.AbortTransaction(Eventually.Limit);
        }
        using KafkaLink link = source.Link();
        await Eventually.TrueAsync(async () => await link.ReadEndsAsync(Partitions, Ct) is [4, 0]);

        RemoteCluster cluster = await link.DescribeAsync(["orders", "missing"], Ct);
        RemoteTopic topic = cluster.Topics[0];
        topic.Id.ShouldBe(source.Broker.Topics.Find("orders")!.Id.Value);
        cluster.Topics[1].IsMissing.ShouldBeTrue();
        (await link.DescribeAsync(null, Ct)).Topics.Select(t => t.Name).ShouldBe(["orders"]);

        using IRemoteBroker leader = await link.ConnectAsync(topic.Leaders[0].Broker, Ct);
        RemoteRead[] reads = [.. Partitions.Select(p => new RemoteRead(p, topic.Id, topic.Leaders[p.Partition].Epoch, 0))];
        (await leader.DescribeAsync(["orders"], Ct)).ClusterId.ShouldBe(cluster.ClusterId);
        (await leader.FindOffsetsAsync(reads, isEarliest: true, Ct)).Select(o => o.Offset).ShouldBe([0, 0]);
        (await leader.FindEpochEndsAsync([reads[0] with { Offset = reads[0].LeaderEpoch }], Ct)).ShouldBe([new(4, reads[0].LeaderEpoch)]);
        using RemoteFetch fetch = await leader.FetchAsync(
            [.. reads, reads[1] with { Offset = 99 }, reads[1] with { LeaderEpoch = 99 }, new(new("missing", 0), Guid.NewGuid(), -1, 0)], 1 << 20,
            TimeSpan.Zero, new BufferPool(0), Ct);

        fetch.Partitions.Select(p => p.Error)
            .ShouldBe([RemoteError.None, RemoteError.None, RemoteError.OutOfRange, RemoteError.Refused, RemoteError.Refused]);
        (fetch.Partitions[0].HighWatermark, fetch.Partitions[0].LogStart, fetch.Partitions[0].Aborted.Single().FirstOffset).ShouldBe((4, 0, 0));
        fetch.Partitions.Select(p => p.Batches is not null).ShouldBe([true, false, false, false, false]);
        fetch.Partitions[3].Problem!.ShouldContain("UNKNOWN_LEADER_EPOCH");
    }

    [Fact]
    public async Task A_link_reads_and_changes_settings_and_commits()
    {
        await using LinkSite source = await LinkSite.StartAsync();
        await source.CreateTopicAsync("orders", 2);
        using KafkaLink link = source.Link();

        await link.ChangeSettingAsync("orders", "retention.ms", "123456", Ct);
        (await link.ReadSettingsAsync("orders", Ct))!["retention.ms"].ShouldBe("123456");
        await link.ChangeSettingAsync("orders", "retention.ms", null, Ct);
        (await link.ReadSettingsAsync("orders", Ct))!["retention.ms"].ShouldNotBe("123456");
        await FailsAsync(link.ChangeSettingAsync("orders", "no.such", "1", Ct), "INVALID_CONFIG");
        await FailsAsync(link.ReadSettingsAsync("missing", Ct), "no such topic");
        (await link.ReadSettingsAsync(["missing", "orders"], Ct)).Select(settings => settings.Values is not null).ShouldBe([false, true]);
        await FailsAsync(link.ReadEndsAsync([new("orders", 2)], Ct), "no such topic or partition");

        await link.CommitAsync("billing", [new(Partitions[1], 7, "note")], Ct);
        (await link.ReadCommitsAsync("billing", [.. Partitions, new("missing", 0)], Ct)).ShouldBe([new(Partitions[1], 7, "note")]);
        (await link.ReadCommitsAsync("unknown", Partitions, Ct)).ShouldBeEmpty();
        (await link.ListGroupsAsync(Ct)).ShouldBe([new RemoteGroup("billing")]);
        (await link.ReadCommitsAsync("billing", null, Ct)).ShouldBe([new(Partitions[1], 7, "note")]);
        await FailsAsync(link.CommitAsync("billing", [new(new("missing", 0), 1, null)], Ct), "no such topic");
        (await link.ReadAclsAsync(Ct)).ShouldBeNull();

        await FailsAsync(source.Link(Admin), "expects no login");
        await FailsAsync(source.Link(new() { Tls = true }), "may not speak TLS");
        await FailsAsync(new KafkaLink(new() { Address = new Uri(source.Endpoints.Http).Authority }), "Kafka port");
    }

    [Fact]
    public async Task A_link_logs_in_with_each_mechanism_and_explains_a_refusal()
    {
        await using LinkSite source = await LinkSite.StartAsync(LinkSite.Logins);
        await source.Client.Security.AddUserAsync("a=b,c", LinkSite.Password);
        await source.Client.Security.AddAclsAsync([new("User:bob", AccessOperation.Read, AccessResource.Topic, "or") { IsPrefix = true }]);
        string file = Path.Combine(Folder, "password");
        await File.WriteAllTextAsync(file, LinkSite.Password + "\n", Ct);

        foreach (string mechanism in new[] { "PLAIN", "SCRAM-SHA-256", "scram-sha-512" })
        {
            using KafkaLink link = source.Link(new() { Mechanism = mechanism, User = "admin", PasswordPath = file });
            (await link.ReadAclsAsync(Ct)).ShouldBe([new SourceAcl(2, "or", 4, "User:bob", "*", 3, 3)]);
            await FailsAsync(source.Link(Admin with { Mechanism = mechanism, Password = LinkSite.Password + "!" }), "refused the login");
        }
        await FailsAsync(source.Link(), "It may need a login");
        using KafkaLink weak = source.Link(Admin with { User = "a=b,c" });
        await FailsAsync(weak.ReadAclsAsync(Ct), "lacks a right on the source's cluster");
    }

    [Fact]
    public async Task A_connection_outlives_its_session()
    {
        await using LinkSite source = await LinkSite.StartAsync([.. LinkSite.Logins, "Security:SessionLifetime=3s"]);
        using KafkaLink link = source.Link(Admin);
        await source.CreateTopicAsync("orders");
        RemoteTopic topic = (await link.DescribeAsync(["orders"], Ct)).Topics[0];
        using IRemoteBroker leader = await link.ConnectAsync(topic.Leaders[0].Broker, Ct);

        // The source holds the first fetch until the session has ended.
        for (int i = 0; i < 2; i++)
        {
            TimeSpan wait = TimeSpan.FromSeconds(i == 0 ? 3.1 : 0);
            using RemoteFetch fetch = await leader.FetchAsync([new(Partitions[0], topic.Id, -1, 0)], 1000, wait, new BufferPool(0), Ct);
            fetch.Partitions[0].Error.ShouldBe(RemoteError.None);
        }
    }

    [Fact]
    public async Task A_link_checks_the_certificate_of_its_source_and_shows_its_own()
    {
        using TestAuthority authority = new(Folder, "authority") { Address = IPAddress.Loopback }, other = new(Folder, "other");
        ((string certificate, string key), (string own, string ownKey)) = (authority.Issue("server"), authority.Issue("link"));
        await using LinkSite source = await LinkSite.StartAsync(
            $"Kafka:TlsCertificatePath={certificate}", $"Kafka:TlsKeyPath={key}", $"Kafka:TlsAuthorityPath={authority.Path}");
        SourceOptions good = new() { TlsAuthorityPath = authority.Path, TlsCertificatePath = own, TlsKeyPath = ownKey };

        using KafkaLink link = source.Link(good);
        (await link.DescribeAsync(null, Ct)).ClusterId.ShouldNotBeEmpty();

        await FailsAsync(source.Link(good with { TlsAuthorityPath = other.Path }), "not from a trusted authority");
        await FailsAsync(source.Link(good with { TlsAuthorityPath = "" }), "not from a trusted authority");
        await FailsAsync(new KafkaLink(good with { Address = $"localhost:{source.Kafka.Split(':')[1]}" }), "for another host name");
        await FailsAsync(source.Link(new() { TlsAuthorityPath = authority.Path }), "may need a certificate from the link");
        await FailsAsync(source.Link(), "TLS");
    }

    private static async Task FailsAsync(KafkaLink link, string expected)
    {
        using (link)
        {
            await FailsAsync(link.DescribeAsync(null, Ct), expected);
        }
    }

    private static async Task FailsAsync(Task call, string expected)
    {
        LinkException failure = await Should.ThrowAsync<LinkException>(call);
        failure.Message.ShouldContain(expected);
        failure.ToString().ShouldNotContain(LinkSite.Password);
    }
}
