using System.Collections.Concurrent;
using System.Diagnostics.Tracing;
using System.Text;
using StreamHouse.Client;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Calling;

/// <summary>Transactions over the partitions of three nodes.</summary>
[Full]
public sealed class StreamedTransactionTests
{
    private const string Topic = "wide";
    private const int Partitions = 6;

    private readonly List<string> _committed = [];
    private int _transactions;

    [Fact]
    public async Task Claims_markers_and_writes_need_no_http_also_after_a_restart()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync(RecordDurability.Quorum);
        await using StreamHouseClient client = cluster.Connect("a");
        await client.Admin.CreateTopicAsync(new(Topic) { Partitions = Partitions, Durability = RecordDurability.Quorum });
        await using Producer producer = client.CreateProducer(new() { TransactionalId = "streamed", Linger = TimeSpan.Zero });
        await producer.InitTransactionsAsync();
        using HttpCalls calls = new();

        (await TransactAsync()).ShouldBe(0);
        await cluster.StopAsync("c");
        await cluster.StartAsync("c");
        await Eventually.TrueAsync(async () => await TransactAsync() == 0);

        await using Consumer consumer = client.CreateConsumer();
        consumer.Assign(Topic, ConsumerStart.Earliest);
        (await TestCluster.ReadAsync(consumer, _committed.Count)).ShouldBe(_committed, ignoreOrder: true);

        // Returns how many such calls to this cluster have used HTTP.
        async Task<int> TransactAsync()
        {
            int[] ports =
            [
                .. (await client.Nodes.ListAsync()).Nodes.SelectMany(n => (string[])[$"tcp://{n.Address}", $"{cluster[n.Name].Endpoints.Grpc}"])
                    .Select(address => new Uri(address).Port),
            ];
            calls.Ports.Clear();
            await WriteAsync(producer, commits: false);
            await WriteAsync(producer, commits: true);
            return calls.Ports.Count(ports.Contains);
        }
    }

    private async Task WriteAsync(Producer producer, bool commits)
    {
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync();
        string[] values = [.. Enumerable.Range(0, Partitions).Select(partition => $"{_transactions}-{partition}")];
        _transactions++;
        await Task.WhenAll(values.Select(
            async (value, partition) => await producer.SendAsync(Topic, default, Encoding.UTF8.GetBytes(value), partition: partition)));
        await (commits ? transaction.CommitAsync() : transaction.AbortAsync());
        _committed.AddRange(commits ? values : []);
    }

    /// <summary>Notes the ports at which this process makes such calls over HTTP.</summary>
    private sealed class HttpCalls : EventListener
    {
        public ConcurrentQueue<int> Ports { get; } = [];

        protected override void OnEventSourceCreated(EventSource eventSource)
        {
            if (eventSource.Name == "System.Net.Http")
            {
                EnableEvents(eventSource, EventLevel.Informational);
            }
        }

        protected override void OnEventWritten(EventWrittenEventArgs eventData)
        {
            if (eventData is { EventName: "RequestStart", Payload: [_, _, int port, string path, ..] }
                && path.Split('/')[^1] is "write" or "Claim" or "WriteMarker")
            {
                Ports.Enqueue(port);
            }
        }
    }
}
