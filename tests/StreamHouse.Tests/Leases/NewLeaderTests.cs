using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Leases;

/// <summary>A process has taken a partition from another, and does not know which batches that one has refused.</summary>
public sealed class NewLeaderTests
{
    [Theory]
    [InlineData(0)] // Otherwise the later batch would be stored, and librdkafka would report the lost one as delivered.
    [InlineData(2)] // Otherwise librdkafka would stop, or send everything again under a new epoch.
    public void Batches_that_overtake_one_which_the_old_leader_refused_are_sent_again_in_order(int stored) => SharedRig.Run(async rig =>
    {
        TopicPartition partition = await TakeOverAsync(rig, stored);

        (await rig.Append(partition, producer: 7, stored + 1)).Error.ShouldBe(BrokerErrorCode.Overloaded);
        (await rig.Append(partition, producer: 7, stored + 2)).Error.ShouldBe(BrokerErrorCode.Overloaded);

        for (int sequence = stored; sequence < stored + 3; sequence++)
        {
            (await rig.Append(partition, producer: 7, sequence)).BaseOffset.ShouldBe(sequence);
        }
    });

    [Theory]
    [InlineData(0, BrokerErrorCode.None)]
    [InlineData(2, BrokerErrorCode.OutOfOrderSequence)]
    public void A_gap_that_is_still_there_at_the_retry_gets_its_usual_answer(int stored, BrokerErrorCode answer) => SharedRig.Run(async rig =>
    {
        TopicPartition partition = await TakeOverAsync(rig, stored);

        (await rig.Append(partition, producer: 7, sequence: 9)).Error.ShouldBe(BrokerErrorCode.Overloaded);

        (await rig.Append(partition, producer: 7, sequence: 9)).Error.ShouldBe(answer);
    });

    private static async Task<TopicPartition> TakeOverAsync(SharedRig rig, int stored)
    {
        TopicPartition partition = await rig.LeadAsync();
        for (int sequence = 0; sequence < stored; sequence++)
        {
            (await rig.Append(partition, producer: 7, sequence)).BaseOffset.ShouldBe(sequence);
        }
        Session other = await rig.MoveAsync(partition);
        await rig.Store.CloseSessionAsync(other.Incarnation, CancellationToken.None);
        await rig.AdvanceUntilAsync(() => rig.Broker.Partitions.Describe(partition).Online);
        return partition;
    }
}
