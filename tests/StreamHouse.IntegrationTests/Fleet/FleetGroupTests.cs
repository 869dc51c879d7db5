using System.Collections.Concurrent;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Consumer groups of the .NET client in a fleet.</summary>
public sealed class FleetGroupTests(S3Server s3) : IClassFixture<S3Server>
{
    private const string Topic = "orders";
    private const string Group = "billing";
    private const int Partitions = 6;
    private const int RecordsEach = 20;

    /// <summary>One server coordinates the group. The members that start at another one have to find it.</summary>
    [Fact]
    public async Task Members_that_start_at_different_servers_share_a_topic_and_read_everything()
    {
        string database = await PostgresServer.CreateDatabaseAsync();
        await using EmbeddedServer first = await TestSite.Busy.InFleet(s3, database, "node-1").StartEmbeddedAsync();
        await using EmbeddedServer second = await TestSite.Busy.InFleet(s3, database, "node-2").StartEmbeddedAsync();
        EmbeddedServer[] fleet = [first, second];
        StreamHouseClient[] clients = [.. fleet.Select(server => new StreamHouseClient(server.Endpoints.Grpc))];
        await Eventually.TrueAsync(async () => (await clients[0].Admin.DescribeClusterAsync()).Agents.Count(a => a.GroupShards > 0) == 2);
        await clients[0].Admin.CreateTopicAsync(new NewTopic(Topic) { Partitions = Partitions });
        Consumer[] members = [.. clients.Select(c => c.CreateConsumer(new ConsumerOptions { Group = Group }))];
        ConcurrentDictionary<(int Partition, long Offset), bool> read = [];
        using CancellationTokenSource enough = new();
        Task[] reading = [.. members.Select(m => ReadAsync(m, read, enough.Token))];
        try
        {
            await UntilAsync(() => members.All(m => m.Assignment.Count == Partitions / 2), fleet, () => "The members do not share the topic.");
            await ProduceAsync(clients[0]);
            await UntilAsync(() => read.Count == Partitions * RecordsEach, fleet, () => $"Only {read.Count} records were read.");
        }
        finally
        {
            enough.Cancel();
            await Task.WhenAll(reading);
            foreach ((Consumer member, StreamHouseClient client) in members.Zip(clients))
            {
                await member.DisposeAsync();
                await client.DisposeAsync();
            }
        }
    }

    private static async Task ProduceAsync(StreamHouseClient client)
    {
        await using Producer producer = client.CreateProducer();
        for (int i = 0; i < Partitions * RecordsEach; i++)
        {
            await producer.EnqueueAsync(Topic, default, "v"u8, partition: i % Partitions);
        }
        await producer.FlushAsync();
    }

    private static async Task ReadAsync(Consumer member, ConcurrentDictionary<(int Partition, long Offset), bool> read, CancellationToken enough)
    {
        member.Subscribe([Topic]);
        try
        {
            await foreach (ConsumedRecord record in member.WithCancellation(enough))
            {
                read[(record.Partition, record.Offset)] = true;
            }
        }
        catch (OperationCanceledException)
        {
            // All records were read.
        }
    }

    private static Task UntilAsync(Func<bool> condition, EmbeddedServer[] fleet, Func<string> failure) =>
        Eventually.TrueAsync(condition, explain: () => $"{failure()}\n{fleet[0].Log}\n{fleet[1].Log}");
}
