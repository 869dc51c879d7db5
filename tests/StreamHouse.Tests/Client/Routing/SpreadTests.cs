using StreamHouse.Client;
using StreamHouse.Client.Routing;

namespace StreamHouse.Tests.Client.Routing;

/// <summary>A client with the addresses of several API servers, each of which answers all requests.</summary>
public sealed class SpreadTests() : FleetRig(forwardsAll: true)
{
    private const int Partitions = 6;

    private static readonly int[] All = [.. Enumerable.Range(0, Partitions)];

    [Fact]
    public void Streams_are_spread_evenly_over_all_addresses() => Run(Partitions, () =>
    {
        RoutedTransport transport = Connect(["a", "b", "c"]);

        Send(NewProducer(transport), All);
        ServersOf(All).GroupBy(s => s).Select(s => s.Count()).ShouldBe([2, 2, 2]);

        Fleet.Streams.Clear();
        Read(transport, Partitions);
        ServersOf(All).GroupBy(s => s).Select(s => s.Count()).ShouldBe([2, 2, 2]);
    });

    [Fact]
    public void Clients_prefer_different_servers_for_the_same_partition() => Run(Partitions, () =>
    {
        for (int seed = 0; seed < 20; seed++)
        {
            Send(NewProducer(Connect(["a", "b", "c"], seed: seed)), 0);
        }

        Fleet.Streams.Select(s => s.Server).Distinct().Count().ShouldBe(3);
    });

    [Fact]
    public void Server_without_a_response_gets_no_requests_until_its_back_off_has_ended_and_it_is_ready() => Run(Partitions, () =>
    {
        Producer producer = NewProducer(Connect(["a", "b", "c"]));
        Send(producer, All);
        string[] before = ServersOf(All);
        Fleet.Kill("b");
        Send(producer, Array.IndexOf(before, "b"));
        Fleet.Streams.Clear();
        Fleet.Checks.Clear();

        for (int i = 0; i < 20; i++)
        {
            Send(producer, All);
            Time.Advance(TimeSpan.FromMilliseconds(500));
        }

        Fleet.Streams.ShouldNotContain(s => s.Server == "b");
        ServersOf(All).GroupBy(s => s).Select(s => s.Count()).ShouldBe([3, 3], "the others share its partitions");
        Fleet.Checks.ShouldAllBe(c => c.Server == "b");
        double[] waits = [.. Fleet.Checks.Zip(Fleet.Checks.Skip(1), (first, next) => (next.At - first.At).TotalSeconds)];
        waits.Length.ShouldBeInRange(3, 8);
        waits.Zip(waits.Skip(1)).ShouldAllBe(w => w.Second > w.First);

        Fleet.Revive("b");
        Time.Advance(TimeSpan.FromSeconds(7));
        Send(producer, All);
        ServersOf(All).ShouldBe(before);
    });

    [Fact]
    public void Subscriptions_return_to_a_server_that_is_ready_again() => Run(Partitions, () =>
    {
        RoutedTransport transport = Connect(["a", "b", "c"]);
        Consumer consumer = NewConsumer(transport);
        Producer producer = NewProducer(transport);
        Work(seconds: 1);
        string[] before = SubscribedTo();
        before.Distinct().Count().ShouldBe(3);

        Fleet.Kill("b");
        Work(seconds: 10);
        SubscribedTo().ShouldNotContain("b");
        Fleet.Revive("b");
        Work(seconds: 90);

        SubscribedTo().ShouldBe(before);
        Time.Await(consumer.DisposeAsync().AsTask());

        void Work(int seconds)
        {
            for (int i = 0; i < seconds; i++)
            {
                Send(producer, All);
                Read(consumer, Partitions);
                Time.Advance(TimeSpan.FromSeconds(1));
            }
        }
    });

    [Fact]
    public void Each_server_has_its_own_back_off_and_the_first_to_end_is_tried_when_all_rest() => Run(Partitions, () =>
    {
        RoutedTransport transport = Connect(["a", "b"]);
        Producer producer = NewProducer(transport);
        Send(producer, All);
        Fleet.Kill("a");
        Send(producer, All);
        Time.Advance(TimeSpan.FromSeconds(20));
        Fleet.Kill("b");
        Task sent = SendAsync(producer, "x");
        Time.Settle();
        Fleet.Streams.Clear();
        DateTimeOffset now = Time.Now;

        Fleet.Revive("b");
        Time.Await(sent);

        (Time.Now - now).ShouldBeLessThan(TimeSpan.FromMilliseconds(200), "b rests for the first time, and a for up to 5 s");
        Fleet.Streams.ShouldHaveSingleItem().Server.ShouldBe("b");
    });

    [Fact]
    public void Partition_moves_on_from_a_server_that_responds_but_cannot_answer() => Run(Partitions, () =>
    {
        Producer producer = NewProducer(Connect(["a", "b", "c"]));
        Send(producer, All);
        string[] before = ServersOf(All);
        Fleet.Faults["b"] = StreamHouseErrorCode.StorageFailed;

        Send(producer, All);
        Fleet.Streams.Clear();
        Send(producer, All);

        Fleet.Streams.Count.ShouldBe(Partitions, "no server has refused a batch");
        ServersOf(All).Zip(before).ShouldAllBe(s => s.First == s.Second || s.Second == "b");
    });

    [Fact]
    public void Servers_in_the_zone_of_the_client_are_preferred() => Run(Partitions, () =>
    {
        (Fleet.Zones["a"], Fleet.Zones["b"], Fleet.Zones["c"]) = ("west", "east", "east");
        RoutedTransport transport = Connect(["a", "b", "c"], "east");
        Producer producer = NewProducer(transport);

        Send(producer, All);
        Read(transport, Partitions);
        Fleet.Streams.Select(s => s.Server).Distinct().Order().ShouldBe(["b", "c"]);

        Fleet.Kill("b");
        Fleet.Kill("c");
        Send(producer, All);
        ServersOf(All).Distinct().ShouldBe(["a"]);

        Fleet.Revive("c");
        Time.Advance(TimeSpan.FromSeconds(7));
        Send(producer, All);
        ServersOf(All).Distinct().ShouldBe(["c"]);
    });

    [Fact]
    public void Partitions_return_to_the_zone_after_a_passing_error() => Run(Partitions, () =>
    {
        (Fleet.Zones["a"], Fleet.Zones["b"]) = ("west", "east");
        Producer producer = NewProducer(Connect(["a", "b"], "east"));
        Send(producer, All);
        Fleet.Faults["b"] = StreamHouseErrorCode.Overloaded;
        Send(producer, All);
        ServersOf(All).Distinct().ShouldBe(["a"]);

        Fleet.Faults.Clear();
        Time.Advance(TimeSpan.FromSeconds(61));
        Send(producer, All);

        ServersOf(All).Distinct().ShouldBe(["b"]);
    });

    [Fact]
    public void Silent_server_delays_the_search_for_zones_by_a_second_at_most() => Run(Partitions, () =>
    {
        (Fleet.Zones["a"], Fleet.Zones["b"]) = ("east", "west");
        Fleet.Silence("b");
        DateTimeOffset before = Time.Now;

        Send(NewProducer(Connect(["a", "b"], "east")), All);

        (Time.Now - before).ShouldBeLessThan(TimeSpan.FromSeconds(1.1));
        ServersOf(All).Distinct().ShouldBe(["a"]);
    });

    // The server of each partition's last stream.
    private string[] ServersOf(int[] partitions) => [.. partitions.Select(p => Fleet.Streams.Last(s => s.Partition == p).Server)];

    private string[] SubscribedTo() => [.. All.Select(p => Fleet.Subscribed[p])];

    private void Read(RoutedTransport transport, int count)
    {
        Consumer consumer = NewConsumer(transport);
        Read(consumer, count);
        Time.Await(consumer.DisposeAsync().AsTask());
    }
}
