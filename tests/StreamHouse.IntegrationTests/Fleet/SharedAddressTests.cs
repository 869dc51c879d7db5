using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>API servers behind one load balancer advertise its address to Kafka clients.</summary>
public sealed class SharedAddressTests(S3Server s3) : FolderTest, IClassFixture<S3Server>
{
    private const string Topic = "orders";
    private const int Partitions = 4;

    private readonly ConcurrentDictionary<(int Partition, long Offset), bool> _read = [];
    private readonly ConcurrentQueue<string> _errors = [];

    [Fact]
    [Long("It kills processes under load. CI has the simulation and a shorter crash audit.")]
    public async Task Clients_that_know_only_the_load_balancer_produce_and_share_a_topic_over_the_death_of_a_server()
    {
        using Balancer balancer = new();
        string database = await PostgresServer.CreateDatabaseAsync();
        TestSite site = TestSite.Busy.With("Kafka:Leaders=Api");
        await using EmbeddedServer agent = await site.InFleet(s3, database, "agent").With("Role=Agent").StartEmbeddedAsync();
        TestSite api = site.With("Role=Api", $"Kafka:AdvertisedListeners=internal://{balancer.Address}");
        await using ServerProcess first =
            await api.InFleet(s3, database, "api-1").In(Folder).With($"EndpointsFile={Folder}/endpoints.json").StartProcessAsync();
        await using EmbeddedServer second = await api.InFleet(s3, database, "api-2").StartEmbeddedAsync();
        balancer.Servers = [IPEndPoint.Parse(first.Kafka), IPEndPoint.Parse(second.Kafka)];
        using CancellationTokenSource stop = new();
        Task[] members = [];
        try
        {
            await ProduceAsync(balancer, 50);
            members = [.. Enumerable.Range(0, 2).Select(_ => Task.Factory.StartNew(() => Read(balancer, stop.Token), TaskCreationOptions.LongRunning))];
            await UntilAsync(50, first, second);
            balancer.Used.ShouldBe(2, "both servers have clients");
            int id = await DescribeBrokerAsync(balancer);

            // The port of the dead server is free, so a server of another test could get it.
            balancer.Servers = [IPEndPoint.Parse(second.Kafka)];
            await first.KillAsync();
            await ProduceAsync(balancer, 50);
            await UntilAsync(100, second);
            (await DescribeBrokerAsync(balancer)).ShouldBe(id, "clients hang if the address gets another id");
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(members);
        }
        _errors.ShouldBeEmpty();
    }

    // Each client reaches the next server.
    private static async Task<int> DescribeBrokerAsync(Balancer balancer)
    {
        HashSet<int> ids = [];
        for (int i = 0; i < 3; i++)
        {
            using IAdminClient admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = $"{balancer.Address}" })
                .SetLogHandler((_, _) => { }).Build();
            int id = admin.GetMetadata(TimeSpan.FromMinutes(1)).Brokers.Single().BrokerId;
            ConfigResource broker = new() { Type = ResourceType.Broker, Name = $"{id}" };
            (await admin.DescribeConfigsAsync([broker])).Single().Entries["broker.id"].Value.ShouldBe(broker.Name);
            ids.Add(id);
        }
        return ids.ShouldHaveSingleItem();
    }

    private static async Task ProduceAsync(Balancer balancer, int recordsEach)
    {
        ProducerConfig config = new() { BootstrapServers = $"{balancer.Address}", EnableIdempotence = true, ReconnectBackoffMaxMs = 500 };
        using IProducer<byte[], byte[]> producer = new ProducerBuilder<byte[], byte[]>(config).SetLogHandler((_, _) => { }).Build();
        await Task.WhenAll(Enumerable.Range(0, Partitions * recordsEach).Select(i => producer.ProduceAsync(
            new TopicPartition(Topic, i % Partitions), new Message<byte[], byte[]> { Value = BitConverter.GetBytes(i) })));
    }

    private void Read(Balancer balancer, CancellationToken ct)
    {
        ConsumerConfig config = new()
        {
            BootstrapServers = $"{balancer.Address}", GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Earliest, ReconnectBackoffMaxMs = 500,
        };
        using IConsumer<byte[], byte[]> consumer = new ConsumerBuilder<byte[], byte[]>(config).BuildNoting(_errors);
        consumer.Subscribe(Topic);
        consumer.Follow(record => _read[(record.Partition.Value, record.Offset.Value)] = true, ct);
    }

    private Task UntilAsync(int recordsEach, params IRunningServer[] servers) => Eventually.TrueAsync(
        () => _read.Count >= Partitions * recordsEach,
        explain: () => $"Only {_read.Count} records were read.\n{string.Join('\n', _errors)}\n{string.Join('\n', servers.Select(s => s.Log))}");

    /// <summary>Gives each new connection to the next server.</summary>
    private sealed class Balancer : TcpProxy
    {
        private readonly ConcurrentDictionary<EndPoint, bool> _used = [];
        private int _next;

        public IPEndPoint[] Servers { get; set; } = [];

        /// <summary>The number of servers that have had a connection.</summary>
        public int Used => _used.Count;

        protected override EndPoint? ChooseTarget() => Servers is [_, ..] all ? all[(uint)Interlocked.Increment(ref _next) % all.Length] : null;

        protected override Task CarryAsync(Socket client, Socket server)
        {
            _used[server.RemoteEndPoint!] = true;
            return base.CarryAsync(client, server);
        }
    }
}
