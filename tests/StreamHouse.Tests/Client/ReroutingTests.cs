using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Records.Partitioning;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Client;

/// <summary>A producer whose topic has two partitions, and four after its split.</summary>
public sealed class ReroutingTests : IAsyncDisposable
{
    private const string Name = "orders";

    private readonly VirtualTime _time = new();
    private readonly FakeCluster _cluster = new();

    public ReroutingTests() => _cluster.Topics[Name] = 2;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public void Records_end_if_their_topic_is_gone_for_a_while_and_returns_with_a_split() => _time.Run(() =>
    {
        Producer producer = Start(new SplitTransport(_cluster));
        _cluster.Holds = true;
        Task first = SendAsync(producer, 0), second = SendAsync(producer, 1);
        _cluster.Topics.Remove(Name);
        _cluster.Held.Single(batch => batch.Partition == 0).Refuse(StreamHouseErrorCode.UnknownTopic);
        _time.Advance(TimeSpan.FromSeconds(1));
        first.IsFaulted.ShouldBeTrue();

        (_cluster.Topics[Name], _cluster.Holds) = (4, false);
        _cluster.Held.Single().Refuse(StreamHouseErrorCode.UnknownTopic);
        _time.Advance(TimeSpan.FromSeconds(1));
        Task later = SendAsync(producer, 2), flush = producer.FlushAsync(CancellationToken.None);
        _time.Advance(TimeSpan.FromHours(1));

        (second.IsCompleted, later.IsCompleted, flush.IsCompleted).ShouldBe((true, true, true));
    });

    [Fact]
    public void Parent_without_a_leader_does_not_fail_the_records_of_another_parent() => _time.Run(() =>
    {
        SplitTransport transport = new(_cluster);
        Producer producer = Start(transport);
        (_cluster.Topics[Name], transport.Offline) = (4, 1);
        _cluster.Holds = true;
        _ = SendAsync(producer, 1);
        Task moved = SendAsync(producer, 2);
        _cluster.Holds = false;

        _cluster.Held.Single().Refuse(StreamHouseErrorCode.KeyMoved);
        _time.Advance(TimeSpan.FromMinutes(5));

        moved.Exception?.InnerException.ShouldBeNull();
        _cluster.Partition(Name, 2).Values.Length.ShouldBe(1);
    });

    // The key belongs to this one of four partitions.
    private static async Task SendAsync(Producer producer, int home) => await producer.SendAsync(
        Name, Enumerable.Range(0, 100).Select(n => Encoding.ASCII.GetBytes($"key{n}")).First(key => KeyPartitioner.PartitionOf(key, 4) == home),
        "value"u8.ToArray());

    private Producer Start(SplitTransport transport)
    {
        Producer producer = new(
            transport, new ServerState("cluster", NullLogger.Instance, _time), new ProducerOptions(), _time, new Random(1), NullLogger.Instance);
        _time.Await(SendAsync(producer, 0));
        return producer;
    }

    private sealed class SplitTransport(FakeCluster cluster) : IClientTransport
    {
        public int? Offline { get; set; }

        public async Task<TResponse> CallAsync<TRequest, TResponse>(
            Method<TRequest, TResponse> method, TRequest request, TimeSpan timeout, CancellationToken ct)
            where TRequest : class, IMessage<TRequest>, new()
            where TResponse : class, IMessage<TResponse>, new()
        {
            TResponse response = await cluster.CallAsync(method, request, timeout, ct);
            if (response is GetTopicResponse { Topic.Partitions: 4 } split)
            {
                split.Topic.Children.Add(new StreamHouse.Rpc.V1.ChildPartition { Partition = 2, Parent = 0 });
                split.Topic.Children.Add(new StreamHouse.Rpc.V1.ChildPartition { Partition = 3, Parent = 1 });
            }
            return response;
        }

        public Task<ProduceOutcome> ProduceAsync(in ProduceCall call) =>
            call.Partition == Offline ? Task.FromResult(new ProduceOutcome(FakeCluster.NoResponse())) : cluster.ProduceAsync(call);

        public IAsyncEnumerable<WatchClusterResponse> WatchClusterAsync(CancellationToken ct) => cluster.WatchClusterAsync(ct);

        public IDeliveryStream Subscribe(SubscribeRequest request) => cluster.Subscribe(request);

        public ValueTask DisposeAsync() => default;
    }
}
