using StreamHouse.Client;

namespace StreamHouse.Tests.Handlers;

/// <summary>A consumer has read 10 records. Its topic is then deleted, and a new one takes the name.</summary>
public sealed class ReplacedTopicTests : HandlerRig
{
    [Theory]
    [InlineData(true, 5)]
    [InlineData(true, 10)]
    [InlineData(true, 15)]
    [InlineData(false, 15)]
    public async Task Consumer_reads_and_commits_the_whole_new_topic(bool isMember, int records)
    {
        await using Consumer consumer = await ReadOldTopicAsync(isMember);
        await consumer.CommitAsync(Ct);
        await ReplaceAsync(records);

        consumer.Resume("orders");

        (await ReadAsync(consumer, 1)).ShouldBe([1000]);
        (await ReadAsync(consumer, records - 1)).ShouldBe(Enumerable.Range(1001, records - 1));
        await consumer.CommitAsync(Ct);
        (await CommittedAsync()).ShouldBe(records);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public async Task Old_position_is_not_committed_to_the_new_topic(bool isMember, bool isTransaction)
    {
        await using Consumer consumer = await ReadOldTopicAsync(isMember);
        await using Producer copier = Client.CreateProducer(new() { TransactionalId = "copier" });
        await using ProducerTransaction transaction = await copier.BeginTransactionAsync(Ct);
        await ReplaceAsync(15);

        Task commit = isTransaction ? transaction.SendOffsetsAsync(consumer, Ct) : consumer.CommitAsync(Ct);

        (await commit.ShouldThrowAsync<StreamHouseException>()).Code
            .ShouldBe(isTransaction ? StreamHouseErrorCode.TransactionAborted : StreamHouseErrorCode.UnknownTopic);
        (await CommittedAsync()).ShouldBe(0);
    }

    [Fact]
    public async Task Member_still_commits_its_other_topics()
    {
        await Server.CreateTopicAsync("others");
        await using Consumer consumer = await ReadOldTopicAsync(isMember: true, topics: ["orders", "others"]);
        await ReplaceAsync(15);
        await Producer.SendAsync("others", 1, new Order(7));
        (await ReadAsync(consumer, 1)).ShouldBe([7]);

        (await consumer.CommitAsync(Ct).ShouldThrowAsync<StreamHouseException>()).Topic.ShouldBe("orders");

        (await CommittedAsync()).ShouldBe(1);
    }

    [Fact]
    public async Task Consumer_that_must_not_reset_fails_until_it_seeks()
    {
        await using Consumer consumer = await ReadOldTopicAsync(isMember: false, OffsetReset.Fail);
        await ReplaceAsync(15);

        consumer.Resume("orders");

        (await ReadAsync(consumer, 1).ShouldThrowAsync<StreamHouseException>()).Message.ShouldContain("deleted and created again");
        consumer.Seek("orders", 0, ConsumerStart.At(3));
        (await ReadAsync(consumer, 1)).ShouldBe([1003]);
    }

    private async Task<Consumer> ReadOldTopicAsync(bool isMember, OffsetReset reset = OffsetReset.Earliest, string[]? topics = null)
    {
        await SendAsync(10, keys: 1, partition: 0);
        Consumer consumer = Client.CreateConsumer(new() { Group = "billing", OffsetReset = reset, Membership = new() { AutoCommit = false } });
        if (isMember)
        {
            consumer.Subscribe(topics ?? ["orders"]);
        }
        else
        {
            consumer.Assign("orders", ConsumerStart.Earliest, [0]);
        }
        await ReadAsync(consumer, 10);
        consumer.Pause("orders");
        return consumer;
    }

    private async Task ReplaceAsync(int records)
    {
        await Client.Admin.DeleteTopicAsync("orders", Ct);
        await Client.Admin.CreateTopicAsync(new NewTopic("orders") { Partitions = 2 }, Ct);
        await SendAsync(records, keys: 1, partition: 0, first: 1000);
    }

    private async Task<List<int>> ReadAsync(Consumer consumer, int count) =>
        await consumer.ReadAsync<Order>(ct: Ct).Take(count).Select(record => record.Value.Id).ToListAsync(Ct);
}
