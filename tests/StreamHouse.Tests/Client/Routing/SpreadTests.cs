using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Routing;
using StreamHouse.Client.Transport;
using static StreamHouse.Tests.Client.ConsumerReads;

namespace StreamHouse.Tests.Client.Routing;

/// <summary>A client with the addresses of several API servers, each of which answers all requests.</summary>
public sealed class SpreadTests : IAsyncDisposable
{
    private const string Topic = "orders";
    private const int Partitions = 6;

    private static readonly int[] All = [.. Enumerable.Range(0, Partitions)];

    private readonly VirtualTime _time = new();
    private readonly FakeFleet _fleet;
    private readonly List<RoutedTransport> _transports = [];

    public SpreadTests()
    {
        _fleet = new FakeFleet(new FakeCluster(), _time) { ForwardsAll = true };
        _fleet.Log.Topics[Topic] = Partitions;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (RoutedTransport transport in _transports)
        {
            await transport.DisposeAsync();
        }
    }

    [Fact]
    public void Streams_are_spread_evenly_over_all_addresses() => _time.Run(() =>
    {
        RoutedTransport transport = Connect(["a", "b", "c"]);

        Send(NewProducer(transport), All);
        ServersOf(All).GroupBy(s => s).Select(s => s.Count()).ShouldBe([2, 2, 2]);

        _fleet.Streams.Clear();
        Read(transport, Partitions);
        ServersOf(All).GroupBy(s => s).Select(s => s.Count()).ShouldBe([2, 2, 2]);
    });

    [Fact]
    public void Clients_prefer_different_servers_for_the_same_partition() => _time.Run(() =>
    {
        for (int seed = 0; seed < 20; seed++)
        {
            Send(NewProducer(Connect(["a", "b", "c"], seed: seed)), 0);
        }

        _fleet.Streams.Select(s => s.Server).Distinct().Count().ShouldBe(3);
    });

    [Fact]
    public void Server_without_a_response_gets_no_requests_until_its_back_off_has_ended_and_it_is_ready() => _time.Run(() =>
    {
        Producer producer = NewProducer(Connect(["a", "b", "c"]));
        Send(producer, All);
        string[] before = ServersOf(All);
        _fleet.Kill("b");
        Send(producer, Array.IndexOf(before, "b"));
        _fleet.Streams.Clear();
        _fleet.Checks.Clear();

        for (int i = 0; i < 20; i++)
        {
            Send(producer, All);
            _time.Advance(TimeSpan.FromMilliseconds(500));
        }

        _fleet.Streams.ShouldNotContain(s => s.Server == "b");
        ServersOf(All).GroupBy(s => s).Select(s => s.Count()).ShouldBe([3, 3], "the others share its partitions");
        _fleet.Checks.ShouldAllBe(c => c.Server == "b");
        double[] waits = [.. _fleet.Checks.Zip(_fleet.Checks.Skip(1), (first, next) => (next.At - first.At).TotalSeconds)];
        waits.Length.ShouldBeInRange(3, 8);
        waits.Zip(waits.Skip(1)).ShouldAllBe(w => w.Second > w.First);

        _fleet.Revive("b");
        _time.Advance(TimeSpan.FromSeconds(7));
        Send(producer, All);
        ServersOf(All).ShouldBe(before);
    });

    [Fact]
    public void Subscriptions_return_to_a_server_that_is_ready_again() => _time.Run(() =>
    {
        RoutedTransport transport = Connect(["a", "b", "c"]);
        Consumer consumer = NewConsumer(transport);
        Producer producer = NewProducer(transport);
        Work(seconds: 1);
        string[] before = SubscribedTo();
        before.Distinct().Count().ShouldBe(3);

        _fleet.Kill("b");
        Work(seconds: 10);
        SubscribedTo().ShouldNotContain("b");
        _fleet.Revive("b");
        Work(seconds: 90);

        SubscribedTo().ShouldBe(before);
        _time.Await(consumer.DisposeAsync().AsTask());

        void Work(int seconds)
        {
            for (int i = 0; i < seconds; i++)
            {
                Send(producer, All);
                _time.Await(ReadAsync(consumer, Partitions));
                _time.Advance(TimeSpan.FromSeconds(1));
            }
        }
    });

    [Fact]
    public void Each_server_has_its_own_back_off_and_the_first_to_end_is_tried_when_all_rest() => _time.Run(() =>
    {
        RoutedTransport transport = Connect(["a", "b"]);
        Producer producer = NewProducer(transport);
        Send(producer, All);
        _fleet.Kill("a");
        Send(producer, All);
        _time.Advance(TimeSpan.FromSeconds(20));
        _fleet.Kill("b");
        Task sent = SendAsync(producer, 0);
        _time.Settle();
        _fleet.Streams.Clear();
        DateTimeOffset now = _time.Now;

        _fleet.Revive("b");
        _time.Await(sent);

        (_time.Now - now).ShouldBeLessThan(TimeSpan.FromMilliseconds(200), "b rests for the first time, and a for up to 5 s");
        _fleet.Streams.ShouldHaveSingleItem().Server.ShouldBe("b");
    });

    [Fact]
    public void Partition_moves_on_from_a_server_that_responds_but_cannot_answer() => _time.Run(() =>
    {
        Producer producer = NewProducer(Connect(["a", "b", "c"]));
        Send(producer, All);
        string[] before = ServersOf(All);
        _fleet.Faults["b"] = StreamHouseErrorCode.StorageFailed;

        Send(producer, All);
        _fleet.Streams.Clear();
        Send(producer, All);

        _fleet.Streams.Count.ShouldBe(Partitions, "no server has refused a batch");
        ServersOf(All).Zip(before).ShouldAllBe(s => s.First == s.Second || s.Second == "b");
    });

    [Fact]
    public void Servers_in_the_zone_of_the_client_are_preferred() => _time.Run(() =>
    {
        (_fleet.Zones["a"], _fleet.Zones["b"], _fleet.Zones["c"]) = ("west", "east", "east");
        RoutedTransport transport = Connect(["a", "b", "c"], "east");
        Producer producer = NewProducer(transport);

        Send(producer, All);
        Read(transport, Partitions);
        _fleet.Streams.Select(s => s.Server).Distinct().Order().ShouldBe(["b", "c"]);

        _fleet.Kill("b");
        _fleet.Kill("c");
        Send(producer, All);
        ServersOf(All).Distinct().ShouldBe(["a"]);

        _fleet.Revive("c");
        _time.Advance(TimeSpan.FromSeconds(7));
        Send(producer, All);
        ServersOf(All).Distinct().ShouldBe(["c"]);
    });

    [Fact]
    public void Partitions_return_to_the_zone_after_a_passing_error() => _time.Run(() =>
    {
        (_fleet.Zones["a"], _fleet.Zones["b"]) = ("west", "east");
        Producer producer = NewProducer(Connect(["a", "b"], "east"));
        Send(producer, All);
        _fleet.Faults["b"] = StreamHouseErrorCode.Overloaded;
        Send(producer, All);
        ServersOf(All).Distinct().ShouldBe(["a"]);

        _fleet.Faults.Clear();
        _time.Advance(TimeSpan.FromSeconds(61));
        Send(producer, All);

        ServersOf(All).Distinct().ShouldBe(["b"]);
    });

    [Fact]
    public void Silent_server_delays_the_search_for_zones_by_a_second_at_most() => _time.Run(() =>
    {
        (_fleet.Zones["a"], _fleet.Zones["b"]) = ("east", "west");
        _fleet.Silence("b");
        DateTimeOffset before = _time.Now;

        Send(NewProducer(Connect(["a", "b"], "east")), All);

        (_time.Now - before).ShouldBeLessThan(TimeSpan.FromSeconds(1.1));
        ServersOf(All).Distinct().ShouldBe(["a"]);
    });

    // The server of each partition's last stream.
    private string[] ServersOf(int[] partitions) => [.. partitions.Select(p => _fleet.Streams.Last(s => s.Partition == p).Server)];

    private string[] SubscribedTo() => [.. All.Select(p => _fleet.Subscribed[p])];

    private RoutedTransport Connect(string[] addresses, string zone = "", int seed = 1)
    {
        _transports.Add(new(new StreamHouseClientOptions { Addresses = addresses, Zone = zone }, _fleet.Connect, _time, new Random(seed)));
        return _transports[^1];
    }

    private Producer NewProducer(RoutedTransport transport) =>
        new(transport, new ServerState("fleet", NullLogger.Instance, _time), new ProducerOptions(), _time, new Random(1), NullLogger.Instance);

    private void Send(Producer producer, params int[] partitions)
    {
        foreach (int partition in partitions)
        {
            _time.Await(SendAsync(producer, partition));
        }
    }

    private static async Task SendAsync(Producer producer, int partition) =>
        await producer.SendAsync(Topic, default, Encoding.UTF8.GetBytes("x"), partition: partition);

    private void Read(RoutedTransport transport, int count)
    {
        Consumer consumer = NewConsumer(transport);
        _time.Await(ReadAsync(consumer, count));
        _time.Await(consumer.DisposeAsync().AsTask());
    }

    private Consumer NewConsumer(RoutedTransport transport)
    {
        Admin admin = new(new RetryingCaller(transport, new RetryOptions(), TimeSpan.FromSeconds(30), _time, new Random(1)));
        Consumer consumer = new(transport, admin, new ConsumerOptions(), _time, new Random(1), NullLogger.Instance);
        consumer.Assign(Topic, ConsumerStart.Earliest);
        return consumer;
    }
}
