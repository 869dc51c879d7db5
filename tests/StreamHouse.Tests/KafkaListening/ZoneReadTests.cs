using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.FrontEnds.Kafka.Listeners;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Metrics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;
using FetchRequest = StreamHouse.Kafka.Messages.FetchRequest;

namespace StreamHouse.Tests.KafkaListening;

/// <summary>Consumers that name their zone read from a server there (KIP-392).</summary>
public sealed class ZoneReadTests : IAsyncLifetime
{
    private readonly BrokerMetrics _metrics = new();
    private readonly List<(ClusterProcess Process, KafkaListener Listener, IPEndPoint Endpoint)> _servers = [];
    private readonly List<RawClient> _clients = [];
    private ClusterRig _rig = null!;
    private TopicDescription _topic = null!;
    private RawClient _leader = null!;
    private RawClient _reader = null!;
    private int _partition;

    private ClusterProcess Leader => _servers[0].Process;

    private ClusterProcess Reader => _servers[1].Process;

    public async ValueTask InitializeAsync()
    {
        _rig = await ClusterRig.StartAsync();
        _leader = await StartAsync("a", zone: "z1");
        _reader = await StartAsync("b", zone: "z2");
        await _rig.SettleAsync();
        _topic = await Leader.Broker.TopicAdmin.CreateAsync("t", 4, null, TopicConfig.Default, CancellationToken.None);
        await Eventually.TrueAsync(async () =>
        {
            await Leader.Broker.Cluster.ReadAsync(isFresh: true);
            _partition = Enumerable.Range(0, 4).FirstOrDefault(p => Leader.Broker.Partitions.Describe(new TopicPartition(_topic.Id, p)).Online, -1);
            return _partition >= 0;
        });
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(c => c.Dispose());
        foreach ((_, KafkaListener listener, _) in _servers)
        {
            await listener.DisposeAsync();
        }
        await _rig.DisposeAsync();
        _metrics.Dispose();
    }

    [Theory]
    [InlineData(11)]
    [InlineData(12)]
    [InlineData(17)]
    public async Task Leader_sends_a_consumer_to_the_server_in_its_zone_at_once(short version)
    {
        await AppendAsync("a");

        FetchResponse.Partition sent = await FetchAsync(_leader, 1, "z2", waitMs: RawClient.EndlessMs, version);
        FetchResponse.Partition read = await FetchAsync(_reader, 0, "z2", version: version);

        (sent.ErrorCode, sent.PreferredReadReplica, sent.Records?.Length ?? 0).ShouldBe((KafkaErrorCode.None, Reader.Broker.NodeId!.Value, 0));
        (read.ErrorCode, read.PreferredReadReplica, read.HighWatermark).ShouldBe((KafkaErrorCode.None, -1, 1));
        read.Records!.Length.ShouldBeGreaterThan(0);
    }

    [Theory]
    [InlineData("")]
    [InlineData("z1")]
    [InlineData("elsewhere")]
    public async Task Leader_serves_consumers_without_a_server_in_another_zone(string zone)
    {
        await AppendAsync("a");

        FetchResponse.Partition read = await FetchAsync(_leader, 0, zone);

        (read.ErrorCode, read.PreferredReadReplica).ShouldBe((KafkaErrorCode.None, -1));
        read.Records!.Length.ShouldBeGreaterThan(0);
        (await FetchAsync(_reader, 0, zone)).ErrorCode.ShouldBe(KafkaErrorCode.NotLeaderOrFollower, "only consumers of its zone read there");
    }

    /// <summary>librdkafka stays with a reader that only returns errors.</summary>
    [Fact]
    public async Task Reader_that_drains_sends_its_consumers_back_to_the_leader()
    {
        await AppendAsync("a");
        await Reader.Broker.Cluster.Admin.SetDrainingAsync("b", draining: true, CancellationToken.None);

        FetchResponse.Partition sent = await FetchAsync(_reader, 0, "z2");

        (sent.ErrorCode, sent.PreferredReadReplica).ShouldBe((KafkaErrorCode.None, Leader.Broker.NodeId!.Value));
        await Leader.Broker.Cluster.ReadAsync(isFresh: true);
        (await FetchAsync(_leader, 0, "z2")).Records.ShouldNotBeNull().ShouldNotBeEmpty();
    }

    [Fact]
    public async Task Waiting_consumer_learns_of_new_records_soon_and_no_offset_is_out_of_range()
    {
        await AppendAsync("a");
        await FetchAsync(_reader, 1, "z2");
        for (int offset = 1; offset < 5; offset++)
        {
            await _reader.BeginAsync(RawClient.Frame(FetchOf(offset, "z2", RawClient.EndlessMs), 12, 1));
            await AppendAsync("next");

            FetchResponse.Partition read = (await _reader.ReceiveAsync<FetchResponse>(12)).Response.Responses.Single().Partitions.Single();
            (read.ErrorCode, read.HighWatermark).ShouldBe((KafkaErrorCode.None, offset + 1));
            read.Records!.Length.ShouldBeGreaterThan(0);
        }
        await AppendAsync("unnoticed");
        (await FetchAsync(_reader, 6, "z2")).ErrorCode.ShouldBe(KafkaErrorCode.None, "the consumer was at the leader until now, and is ahead of the reader's marks");
    }

    [Fact]
    public async Task Consumer_reads_on_when_its_server_becomes_the_leader()
    {
        await AppendAsync("a");
        (await FetchAsync(_reader, 0, "z2")).HighWatermark.ShouldBe(1);
        Task<FetchResponse.Partition> waiting = FetchAsync(_reader, 1, "z2", waitMs: RawClient.EndlessMs);

        await _rig.KillAsync(Leader);
        await Eventually.TrueAsync(() => Task.FromResult(Reader.Broker.Partitions.Describe(new TopicPartition(_topic.Id, _partition)).Online));
        await AppendAsync("b", Reader);

        FetchResponse.Partition read = await waiting;
        (read.ErrorCode, read.HighWatermark).ShouldBe((KafkaErrorCode.None, 2));
        read.Records!.Length.ShouldBeGreaterThan(0);
    }

    [Fact]
    public async Task Server_that_has_led_the_partition_for_a_while_tells_no_older_marks_afterwards()
    {
        await AppendAsync("a");
        (await FetchAsync(_reader, 0, "z2")).HighWatermark.ShouldBe(1);
        await MoveAsync("b");
        await AppendAsync("b", Reader);
        (await FetchAsync(_reader, 0, "z2")).HighWatermark.ShouldBe(2);

        await MoveAsync("a");

        (await FetchAsync(_reader, 0, "z2")).HighWatermark.ShouldBe(2);

        async Task MoveAsync(string agent)
        {
            TopicPartition partition = new(_topic.Id, _partition);
            await Leader.Broker.Cluster.Admin.MoveAsync(partition, agent, CancellationToken.None).WaitAsync(Eventually.Limit);
            // The metadata names the new leader a moment before that one opens the partition.
            await Eventually.TrueAsync(() => _rig.Find(agent).Broker.Partitions.Describe(partition).Online);
        }
    }

    [Fact]
    public async Task Metadata_names_the_reader_as_a_replica_and_the_zones_as_racks()
    {
        MetadataResponse response = await _leader.CallAsync<MetadataRequest, MetadataResponse>(
            new MetadataRequest { Topics = [new MetadataRequest.Topic { Name = "t" }] }, 12);

        response.Brokers.Select(b => b.Rack).ShouldBe(["z1", "z2"]);
        int[] both = [Leader.Broker.NodeId!.Value, Reader.Broker.NodeId!.Value];
        MetadataResponse.Partition partition = response.Topics.Single().Partitions.Single(p => p.PartitionIndex == _partition);
        (partition.LeaderId, partition.OfflineReplicas.Length).ShouldBe((both[0], 0));
        partition.ReplicaNodes.ShouldBe(both);
        partition.IsrNodes.ShouldBe(both);
    }

    [Fact]
    public async Task Fetch_that_does_not_wait_sees_every_acknowledged_record_on_a_server_that_does_not_lead()
    {
        await AppendAsync("first");
        for (int offset = 1; offset <= 3; offset++)
        {
            (await FetchAsync(_reader, offset, "z2")).HighWatermark.ShouldBe(offset);
            await AppendAsync("next");

            (await FetchAsync(_reader, offset, "z2")).Records.ShouldNotBeNull().ShouldNotBeEmpty();
        }
    }

    private async Task<RawClient> StartAsync(string agent, string zone)
    {
        ClusterProcess process = await _rig.AddAsync(agent, joins: false, zone: zone);
        KafkaListener listener = KafkaFrontEnd.Create(
            process.Broker, TestAccess.Open(),
            new FrontEndMetrics(_metrics.Meter), new BackgroundLoops(_metrics.BackgroundLoopFailed, PacedClock.Instance, NullLogger.Instance),
            PacedClock.Instance, new KafkaOptions { NodeId = process.Broker.NodeId!.Value, FetchWaitMax = 2 * Eventually.Limit },
            [ListenerRig.Loopback("internal")], NullLoggerFactory.Instance);
        IPEndPoint endpoint = listener.Start()[0].Endpoint;
        _servers.Add((process, listener, endpoint));
        await process.Broker.JoinAsync(new Dictionary<string, string> { ["grpc"] = $"{agent}:9000", ["kafka-internal"] = $"{endpoint}" }, CancellationToken.None);
        RawClient client = await RawClient.ConnectAsync(endpoint);
        _clients.Add(client);
        return client;
    }

    private async Task AppendAsync(string value, ClusterProcess? leader = null)
    {
        byte[] batch = EngineRig.Batch([value]);
        Task<AppendResult> answer = (leader ?? Leader).Broker.AppendBatch(new TopicPartition(_topic.Id, _partition), batch, Acks.All);
        (await answer.WaitAsync(Eventually.Limit)).Error.ShouldBe(Contracts.BrokerErrorCode.None);
    }

    private async Task<FetchResponse.Partition> FetchAsync(RawClient client, long offset, string zone, int waitMs = 0, short version = 12) =>
        (await client.FetchAsync(FetchOf(offset, zone, waitMs), version)).Responses.Single().Partitions.Single();

    private FetchRequest FetchOf(long offset, string zone, int waitMs)
    {
        FetchRequest request = RawClient.FetchOf("t", offset, waitMs, partition: _partition);
        request.Topics[0].TopicId = _topic.Id.Value;
        request.RackId = zone;
        return request;
    }
}
