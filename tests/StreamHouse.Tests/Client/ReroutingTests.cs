using System.Text;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Tests.Client;

/// <summary>A producer whose topic has two partitions, and four after its split.</summary>
public sealed class ReroutingTests : ClientRig
{
    [Fact]
    public void Records_end_if_their_topic_is_gone_for_a_while_and_returns_with_a_split() => Run(partitions: 2, () =>
    {
        Time.Await(SendHomeAsync(0));
        Holds = true;
        Task first = SendHomeAsync(0), second = SendHomeAsync(1);
        DeleteTopic();
        Held.Single(batch => batch.Partition == 0).Refuse(StreamHouseErrorCode.UnknownTopic);
        Time.Advance(TimeSpan.FromSeconds(1));
        first.IsFaulted.ShouldBeTrue();

        CreateTopic(2);
        Split();
        Holds = false;
        Held.Single().Refuse(StreamHouseErrorCode.UnknownTopic);
        Time.Advance(TimeSpan.FromSeconds(1));
        Task later = SendHomeAsync(2), flush = Producer.FlushAsync(CancellationToken.None);
        Time.Advance(TimeSpan.FromHours(1));

        (second.IsCompleted, later.IsCompleted, flush.IsCompleted).ShouldBe((true, true, true));
    });

    [Fact]
    public void Parent_without_a_leader_does_not_fail_the_records_of_another_parent() => Run(partitions: 2, () =>
    {
        FaultyTransport transport = new(Network);
        Producer = NewProducer(transport: transport);
        Time.Await(SendHomeAsync(0));
        Split();
        transport.OnBatch = call =>
            call.Partition == 1 ? Task.FromResult(new ProduceOutcome(FaultyTransport.NoResponse())) : Network.ProduceAsync(call);
        Holds = true;
        _ = SendHomeAsync(1);
        Task moved = SendHomeAsync(2);
        Holds = false;

        Held.Single().Refuse(StreamHouseErrorCode.KeyMoved);
        Time.Advance(TimeSpan.FromMinutes(5));

        moved.Exception?.InnerException.ShouldBeNull();
        Stored(2).Length.ShouldBe(1);
    });

    // The key belongs to this one of four partitions.
    private Task<RecordMetadata> SendHomeAsync(int home) => Send(
        "value", Enumerable.Range(0, 100).Select(n => $"key{n}").First(key => KeyPartitioner.PartitionOf(Encoding.ASCII.GetBytes(key), 4) == home));

    private void Split()
    {
        Time.Await(Broker.Splits.SplitAsync(TopicId, KeyHash.Murmur2, dryRun: false, CancellationToken.None));
        Time.Advance(TimeSpan.FromSeconds(2));
        Broker.Topics.Find(Topic)!.Splits!.IsSplitting.ShouldBeFalse();
    }
}
