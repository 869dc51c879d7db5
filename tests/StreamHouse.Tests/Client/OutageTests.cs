using StreamHouse.Client;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Client;

/// <summary>What an operator reads in the log of a program whose server stops responding.</summary>
public sealed class OutageTests : ClientRig
{
    private LogLines Log { get; } = new();

    [Fact]
    public void Outage_is_logged_once_at_each_end_however_many_notice_it() => Run(client =>
    {
        Producer[] producers = [client.CreateProducer(), client.CreateProducer()];
        Task[] reading = [ReadAsync(client, group: null), ReadAsync(client, "billing"), ReadAsync(client, "billing"), ReadAsync(client, "audit")];
        Time.Await(SendAsync(producers, 30));
        Time.Advance(TimeSpan.FromSeconds(10));
        Log.Clear();

        Network.IsDown = true;
        Task sent = SendAsync(producers, 30);
        Time.Advance(TimeSpan.FromSeconds(30));

        Log.All.ShouldBe(
            ["Warning: The server at http://127.0.0.1:50051 does not respond. The client retries until it is back. "
                + "Check that it runs at this address: The connection was refused."]);

        Network.IsDown = false;
        Time.Await(sent);
        Time.Advance(TimeSpan.FromSeconds(10));

        Log.All.Length.ShouldBe(2, string.Join('\n', Log.All));
        Log.All[1].ShouldMatch(@"^Information: The server at http://127\.0\.0\.1:50051 responds again after 3\d(\.\d)? s$");
        reading.ShouldAllBe(task => !task.IsCompleted);
    });

    [Fact]
    public void Records_that_fail_in_an_outage_are_counted_in_the_line_that_ends_it() => Run(client =>
    {
        Producer producer = client.CreateProducer(new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(5), BatchRecordsMax = 2 });
        Time.Await(SendAsync(producer, "warm", partition: null));

        Network.IsDown = true;
        for (int i = 0; i < 40; i++)
        {
            Time.Await(EnqueueAsync(producer, "v"));
        }
        Time.Advance(TimeSpan.FromSeconds(20));
        Network.IsDown = false;
        Time.Await(SendAsync(producer, "again", partition: null));

        Log.All.Length.ShouldBe(2, string.Join('\n', Log.All));
        Log.All[1].ShouldContain("Records that failed after DeliveryTimeout: 40");
    });

    [Fact]
    public void Records_that_fail_in_an_outage_without_end_are_counted_when_the_client_closes() => Run(client =>
    {
        Producer producer = client.CreateProducer(new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(5) });
        Time.Await(SendAsync(producer, "warm", partition: null));
        Network.IsDown = true;
        Time.Await(EnqueueAsync(producer, "v"));
        Should.Throw<StreamHouseException>(() => Time.Await(producer.DisposeAsync().AsTask()));
        Time.Await(client.DisposeAsync().AsTask());

        Log.All[^1].ShouldBe("Warning: The client closes while the server at http://127.0.0.1:50051 does not respond. Records that failed: 1");
    });

    [Fact]
    public void Broken_stream_that_opens_again_at_once_is_not_logged() => Run(client =>
    {
        Task reading = ReadAsync(client, group: null);
        Time.Advance(TimeSpan.FromSeconds(1));
        for (int i = 0; i < 10; i++)
        {
            Network.BreakSubscriptions();
            Time.Advance(TimeSpan.FromMilliseconds(300));
        }

        Log.All.ShouldBeEmpty();
        reading.IsCompleted.ShouldBeFalse();
    });

    [Fact]
    public void Batch_that_the_server_rejects_is_one_line_without_a_stack_trace() => Run(client =>
    {
        Producer producer = client.CreateProducer();
        Time.Await(SendAsync(producer, "warm"));
        Holds = true;
        Task refused = SendAsync(producer, "v");
        Held[0].Refuse(StreamHouseErrorCode.InvalidRecord);
        Should.Throw<StreamHouseException>(() => Time.Await(refused));

        Log.All.ShouldBe(["Warning: A batch for orders/0 failed. Its records (1) are not in the log: Refused: InvalidRecord."]);
    });

    [Fact]
    public void Batch_without_a_known_outcome_is_not_called_lost() => Run(client =>
    {
        Producer producer = client.CreateProducer(new ProducerOptions { BatchRecordsMax = 1 });
        Time.Await(SendAsync(producer, "warm"));
        Holds = true;
        Task refused = SendAsync(producer, "a");
        Task unknown = SendAsync(producer, "b");
        Held[0].Refuse(StreamHouseErrorCode.InvalidRecord);
        Held[0].Lose();
        Holds = false;
        Time.Advance(TimeSpan.FromSeconds(1));
        Should.Throw<StreamHouseException>(() => Time.Await(refused));
        Should.Throw<StreamHouseException>(() => Time.Await(unknown)).IsOutcomeUnknown.ShouldBeTrue();

        Log.All.Length.ShouldBe(2, string.Join('\n', Log.All));
        Log.All[1].ShouldStartWith("Warning: A batch for orders/0 failed. Its records (1) may be in the log or not: ");
    });

    private static Task<RecordMetadata[]> SendAsync(Producer[] producers, int count) => Task.WhenAll(
        producers.SelectMany(producer => Enumerable.Range(0, count).Select(i => SendAsync(producer, "v", i % 3))));

    private static async Task ReadAsync(StreamHouseClient client, string? group)
    {
        Consumer consumer = client.CreateConsumer(new ConsumerOptions { Group = group });
        if (group is null)
        {
            consumer.Assign(Topic, ConsumerStart.Earliest);
        }
        else
        {
            consumer.Subscribe([Topic]);
        }
        await foreach (ConsumedRecord _ in consumer)
        {
            // Reading on is all that matters here.
        }
    }

    private void Run(Action<StreamHouseClient> test) => Run(partitions: 3, () => test(Network.CreateClient(new(), Time, Log)));
}
