using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Producers;

namespace StreamHouse.Tests.Producers;

/// <summary>An idle partition has one table for its pending and its durable batches. That must not show.</summary>
public sealed class PartitionProducersTests
{
    private static readonly ProducerStamp First = new(7, 0, 0, 9), Second = new(7, 0, 10, 19);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_pending_batch_counts_until_it_fails(bool isSweptMeanwhile)
    {
        PartitionProducers producers = new(producersMax: 100, loaded: true);
        producers.NotePending(First, 0, nowMs: 1);
        producers.NoteDurable(First, 0, nowMs: 1);
        producers.ForgetIdle(beforeMs: 0);

        producers.NotePending(Second, 10, nowMs: 1);
        if (isSweptMeanwhile)
        {
            producers.ForgetIdle(beforeMs: 0);
        }

        producers.Check(Second, out _).ShouldBe(SequenceCheck.Duplicate);
        producers.FallBack();
        (producers.Check(First, out _), producers.Check(Second, out _)).ShouldBe((SequenceCheck.Duplicate, SequenceCheck.Next));
    }
}
