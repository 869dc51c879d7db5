using StreamHouse.Client;
using StreamHouse.Client.Routing;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Client.Routing;

public sealed class RoutedTransportTests : FleetRig
{
    private const int Partitions = 3;

    public RoutedTransportTests()
        : base(forwardsAll: false)
    {
        Fleet.Lead("a", 0);
        Fleet.Lead("b", 1);
        Fleet.Lead("c", 2);
        Transport = Connect(["a"]);
    }

    private RoutedTransport Transport { get; set; }

    [Fact]
    public void Records_go_to_the_leaders_at_once() => Run(Partitions, () =>
    {
        Producer producer = NewProducer(Transport);

        Send(producer, 0, 1, 2);

        Fleet.Refused.ShouldBe(0);
    });

    [Fact]
    public void Records_of_a_moved_partition_follow_it_without_a_wait_and_in_order() => Run(Partitions, () =>
    {
        Producer producer = NewProducer(Transport);
        Send(producer, 1);
        Fleet.Lead("c", 1);
        DateTimeOffset before = Time.Now;

        Task[] sent = [.. Enumerable.Range(0, 10).Select(i => SendAsync(producer, $"v{i}", 1))];
        Time.Settle();

        sent.ShouldAllBe(s => s.IsCompletedSuccessfully);
        Time.Now.ShouldBe(before);
        Stored(1).ShouldBe(["x", .. Enumerable.Range(0, 10).Select(i => $"v{i}")]);
    });

    [Fact]
    public void Batches_of_a_partition_without_a_known_leader_cannot_overtake_each_other() => Run(Partitions, () =>
    {
        Producer producer = NewProducer(new ProducerOptions { Linger = TimeSpan.Zero }, Transport);
        Send(producer, 0, 1, 2);
        GetNoResponse("b");
        Fleet.Lead("a", 1);
        Holds = true;

        for (int i = 0; i < 4; i++)
        {
            _ = SendAsync(producer, $"v{i}", 1);
            Time.Settle();

            // Another request gets no response, so the next one would go to another server.
            GetNoResponse("a");
        }

        Fleet.Refused.ShouldBe(0);
        Holds = false;
        Held.ToList().ForEach(b => b.Accept());
    });

    [Fact]
    public void Partition_can_move_after_an_unexpected_error() => Run(Partitions, () =>
    {
        Producer producer = NewProducer(Transport);
        Send(producer, 1);
        Network.Bug = new InvalidOperationException("a bug, says the test");
        Send(producer, 1);

        Fleet.Lead("c", 1);
        Send(producer, 1);

        Stored(1).ShouldBe(["x", "x", "x"]);
    });

    [Fact]
    public void Client_survives_the_loss_of_the_only_server_that_it_was_configured_with() => Run(Partitions, () =>
    {
        Producer producer = NewProducer(Transport);
        Send(producer, 0, 1, 2);
        Fleet.Kill("a");
        Fleet.Lead("b", 0);

        Send(producer, 0, 1, 2);

        Stored().ShouldBe(["x", "x"]);
    });

    [Fact]
    public void Client_leaves_a_server_that_has_lost_the_metadata_store() => Run(Partitions, () =>
    {
        Consumer consumer = NewConsumer(Transport);
        Producer producer = NewProducer(Transport);
        Send(producer, 0, 1, 2);
        PartitionsRead(consumer, 3).Order().ShouldBe([0, 1, 2]);

        Fleet.Isolate("a");
        Fleet.Lead("b", 0);
        Send(producer, 0);

        PartitionsRead(consumer, 1).ShouldBe([0]);
        Time.Await(NewAdmin(Transport).ListOffsetsAsync(Topic, OffsetSpec.Latest, [0])).ShouldHaveSingleItem().Offset.ShouldBe(2);
    });

    [Fact]
    public void Client_asks_the_next_configured_server_if_the_only_leader_has_lost_the_metadata_store() => Run(Partitions, () =>
    {
        Fleet.Lead("a", 0, 1, 2);
        Transport = Connect(["a", "b"]);
        Consumer consumer = NewConsumer(Transport);
        Send(NewProducer(Transport), 0, 1, 2);
        PartitionsRead(consumer, 3).Order().ShouldBe([0, 1, 2]);

        Fleet.Isolate("a");
        Fleet.Lead("b", 0, 1, 2);

        Time.Advance(TimeSpan.FromSeconds(5));
        Send(NewProducer(Transport), 0, 1, 2);
        PartitionsRead(consumer, 3).Order().ShouldBe([0, 1, 2]);
    });

    [Fact]
    public void Consumer_reads_from_all_leaders_and_follows_a_partition() => Run(Partitions, () =>
    {
        Producer producer = NewProducer(Transport);
        Send(producer, 0, 1, 2);
        Consumer consumer = NewConsumer(Transport);
        PartitionsRead(consumer, 3).Order().ShouldBe([0, 1, 2]);

        Fleet.Lead("a", 1, 2);
        Send(producer, 1, 2);
        PartitionsRead(consumer, 2).Order().ShouldBe([1, 2]);

        Fleet.Kill("a");
        Fleet.Lead("b", 0, 1, 2);
        Send(producer, 0, 1, 2);
        PartitionsRead(consumer, 3).Order().ShouldBe([0, 1, 2]);
    });

    [Fact]
    public void Consumer_leaves_a_server_that_falls_silent_while_others_still_send() => Run(Partitions, () =>
    {
        Send(NewProducer(Transport), 0, 1, 2);
        Consumer consumer = NewConsumer(Transport);
        PartitionsRead(consumer, 3).Order().ShouldBe([0, 1, 2]);

        Fleet.Silence("b");
        Fleet.Lead("a", 1);
        Transport = Connect(["a"]);
        Producer producer = NewProducer(Transport);
        Send(producer, 1);
        for (int second = 0; second < 20; second++)
        {
            Send(producer, 0);
            Time.Advance(TimeSpan.FromSeconds(1));
        }

        PartitionsRead(consumer, 20).ShouldContain(1);
    });

    [Fact]
    public void Loss_of_a_server_does_not_delay_the_records_of_the_others() => Run(Partitions, () =>
    {
        Producer producer = NewProducer(Transport);
        Send(producer, 0, 1, 2);
        Consumer consumer = NewConsumer(Transport);
        PartitionsRead(consumer, 3);
        Fleet.Kill("b");
        Time.Advance(TimeSpan.FromSeconds(30));
        DateTimeOffset before = Time.Now;

        Send(producer, [.. Enumerable.Repeat(0, 100)]);
        PartitionsRead(consumer, 100);

        (Time.Now - before).ShouldBeLessThan(TimeSpan.FromMilliseconds(100));
    });

    [Fact]
    public void Search_for_a_leader_hardly_delays_the_records_of_the_others() => Run(Partitions, () =>
    {
        Send(NewProducer(Transport), 0, 1, 2);
        Consumer consumer = NewConsumer(Transport);
        PartitionsRead(consumer, 3);
        Fleet.Silence("a");
        Fleet.Lead("c", 0);
        Transport = Connect(["b"]);
        Producer producer = NewProducer(Transport);

        for (int i = 0; i < 200; i++)
        {
            Send(producer, 1, 2);
            PartitionsRead(consumer, 2, secondsMax: 2).Order().ShouldBe([1, 2]);
            Time.Advance(TimeSpan.FromMilliseconds(100));
        }

        Send(producer, 0);
        PartitionsRead(consumer, 1).ShouldBe([0]);
    });

    [Fact]
    public void Connections_to_servers_that_have_gone_are_closed() => Run(Partitions, () =>
    {
        Producer producer = NewProducer(Transport);
        Send(producer, 0, 1, 2);
        Fleet.Connected.ShouldBe(["a", "b", "c"], ignoreOrder: true);
        Fleet.Kill("b");
        Fleet.Lead("a", 1, 2);
        Send(producer, 0, 1, 2);

        Time.Await(Transport.FindLeadersAsync(Topic, TimeSpan.FromSeconds(5), CancellationToken.None));

        Fleet.Connected.ShouldBe(["a", "c"], ignoreOrder: true, "the others may answer when all configured servers are gone");
    });

    [Fact]
    public void A_connection_stays_open_while_requests_use_it() => Run(Partitions, () =>
    {
        ServerConnections connections = new(["a"], Fleet.Connect, Time);
        ServerConnection first = connections.Enter("b");
        ServerConnection second = connections.Enter("b");
        connections.Failed(first);
        connections.Leave(first);

        connections.CloseFailed(new HashSet<string>());
        Fleet.Connected.ShouldContain("b");

        connections.Leave(second);
        Fleet.Connected.ShouldNotContain("b");
    });

    [Fact]
    public void Offsets_come_from_the_leaders() => Run(Partitions, () =>
    {
        Send(NewProducer(Transport), 1, 2, 2);

        Time.Await(NewAdmin(Transport).ListOffsetsAsync(Topic, OffsetSpec.Latest, [0, 1, 2])).Select(o => o.Offset).ShouldBe([0L, 1, 2]);
    });

    [Fact]
    public void List_of_groups_has_those_of_all_living_servers() => Run(Partitions, () =>
    {
        Fleet.Groups["a"] = ["billing"];
        Fleet.Groups["b"] = ["audit", "shipping"];
        Fleet.Groups["c"] = ["of-a-dead-server"];
        Fleet.Kill("c");

        Time.Await(NewAdmin(Transport).ListConsumerGroupsAsync()).Select(g => g.Group).ShouldBe(["audit", "billing", "shipping"]);
        Time.Await(NewAdmin(Transport).ListGroupsAsync()).ShouldBe(["audit", "billing", "shipping"]);
    });

    [Fact]
    public void Producer_that_was_sent_to_a_dead_leader_follows_the_next_one_without_a_further_wait() => Run(Partitions, () =>
    {
        Producer producer = NewProducer(Transport);
        Send(producer, 0);
        Fleet.Lead("b", 0);
        Fleet.Kill("b");
        Task sent = SendAsync(producer, "v", 0);
        Time.Settle();
        sent.IsCompleted.ShouldBeFalse();

        // This server is new to the client, so only a second redirect leads there.
        Fleet.Lead("d", 0);
        Time.Advance(TimeSpan.FromMilliseconds(130));

        sent.IsCompletedSuccessfully.ShouldBeTrue();
    });

    [Fact]
    public void Consumer_follows_a_moved_partition_without_a_wait() => Run(Partitions, () =>
    {
        Producer producer = NewProducer(Transport);
        Consumer consumer = NewConsumer(Transport);
        Send(producer, 1);
        Task read = ReadAsync(consumer, 2);
        Time.Settle();

        Fleet.Lead("c", 1);
        Send(producer, 1);
        Time.Advance(TimeSpan.FromMilliseconds(1));

        (read.IsCompletedSuccessfully, Fleet.Subscribed[1]).ShouldBe((true, "c"));
    });

    private void GetNoResponse(string server)
    {
        PartitionStart start = new() { Partition = 1, Start = new StartPosition { Kind = StartPosition.Types.Kind.Offset } };
        Network.IsDown = true;
        ServerStream stream = Transport.Subscribe(server, new SubscribeRequest { Topic = Topic, HeartbeatMs = 5000, Partitions = { start } });
        Should.Throw<StreamHouseException>(() => Time.Await(stream.ReadAsync(CancellationToken.None).AsTask()));
        Time.Await(stream.DisposeAsync().AsTask());
        Network.IsDown = false;
    }

    private List<int> PartitionsRead(Consumer consumer, int count, int secondsMax = 60) =>
        Time.Await(ReadAsync(consumer, count), secondsMax).ConvertAll(record => record.Partition);
}
