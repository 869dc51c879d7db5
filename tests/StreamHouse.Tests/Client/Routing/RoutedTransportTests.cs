using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Routing;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Client.Routing;

public sealed class RoutedTransportTests : IAsyncDisposable
{
    private const string Topic = "orders";

    private readonly VirtualTime _time = new();
    private readonly FakeFleet _fleet;
    private RoutedTransport _transport;

    public RoutedTransportTests()
    {
        _fleet = new FakeFleet(new FakeCluster(), _time);
        _fleet.Log.Topics[Topic] = 3;
        _fleet.Lead("a", Topic, 0);
        _fleet.Lead("b", Topic, 1);
        _fleet.Lead("c", Topic, 2);
        _transport = NewTransport(["a"]);
    }

    public ValueTask DisposeAsync() => _transport.DisposeAsync();

    [Fact]
    public void Records_go_to_the_leaders_at_once() => _time.Run(() =>
    {
        Producer producer = NewProducer();

        Send(producer, 0, 1, 2);

        _fleet.Refused.ShouldBe(0);
    });

    [Fact]
    public void Records_of_a_moved_partition_follow_it_without_a_wait_and_in_order() => _time.Run(() =>
    {
        Producer producer = NewProducer();
        Send(producer, 1);
        _fleet.Lead("c", Topic, 1);
        DateTimeOffset before = _time.Now;

        Task[] sent = [.. Enumerable.Range(0, 10).Select(i => SendAsync(producer, 1, $"v{i}"))];
        _time.Settle();

        sent.ShouldAllBe(s => s.IsCompletedSuccessfully);
        _time.Now.ShouldBe(before);
        _fleet.Log.Partition(Topic, 1).Values.ShouldBe(["x", .. Enumerable.Range(0, 10).Select(i => $"v{i}")]);
    });

    [Fact]
    public void Batches_of_a_partition_without_a_known_leader_cannot_overtake_each_other() => _time.Run(() =>
    {
        Producer producer = NewProducer(new ProducerOptions { Linger = TimeSpan.Zero });
        Send(producer, 0, 1, 2);
        GetNoResponse("b");
        _fleet.Lead("a", Topic, 1);
        _fleet.Log.Holds = true;

        for (int i = 0; i < 4; i++)
        {
            _ = SendAsync(producer, 1, $"v{i}");
            _time.Settle();

            // Another request gets no response, so the next one would go to another server.
            GetNoResponse("a");
        }

        _fleet.Refused.ShouldBe(0);
        _fleet.Log.Holds = false;
        _fleet.Log.Held.ToList().ForEach(b => b.Accept());
    });

    [Fact]
    public void Partition_can_move_after_an_unexpected_error() => _time.Run(() =>
    {
        Producer producer = NewProducer();
        Send(producer, 1);
        _fleet.Log.Bug = new InvalidOperationException("a bug, says the test");
        Send(producer, 1);

        _fleet.Lead("c", Topic, 1);
        Send(producer, 1);

        _fleet.Log.Partition(Topic, 1).Values.ShouldBe(["x", "x", "x"]);
    });

    [Fact]
    public void Client_survives_the_loss_of_the_only_server_that_it_was_configured_with() => _time.Run(() =>
    {
        Producer producer = NewProducer();
        Send(producer, 0, 1, 2);
        _fleet.Kill("a");
        _fleet.Lead("b", Topic, 0);

        Send(producer, 0, 1, 2);

        _fleet.Log.Partition(Topic, 0).Values.ShouldBe(["x", "x"]);
    });

    [Fact]
    public void Client_leaves_a_server_that_has_lost_the_metadata_store() => _time.Run(() =>
    {
        Consumer consumer = NewConsumer();
        Producer producer = NewProducer();
        Send(producer, 0, 1, 2);
        Read(consumer, 3).Order().ShouldBe([0, 1, 2]);

        _fleet.Isolate("a");
        _fleet.Lead("b", Topic, 0);
        Send(producer, 0);

        Read(consumer, 1).ShouldBe([0]);
        _time.Await(NewAdmin().ListOffsetsAsync(Topic, OffsetSpec.Latest, [0])).ShouldHaveSingleItem().Offset.ShouldBe(2);
    });

    [Fact]
    public void Client_asks_the_next_configured_server_if_the_only_leader_has_lost_the_metadata_store() => _time.Run(() =>
    {
        _fleet.Lead("a", Topic, 0, 1, 2);
        _transport = NewTransport(["a", "b"]);
        Consumer consumer = NewConsumer();
        Send(NewProducer(), 0, 1, 2);
        Read(consumer, 3).Order().ShouldBe([0, 1, 2]);

        _fleet.Isolate("a");
        _fleet.Lead("b", Topic, 0, 1, 2);

        _fleet.Log.Wake();
        _time.Advance(TimeSpan.FromSeconds(5));
        Send(NewProducer(), 0, 1, 2);
        Read(consumer, 3).Order().ShouldBe([0, 1, 2]);
    });

    [Fact]
    public void Consumer_reads_from_all_leaders_and_follows_a_partition() => _time.Run(() =>
    {
        Producer producer = NewProducer();
        Send(producer, 0, 1, 2);
        Consumer consumer = NewConsumer();
        Read(consumer, 3).Order().ShouldBe([0, 1, 2]);

        _fleet.Lead("a", Topic, 1, 2);
        Send(producer, 1, 2);
        Read(consumer, 2).Order().ShouldBe([1, 2]);

        _fleet.Kill("a");
        _fleet.Lead("b", Topic, 0, 1, 2);
        Send(producer, 0, 1, 2);
        Read(consumer, 3).Order().ShouldBe([0, 1, 2]);
    });

    [Fact]
    public void Consumer_leaves_a_server_that_falls_silent_while_others_still_send() => _time.Run(() =>
    {
        Send(NewProducer(), 0, 1, 2);
        Consumer consumer = NewConsumer();
        Read(consumer, 3).Order().ShouldBe([0, 1, 2]);

        _fleet.Silence("b");
        _fleet.Lead("a", Topic, 1);
        _transport = NewTransport(["a"]);
        Producer producer = NewProducer();
        Send(producer, 1);
        for (int second = 0; second < 20; second++)
        {
            Send(producer, 0);
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Read(consumer, 20).ShouldContain(1);
    });

    [Fact]
    public void Loss_of_a_server_does_not_delay_the_records_of_the_others() => _time.Run(() =>
    {
        Producer producer = NewProducer();
        Send(producer, 0, 1, 2);
        Consumer consumer = NewConsumer();
        Read(consumer, 3);
        _fleet.Kill("b");
        _time.Advance(TimeSpan.FromSeconds(30));
        DateTimeOffset before = _time.Now;

        Send(producer, [.. Enumerable.Repeat(0, 100)]);
        Read(consumer, 100);

        (_time.Now - before).ShouldBeLessThan(TimeSpan.FromMilliseconds(100));
    });

    [Fact]
    public void Search_for_a_leader_hardly_delays_the_records_of_the_others() => _time.Run(() =>
    {
        Send(NewProducer(), 0, 1, 2);
        Consumer consumer = NewConsumer();
        Read(consumer, 3);
        _fleet.Silence("a");
        _fleet.Lead("c", Topic, 0);
        _transport = NewTransport(["b"]);
        Producer producer = NewProducer();

        for (int i = 0; i < 200; i++)
        {
            Send(producer, 1, 2);
            _time.Await(ReadAsync(consumer, 2), secondsMax: 2).Order().ShouldBe([1, 2]);
            _time.Advance(TimeSpan.FromMilliseconds(100));
        }

        Send(producer, 0);
        Read(consumer, 1).ShouldBe([0]);
    });

    [Fact]
    public void Connections_to_servers_that_have_gone_are_closed() => _time.Run(() =>
    {
        Producer producer = NewProducer();
        Send(producer, 0, 1, 2);
        _fleet.Connected.ShouldBe(["a", "b", "c"], ignoreOrder: true);
        _fleet.Kill("b");
        _fleet.Lead("a", Topic, 1, 2);
        Send(producer, 0, 1, 2);

        _time.Await(_transport.FindLeadersAsync(Topic, TimeSpan.FromSeconds(5), CancellationToken.None));

        _fleet.Connected.ShouldBe(["a", "c"], ignoreOrder: true, "the others may answer when all configured servers are gone");
    });

    [Fact]
    public void A_connection_stays_open_while_requests_use_it() => _time.Run(() =>
    {
        ServerConnections connections = new(["a"], _fleet.Connect, _time);
        ServerConnection first = connections.Enter("b");
        ServerConnection second = connections.Enter("b");
        connections.Failed(first);
        connections.Leave(first);

        connections.CloseFailed(new HashSet<string>());
        _fleet.Connected.ShouldContain("b");

        connections.Leave(second);
        _fleet.Connected.ShouldNotContain("b");
    });

    [Fact]
    public void Offsets_come_from_the_leaders() => _time.Run(() =>
    {
        Send(NewProducer(), 1, 2, 2);

        _time.Await(NewAdmin().ListOffsetsAsync(Topic, OffsetSpec.Latest, [0, 1, 2])).Select(o => o.Offset).ShouldBe([0L, 1, 2]);
    });

    [Fact]
    public void List_of_groups_has_those_of_all_living_servers() => _time.Run(() =>
    {
        _fleet.Groups["a"] = ["billing"];
        _fleet.Groups["b"] = ["audit", "shipping"];
        _fleet.Groups["c"] = ["of-a-dead-server"];
        _fleet.Kill("c");

        _time.Await(NewAdmin().ListConsumerGroupsAsync()).Select(g => g.Group).ShouldBe(["audit", "billing", "shipping"]);
        _time.Await(NewAdmin().ListGroupsAsync()).ShouldBe(["audit", "billing", "shipping"]);
    });

    [Fact]
    public void Producer_that_was_sent_to_a_dead_leader_follows_the_next_one_without_a_further_wait() => _time.Run(() =>
    {
        Producer producer = NewProducer();
        Send(producer, 0);
        _fleet.Lead("b", Topic, 0);
        _fleet.Kill("b");
        Task sent = SendAsync(producer, 0, "v");
        _time.Settle();
        sent.IsCompleted.ShouldBeFalse();

        // This server is new to the client, so only a second redirect leads there.
        _fleet.Lead("d", Topic, 0);
        _time.Advance(TimeSpan.FromMilliseconds(130));

        sent.IsCompletedSuccessfully.ShouldBeTrue();
    });

    [Fact]
    public void Consumer_follows_a_moved_partition_without_a_wait() => _time.Run(() =>
    {
        Producer producer = NewProducer();
        Consumer consumer = NewConsumer();
        Send(producer, 1);
        Task<List<int>> read = ReadAsync(consumer, 2);
        _time.Settle();

        _fleet.Lead("c", Topic, 1);
        Send(producer, 1);
        _time.Advance(TimeSpan.FromMilliseconds(1));

        (read.IsCompletedSuccessfully, _fleet.Subscribed[1]).ShouldBe((true, "c"));
    });

    private void GetNoResponse(string server)
    {
        PartitionStart start = new() { Partition = 1, Start = new StartPosition { Kind = StartPosition.Types.Kind.Offset } };
        _fleet.Log.IsDown = true;
        ServerStream stream = _transport.Subscribe(server, new SubscribeRequest { Topic = Topic, HeartbeatMs = 5000, Partitions = { start } });
        Should.Throw<StreamHouseException>(() => _time.Await(stream.ReadAsync(CancellationToken.None).AsTask()));
        _time.Await(stream.DisposeAsync().AsTask());
        _fleet.Log.IsDown = false;
    }

    private RoutedTransport NewTransport(string[] addresses, string zone = "") =>
        new(new StreamHouseClientOptions { Addresses = addresses, Zone = zone }, _fleet.Connect, _time, new Random(1));

    private Producer NewProducer(ProducerOptions? options = null) =>
        new(_transport, new ServerState("fleet", NullLogger.Instance, _time), options ?? new ProducerOptions(), _time, new Random(1), NullLogger.Instance);

    private Consumer NewConsumer()
    {
        Consumer consumer = new(_transport, NewAdmin(), new ConsumerOptions(), _time, new Random(1), NullLogger.Instance);
        consumer.Assign(Topic, ConsumerStart.Earliest);
        return consumer;
    }

    private Admin NewAdmin() => new(new RetryingCaller(_transport, new RetryOptions(), TimeSpan.FromSeconds(30), _time, new Random(1)));

    private void Send(Producer producer, params int[] partitions)
    {
        foreach (int partition in partitions)
        {
            _time.Await(SendAsync(producer, partition, "x"));
        }
    }

    private static async Task SendAsync(Producer producer, int partition, string value) =>
        await producer.SendAsync(Topic, default, Encoding.UTF8.GetBytes(value), partition: partition);

    private List<int> Read(Consumer consumer, int count) => _time.Await(ReadAsync(consumer, count), secondsMax: 60);

    private static async Task<List<int>> ReadAsync(Consumer consumer, int count) =>
        (await ConsumerReads.ReadAsync(consumer, count)).ConvertAll(record => record.Partition);
}
