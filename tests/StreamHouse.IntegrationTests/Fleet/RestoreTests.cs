using Confluent.Kafka;
using StreamHouse.IntegrationTests.Kafka.Transactions;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Restores a fleet's database by the steps of docs/operate/postgresql.md.</summary>
public sealed class RestoreTests(S3Server s3) : FolderTest, IClassFixture<S3Server>
{
    [Fact]
    public async Task A_restored_dump_gets_the_later_records_back_hides_aborted_ones_and_leaves_no_transaction_open()
    {
        (string first, string restored) = (await PostgresServer.CreateDatabaseUrlAsync(), await PostgresServer.CreateDatabaseUrlAsync());
        await using (EmbeddedServer server = await StartAsync(first, "node-1"))
        {
            await new CommittedTopics(server.Kafka).CreateAsync("t");
            using IProducer<string, string> worker = Transactional(server, "worker");
            using IProducer<string, string> dying = Transactional(server, "dying");
            await BeginAsync(worker, "begun before the dump");
            await RunAsync("pg_dump", "--format=custom", "--file=streamhouse.dump", first);
            worker.CommitTransaction(Eventually.Limit);
            await BeginAsync(worker, "aborted");
            worker.AbortTransaction(Eventually.Limit);
            await BeginAsync(dying, "open");
            await BeginAsync(worker, "committed");
            worker.CommitTransaction(Eventually.Limit);

            // The next transaction begins only after the markers of the last one.
            await BeginAsync(worker, "open too");
            await server.StopAsync();
        }

        await RunAsync("pg_restore", "--no-owner", "--dbname", restored, "streamhouse.dump");

        EmbeddedServer[] fleet = await Task.WhenAll(
            StartAsync(restored, "node-1", "Broker:AcceptOldMetadata=true"), StartAsync(restored, "node-2", "Broker:AcceptOldMetadata=true"));
        await using EmbeddedServer one = fleet[0], two = fleet[1];
        using (IProducer<string, string> worker = Transactional(two, "worker"))
        {
            await BeginAsync(worker, "after");
            worker.CommitTransaction(Eventually.Limit);
        }
        CommittedTopics topics = new(one.Kafka);
        string[] committed = ["begun before the dump", "committed", "after"];
        ShouldHave(await topics.ReadAsync("t", read => read.Count >= committed.Length * CommittedTopics.Partitions), committed);
        ShouldHave(topics.Read("t", IsolationLevel.ReadUncommitted), ["begun before the dump", "aborted", "open", "committed", "open too", "after"]);
        fleet.Count(server => server.Log.Contains("The metadata is repaired")).ShouldBe(1);
    }

    private static void ShouldHave(List<Message<string, string>> read, string[] values)
    {
        for (int partition = 0; partition < CommittedTopics.Partitions; partition++)
        {
            read.Where(m => m.Key == $"{partition}").Select(m => m.Value).ShouldBe(values);
        }
    }

    private static IProducer<string, string> Transactional(EmbeddedServer server, string id)
    {
        IProducer<string, string> producer = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = server.Kafka, TransactionalId = id, TransactionTimeoutMs = 900_000 }).Build();
        producer.InitTransactions(Eventually.Limit);
        return producer;
    }

    // Writes the value to each partition, with the partition's number as its key.
    private static Task<DeliveryResult<string, string>[]> BeginAsync(IProducer<string, string> producer, string value)
    {
        producer.BeginTransaction();
        return Task.WhenAll(Enumerable.Range(0, CommittedTopics.Partitions).Select(partition => producer.ProduceAsync(
            new TopicPartition("t", partition), new Message<string, string> { Key = $"{partition}", Value = value },
            TestContext.Current.CancellationToken)));
    }

    private async Task RunAsync(string program, params string[] arguments)
    {
        await Tool.OutputAsync(program, arguments, Folder);
    }

    // After a stop that is cut short, the restored fleet would wait four minutes for silence in the bucket.
    private Task<EmbeddedServer> StartAsync(string database, string agent, params string[] settings) =>
        TestSite.Busy.InFleet(s3, database, agent).With("ShutdownTimeout=1m").With(settings).StartEmbeddedAsync();
}
