using System.Net;
using System.Net.Sockets;
using System.Text;
using Confluent.Kafka;
using StreamHouse.Client;
using StreamHouse.Hosting;

namespace StreamHouse.Testing.Tests;

public sealed class TestServerTests
{
    [Theory]
    [InlineData(TestStorage.Memory)]
    [InlineData(TestStorage.TemporaryFolder)]
    public async Task Both_clients_write_and_read_across_a_restart(TestStorage storage)
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions { Storage = storage, Topics = { ["t"] = 1 } });
        (string kafka, string grpc, string http) = (server.BootstrapServers, server.GrpcAddress, server.HttpAddress);
        using IProducer<Null, string> producer = Clients.Producer(kafka);
        await producer.SendAsync("t", "by Kafka");
        await Clients.SendAsync(grpc, "t", "by gRPC");

        await server.RestartAsync();
        await producer.SendAsync("t", "after");

        (server.BootstrapServers, server.GrpcAddress, server.HttpAddress).ShouldBe((kafka, grpc, http));
        using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(
            new ConsumerConfig { BootstrapServers = kafka, GroupId = "g", AutoOffsetReset = AutoOffsetReset.Earliest }).Build();
        consumer.Subscribe("t");
        Enumerable.Range(0, 3).Select(_ => consumer.Consume(Eventually.Limit).Message.Value).ShouldBe(["by Kafka", "by gRPC", "after"]);
        await using StreamHouseClient client = Clients.Own(grpc);
        await using Consumer ours = client.CreateConsumer();
        ours.Assign("t", ConsumerStart.Earliest);
        (await ours.Select(record => Encoding.UTF8.GetString(record.Value!.Value.Span)).Take(3).ToArrayAsync()).ShouldBe(["by Kafka", "by gRPC", "after"]);
    }

    [Fact]
    public async Task Stopped_server_refuses_connections_until_its_restart()
    {
        await using TestServer server = await StartAsync();
        await Clients.SendAsync(server.GrpcAddress, "t", "kept");

        await server.StopAsync();

        (await Should.ThrowAsync<HttpRequestException>(() => Clients.ReadAsync(server.HttpAddress, "t"))).InnerException.ShouldBeOfType<SocketException>();
        await Should.ThrowAsync<InvalidOperationException>(() => server.CreateTopicAsync("u"));
        await server.RestartAsync();
        (await Clients.ReadAsync(server.HttpAddress, "t")).ShouldBe(["kept"]);
    }

    [Fact]
    public async Task Ports_are_free_at_no_moment_of_a_restart()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux lets a server listen beside a reservation.");
        await using TestServer server = await StartAsync();
        string[] addresses = [$"kafka://{server.BootstrapServers}", server.GrpcAddress, server.HttpAddress];

        Task restart = Task.Run(() => server.RestartAsync());

        do
        {
            addresses.ShouldNotContain(address => IsFree(new Uri(address).Port));
            await Task.Yield();
        }
        while (!restart.IsCompleted);
        await restart;
    }

    [Theory]
    [InlineData(TestStorage.Memory)]
    [InlineData(TestStorage.TemporaryFolder)]
    public async Task Moved_clock_lets_records_expire(TestStorage storage)
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions { Storage = storage });
        await using StreamHouseClient client = Clients.Own(server.GrpcAddress);
        await client.Admin.CreateTopicAsync(new NewTopic("t") { Partitions = 1, Config = new Dictionary<string, string> { ["retention.ms"] = "86400000" } });
        await Clients.SendAsync(server.GrpcAddress, "t", "old");
        (await Clients.ReadAsync(server.HttpAddress, "t")).ShouldBe(["old"]);

        server.Clock.Advance(TimeSpan.FromDays(2));

        await Eventually.TrueAsync(async () => (await client.Admin.GetTopicAsync("t")).Partitions[0].LogStartOffset == 1);
    }

    [Theory]
    [InlineData(TestStorage.Memory)]
    [InlineData(TestStorage.TemporaryFolder)]
    public async Task Clock_that_moves_while_the_server_is_stopped_lets_records_expire(TestStorage storage)
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions { Storage = storage, Topics = { ["t"] = 1 } });
        await Clients.SendAsync(server.GrpcAddress, "t", "old");
        await server.StopAsync();

        server.Clock.Advance(TimeSpan.FromDays(60));
        await server.RestartAsync();

        await using StreamHouseClient client = Clients.Own(server.GrpcAddress);
        await Eventually.TrueAsync(async () => (await client.Admin.GetTopicAsync("t")).Partitions[0].LogStartOffset == 1);
    }

    [Fact]
    public async Task Moved_clock_fires_timers_that_are_due_and_no_others()
    {
        TestClock clock = new();
        long began = clock.GetTimestamp();
        (Task hour, Task day) = (Task.Delay(TimeSpan.FromHours(1), clock), Task.Delay(TimeSpan.FromDays(1), clock));

        clock.Advance(TimeSpan.FromHours(2));

        await hour.WaitAsync(Eventually.Limit);
        await Task.Delay(TimeSpan.FromMilliseconds(1), clock).WaitAsync(Eventually.Limit);
        day.IsCompleted.ShouldBeFalse();
        clock.GetElapsedTime(began).ShouldBeGreaterThan(TimeSpan.FromHours(2));
        (clock.GetUtcNow() - DateTimeOffset.UtcNow).ShouldBeGreaterThan(TimeSpan.FromHours(1));
        Should.Throw<ArgumentOutOfRangeException>(() => clock.Advance(TimeSpan.FromTicks(-1)));
        Should.Throw<ArgumentOutOfRangeException>(() => clock.Advance(TimeSpan.MaxValue));
    }

    [Fact]
    public async Task Dropped_connections_close_at_every_port_and_new_ones_work()
    {
        await using TestServer server = await StartAsync();
        using HttpClient http = new();
        await using Stream events = await http.GetStreamAsync($"{server.HttpAddress}/v1/topics/t/events");
        using AppendFault hold = server.HoldAppends();
        using IProducer<Null, string> producer = Clients.Producer(server.BootstrapServers, c => (c.EnableIdempotence, c.MessageSendMaxRetries) = (false, 0));
        Task sent = producer.SendAsync("t", "cut");
        await hold.Reached.WaitAsync(Eventually.Limit);

        server.DropConnections();

        await Should.ThrowAsync<IOException>(() => events.CopyToAsync(Stream.Null));
        await Should.ThrowAsync<ProduceException<Null, string>>(() => sent);
        hold.Dispose();
        await Clients.SendAsync(server.GrpcAddress, "t", "next");
        (await Clients.ReadAsync(server.HttpAddress, "t")).ShouldBe(["cut", "next"]);
    }

    [Fact]
    public async Task Retriable_failures_end_in_order_and_once_for_an_idempotent_producer()
    {
        await using TestServer server = await StartAsync();
        using IProducer<Null, string> producer = Clients.Producer(server.BootstrapServers, c => c.BatchNumMessages = 1);
        using AppendFault fault = server.FailAppends(times: 3);
        string[] values = [.. Enumerable.Range(0, 20).Select(i => $"{i}")];

        await Task.WhenAll([.. values.Select(value => producer.SendAsync("t", value))]);

        fault.Hits.ShouldBe(3);
        (await Clients.ReadAsync(server.HttpAddress, "t")).ShouldBe(values);
    }

    [Fact]
    public async Task Permanent_failure_hits_only_its_topic_and_ends_with_the_fault()
    {
        await using TestServer server = await StartAsync();
        await server.CreateTopicAsync("other");
        using IProducer<Null, string> producer = Clients.Producer(server.BootstrapServers);

        using (server.FailAppends(AppendFailure.Permanent, "t"))
        {
            (await Should.ThrowAsync<ProduceException<Null, string>>(() => producer.SendAsync("t", "no"))).Error.Code.ShouldBe(ErrorCode.InvalidRecord);
            (await Should.ThrowAsync<StreamHouseException>(() => Clients.SendAsync(server.GrpcAddress, "t", "no"))).Message.ShouldContain("The test makes");
            await producer.SendAsync("other", "yes");
        }

        await producer.SendAsync("t", "yes");
        (await Clients.ReadAsync(server.HttpAddress, "t")).ShouldBe(["yes"]);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public async Task Lost_answer_stores_a_record_twice_unless_the_producer_is_idempotent(bool isIdempotent, int copies)
    {
        await using TestServer server = await StartAsync();
        using IProducer<Null, string> producer = Clients.Producer(server.BootstrapServers, c => c.EnableIdempotence = isIdempotent);
        using AppendFault fault = server.FailAppends(AppendFailure.AnswerLost, times: 1);

        await producer.SendAsync("t", "v");

        (await Clients.ReadAsync(server.HttpAddress, "t")).ShouldBe(Enumerable.Repeat("v", copies));
    }

    [Fact]
    public async Task Held_appends_are_invisible_and_then_stored_in_order()
    {
        await using TestServer server = await StartAsync();
        using IProducer<Null, string> producer = Clients.Producer(server.BootstrapServers, c => (c.BatchNumMessages, c.EnableIdempotence) = (1, false));
        AppendFault hold = server.HoldAppends("t");
        Task sent = Task.WhenAll(producer.SendAsync("t", "a"), producer.SendAsync("t", "b"), producer.SendAsync("t", "c"));
        await Eventually.TrueAsync(() => hold.Hits == 3);
        (await Clients.ReadAsync(server.HttpAddress, "t")).ShouldBeEmpty();
        sent.IsCompleted.ShouldBeFalse();

        hold.Dispose();

        await sent;
        (await Clients.ReadAsync(server.HttpAddress, "t")).ShouldBe(["a", "b", "c"]);
    }

    [Fact]
    public async Task Restart_refuses_held_appends_and_the_producer_sends_them_again()
    {
        await using TestServer server = await StartAsync();
        AppendFault hold = server.HoldAppends();
        Task sent = Clients.SendAsync(server.GrpcAddress, "t", "once");
        await hold.Reached.WaitAsync(Eventually.Limit);

        await server.RestartAsync();
        hold.Dispose();

        await sent;
        (await Clients.ReadAsync(server.HttpAddress, "t")).ShouldBe(["once"]);
    }

    [Fact]
    public async Task Faults_that_come_and_go_on_other_threads_lose_and_reorder_nothing()
    {
        await using TestServer server = await StartAsync();
        using IProducer<Null, string> producer = Clients.Producer(server.BootstrapServers, c => (c.BatchNumMessages, c.RetryBackoffMaxMs) = (4, 10));
        string[] values = [.. Enumerable.Range(0, 400).Select(i => $"{i}")];
        Task sent = Task.WhenAll([.. values.Select(value => producer.SendAsync("t", value))]);

        await Task.WhenAll(Enumerable.Range(0, 3).Select(kind => Task.Run(async () =>
        {
            for (int round = 0; round < 10 && !sent.IsCompleted; round++)
            {
                using AppendFault fault = kind == 0 ? server.HoldAppends() : server.FailAppends(kind == 1 ? AppendFailure.Retriable : AppendFailure.AnswerLost);
                await Task.WhenAny(fault.Reached, sent);
            }
        })));

        await sent;
        (await Clients.ReadAsync(server.HttpAddress, "t")).ShouldBe(values);
    }

    [Fact]
    public async Task Mistakes_name_their_cause()
    {
        (await Should.ThrowAsync<StreamHouseServerException>(() => TestServer.StartAsync(new TestServerOptions { Settings = { ["Kafka:Prot"] = "1" } })))
            .Message.ShouldContain("Kafka:Prot: there is no such setting");
        (await Should.ThrowAsync<ArgumentException>(() => TestServer.StartAsync(new TestServerOptions { Settings = { ["datadir"] = "mine" } })))
            .Message.ShouldContain("DataDir");
        (await Should.ThrowAsync<ArgumentException>(() => TestServer.StartAsync(new TestServerOptions { Topics = { ["a b"] = 1 } })))
            .Message.ShouldContain("a b");

        TestServer server = await StartAsync();
        await server.DisposeAsync();
        await server.DisposeAsync();
        await Should.ThrowAsync<ObjectDisposedException>(() => server.RestartAsync());
        await Should.ThrowAsync<ObjectDisposedException>(() => server.CreateTopicAsync("u"));
        Should.Throw<ObjectDisposedException>(() => server.HoldAppends());
    }

    [Fact]
    public async Task Nobody_keeps_waiting_for_a_fault_that_has_ended()
    {
        await using TestServer server = await StartAsync();
        AppendFault disposed = server.HoldAppends("typo"), forgotten = server.FailAppends(topic: "typo");

        disposed.Dispose();
        await server.RestartAsync();
        (disposed.Reached.IsCanceled, forgotten.Reached.IsCompleted).ShouldBe((true, false));

        await server.DisposeAsync();
        forgotten.Reached.IsCanceled.ShouldBeTrue();
    }

    // For ProtocolType.Tcp, .NET would set SO_REUSEADDR, which shares a port that nobody listens on.
    private static bool IsFree(int port)
    {
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Unspecified);
        return Record.Exception(() => socket.Bind(new IPEndPoint(IPAddress.Loopback, port))) is null;
    }

    private static Task<TestServer> StartAsync() => TestServer.StartAsync(new TestServerOptions { Topics = { ["t"] = 1 } });
}
