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
        consumer.Seek("orders", 1, ConsumerStart.Earliest);
        (await ReadAsync(consumer, 1)).ShouldBe([1003]);
    }

    [Theory]
    [InlineData("offset")]
    [InlineData("committed")]
    [InlineData("latest")]
    public async Task Start_in_the_old_topic_does_not_apply_to_the_new_one(string start)
    {
        await using Consumer consumer = await ReadOldTopicAsync(isMember: true);
        await consumer.CommitAsync(Ct);
        consumer.Seek("orders", 0, start switch { "offset" => ConsumerStart.At(8), "latest" => ConsumerStart.Latest, _ => ConsumerStart.Committed });
        await Eventually.TrueAsync(() => consumer.Position("orders", 0) > 0);
        await ReplaceAsync(15);

        consumer.Resume("orders");

        (await ReadAsync(consumer, 1)).ShouldBe([1000]);
    }

    [Fact]
    public async Task Same_offset_is_committed_again_after_a_seek_while_another_partition_stays_paused()
    {
        await using Consumer consumer = await ReadOldTopicAsync(isMember: false);
        await consumer.CommitAsync(Ct);
        consumer.Seek("orders", 1, ConsumerStart.At(1));
        await ReplaceAsync(10);

        consumer.Seek("orders", 0, ConsumerStart.Earliest);
        consumer.Resume("orders", [0]);
        await ReadAsync(consumer, 10);
        await consumer.CommitAsync(Ct);

        (await CommittedAsync()).ShouldBe(10);
    }

    [Fact]
    public async Task Consumer_that_sees_the_deletion_reads_all_partitions_of_the_new_topic()
    {
        await using Consumer consumer = await ReadOldTopicAsync(isMember: false, OffsetReset.Latest);
        consumer.Resume("orders");
        await SendAsync(1, keys: 1, partition: 1);
        await ReadAsync(consumer, 1);

        await ReplaceAsync(1);
        await SendAsync(1, keys: 1, partition: 1, first: 2000);

        (await ReadAsync(consumer, 1).ShouldThrowAsync<StreamHouseException>()).Code.ShouldBe(StreamHouseErrorCode.UnknownTopic);
        (await ReadAsync(consumer, 2)).Order().ShouldBe([1000, 2000]);
    }

    [Fact]
    public async Task Partition_that_the_new_topic_lacks_fails_alone()
    {
        await using Consumer consumer = await ReadOldTopicAsync(isMember: false);
        await ReplaceAsync(0, partitions: 1);

        consumer.Resume("orders");

        (await ReadAsync(consumer, 1).ShouldThrowAsync<StreamHouseException>()).Partition.ShouldBe(1);
        await SendAsync(1, keys: 1, partition: 0, first: 1000);
        (await ReadAsync(consumer, 1)).ShouldBe([1000]);
        await consumer.CommitAsync(Ct);
        (await CommittedAsync()).ShouldBe(1);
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
            consumer.Assign("orders", ConsumerStart.Earliest);
        }
        await ReadAsync(consumer, 10);
        consumer.Pause("orders");
        return consumer;
    }

    private async Task ReplaceAsync(int records, int partitions = 2)
    {
        await Client.Admin.DeleteTopicAsync("orders", Ct);
        await Server.CreateTopicAsync("orders", partitions);
        await SendAsync(records, keys: 1, partition: 0, first: 1000);
    }

    private async Task<List<int>> ReadAsync(Consumer consumer, int count) =>
        await consumer.ReadAsync<Order>(ct: Ct).Take(count).Select(record => record.Value.Id).ToListAsync(Ct);
}
