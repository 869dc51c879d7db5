using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Listeners;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Routing;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Http;
using StreamHouse.Tests.KafkaListening;
using StreamHouse.Tests.Rpc;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Cluster;

/// <summary>Clients create and delete topics at one server, and at once use another one that has not noticed.</summary>
public sealed class NewTopicTests : IAsyncLifetime
{
    private ClusterRig _rig = null!;
    private LocalBroker _first = null!;
    private ClusterProcess _second = null!;

    public async ValueTask InitializeAsync()
    {
        _rig = await ClusterRig.StartAsync();
        _first = (await _rig.AddAsync("a")).Broker;
        _second = await _rig.AddAsync("b", joins: false);
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Grpc_knows_what_was_created_and_deleted_elsewhere()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(_second.Broker);
        AdminService.AdminServiceClient admin = new(server.Channel);
        TopicDescription topic = await CreateAsync("t");

        (await admin.GetTopicAsync(new GetTopicRequest { Topic = "t" }, cancellationToken: Ct)).Topic.Partitions.ShouldBe(1);
        await _first.TopicAdmin.DeleteAsync(topic.Id, Ct);
        CreateTopicRequest again = new() { Name = "t", Partitions = 2 };
        (await admin.CreateTopicAsync(again, cancellationToken: Ct)).Topic.Partitions.ShouldBe(2);
    }

    [Fact]
    public async Task Grpc_readers_find_partitions_that_were_added_elsewhere()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(_second.Broker);
        ConsumerService.ConsumerServiceClient consumer = new(server.Channel);
        TopicDescription topic = await CreateAsync("t");
        await _second.Broker.ReadTopicsAsync();
        Func<int, Task>[] reads =
        [
            p => consumer.FetchAsync(new() { Topic = "t", Partition = p }).ResponseAsync,
            p => consumer.Subscribe(new() { Topic = "t", Partitions = { new PartitionStart { Partition = p } } }).ResponseStream.MoveNext(Ct),
            p => new AdminService.AdminServiceClient(server.Channel).ListOffsetsAsync(new() { Topic = "t", Partitions = { p } }).ResponseAsync,
        ];

        foreach ((int index, Func<int, Task> read) in reads.Index())
        {
            await _first.TopicAdmin.AddPartitionsAsync(topic.Id, index + 2, Ct);

            // The server leads nothing, so it refuses. But it must not take the partition for unknown.
            await read(index + 1).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            _second.Broker.Topics.Find("t")!.Partitions.ShouldBe(index + 2);
        }
    }

    [Fact]
    public async Task Http_knows_what_was_created_and_deleted_elsewhere()
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(_second.Broker);
        TopicDescription topic = await CreateAsync("t");

        Answer produced = await server.PostAsync("/v1/topics/t/records", """{"records":[{"value":"v"}]}""");
        produced.ShouldBeProblem(HttpStatusCode.MisdirectedRequest, BrokerErrorCode.NotLeader, "");
        await _first.TopicAdmin.DeleteAsync(topic.Id, Ct);
        await server.CreateTopicAsync("t");
    }

    [Fact]
    public async Task Kafka_clients_get_a_topic_that_two_servers_create_at_once()
    {
        using BrokerMetrics metrics = new();
        await using KafkaListener listener = KafkaFrontEnd.Create(
            _second.Broker, TestAccess.Open(),
            new FrontEndMetrics(metrics.Meter), new BackgroundLoops(metrics.BackgroundLoopFailed, PacedClock.Instance, NullLogger.Instance),
            PacedClock.Instance, new KafkaOptions { AutoCreateTopics = true },
            [new KafkaEndpoint("internal", new IPEndPoint(IPAddress.Loopback, 0), null, null)], NullLoggerFactory.Instance);
        using RawClient client = RawClient.Connect(listener.Start()[0].Endpoint, "test");
        TopicDescription topic = new(new TopicId(Guid.NewGuid()), "t", 1, Contracts.Topics.Durability.Object, TopicConfig.Default, DateTimeOffset.UnixEpoch);
        _second.Metadata.AfterChanges = () =>
        {
            // The server has read that there is no such topic. Now the other one creates it.
            _second.Metadata.AfterChanges = null;
            return _rig.Store.CreateTopicAsync(topic, Ct);
        };

        MetadataResponse response = await client.CallAsync<MetadataRequest, MetadataResponse>(
            new MetadataRequest { Topics = [new MetadataRequest.Topic { Name = "t" }], AllowAutoTopicCreation = true }, 12);

        response.Topics.Select(t => (t.ErrorCode, t.TopicId)).ShouldBe([(KafkaErrorCode.None, topic.Id.Value)]);
    }

    [Fact]
    public async Task A_view_from_before_a_creation_does_not_undo_it_while_the_metadata_fails()
    {
        TopicDescription gone = await CreateAsync("gone");
        await _second.Broker.ReadTopicsAsync();
        await _first.TopicAdmin.DeleteAsync(gone.Id, Ct);
        (FaultyMetadata metadata, string call, Task reading) = (_second.Metadata, "", Task.CompletedTask);
        metadata.OnCall = name => call = name;
        metadata.BeforeCall = () => call == nameof(ITopicStore.CreateTopicAsync) ? ReadOnceMoreAsync() : Task.CompletedTask;

        await _second.Broker.TopicAdmin.CreateAsync("new", 1, null, TopicConfig.Default, Ct);
        await reading;

        _second.Broker.Topics.Find("new").ShouldNotBeNull();
        metadata.AfterChanges = null;
        await _second.Broker.ReadTopicsAsync();
        _second.Broker.Topics.List().Select(topic => topic.Name).ShouldBe(["new"]);

        // The view of this read waits for its turn behind the creation.
        async Task ReadOnceMoreAsync()
        {
            TaskCompletionSource hasRead = new(TaskCreationOptions.RunContinuationsAsynchronously);
            metadata.BeforeCall = null;
            metadata.AfterChanges = () =>
            {
                metadata.AfterChanges = static () => throw new MetadataUnavailableException("no leader, says the test");
                hasRead.SetResult();
                return Task.CompletedTask;
            };
            reading = _second.Broker.ReadTopicsAsync();
            await hasRead.Task;
        }
    }

    [Fact]
    public async Task Requests_for_unknown_topics_share_reads()
    {
        int reads = 0;
        _second.Metadata.OnCall = call => _ = call == nameof(ISessionStore.ReadChangesAsync) ? Interlocked.Increment(ref reads) : 0;
        long began = Stopwatch.GetTimestamp();

        for (int i = 0; i < 20; i++)
        {
            await Task.WhenAll(Enumerable.Range(0, 50).Select(i => _second.Broker.LearnAsync($"unknown-{i}").AsTask()));
        }

        // At most 100 a second. Timers may end a millisecond early.
        reads.ShouldBeInRange(20, 2 + (int)(Stopwatch.GetElapsedTime(began).TotalMilliseconds / 9));
    }

    private Task<TopicDescription> CreateAsync(string name) => _first.TopicAdmin.CreateAsync(name, 1, null, TopicConfig.Default, Ct);
}
