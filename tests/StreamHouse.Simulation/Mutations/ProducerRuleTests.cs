using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Metadata;
using StreamHouse.Simulation.World.Nodes;
using StreamHouse.Simulation.World.Objects;

namespace StreamHouse.Simulation.Mutations;

/// <summary>
/// What the server may answer to producers with several batches in flight, one rule at a time. Each test shows with a deliberate break what happens
/// without its rule.
/// </summary>
[Full]
public sealed class ProducerRuleTests
{
    // Longer than an append waits.
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(7);

    [Theory]
    [InlineData(EngineBreak.None, BrokerErrorCode.Overloaded)]
    [InlineData(EngineBreak.ForgetRefusedSequences, BrokerErrorCode.OutOfOrderSequence)]
    public void Batches_behind_a_refused_one_get_its_answer_until_it_comes_back(object what, object second) =>
        BrokenNode.Run((EngineBreak)what, async (kernel, world, node) =>
        {
            TopicPartition partition = await BrokenNode.CreateAsync(node, Durability.Object);
            (await BrokenNode.AppendAsync(node, partition, 0)).BaseOffset.ShouldBe(0);
            await RefuseAsync(kernel, world, node, partition, sequence: 1);

            (await BrokenNode.AppendAsync(node, partition, 2)).Error.ShouldBe((BrokerErrorCode)second);

            (await BrokenNode.AppendAsync(node, partition, 1)).Error.ShouldBe(BrokerErrorCode.None);
            (await BrokenNode.AppendAsync(node, partition, 2)).Error.ShouldBe(BrokerErrorCode.None);
        });

    [Theory]
    [InlineData(EngineBreak.None, BrokerErrorCode.Overloaded, BrokerErrorCode.None)]
    [InlineData(EngineBreak.ForgetRefusedSequences, BrokerErrorCode.None, BrokerErrorCode.OutOfOrderSequence)]
    public void A_later_batch_of_an_unknown_producer_does_not_overtake_a_refused_one(object what, object second, object first) =>
        BrokenNode.Run((EngineBreak)what, async (kernel, world, node) =>
        {
            TopicPartition partition = await BrokenNode.CreateAsync(node, Durability.Object);
            await RefuseAsync(kernel, world, node, partition, sequence: 0);

            (await BrokenNode.AppendAsync(node, partition, 1)).Error.ShouldBe((BrokerErrorCode)second);
            (await BrokenNode.AppendAsync(node, partition, 0)).Error.ShouldBe((BrokerErrorCode)first);
        });

    [Theory]
    [InlineData(EngineBreak.None, BrokerErrorCode.None)]
    [InlineData(EngineBreak.StartSequencesAtZero, BrokerErrorCode.OutOfOrderSequence)]
    public void An_unknown_producer_may_start_at_any_sequence(object what, object answer) => BrokenNode.Run((EngineBreak)what, async (_, _, node) =>
    {
        TopicPartition partition = await BrokenNode.CreateAsync(node, Durability.Local);
        (await BrokenNode.AppendAsync(node, partition, 42)).Error.ShouldBe((BrokerErrorCode)answer);
    });

    [Theory]
    [InlineData(EngineBreak.None, BrokerErrorCode.Overloaded)]
    [InlineData(EngineBreak.CheckSequenceBeforeAdmission, BrokerErrorCode.OutOfOrderSequence)]
    public void A_gap_is_no_error_of_the_producer_while_nothing_can_be_stored(object what, object answer) =>
        BrokenNode.Run((EngineBreak)what, async (kernel, world, node) =>
        {
            TopicPartition partition = await BrokenNode.CreateAsync(node, Durability.Object);
            (await BrokenNode.AppendAsync(node, partition, 0)).BaseOffset.ShouldBe(0);
            world.Bucket.Faults = new ObjectFaults { FailsBefore = 1 };
            (await BrokenNode.AppendAsync(node, partition, null)).Error.ShouldBe(BrokerErrorCode.TimedOut);
            await kernel.DelayAsync(Outage);

            (await BrokenNode.AppendAsync(node, partition, 5)).Error.ShouldBe((BrokerErrorCode)answer);
        });

    [Theory]
    [InlineData(EngineBreak.None, BrokerErrorCode.NotLeader)]
    [InlineData(EngineBreak.ForgetRefusedSequencesWithTheLease, BrokerErrorCode.None)]
    public void What_was_refused_without_a_lease_is_remembered_with_the_next_one(object what, object second) =>
        BrokenNode.Run(
            (EngineBreak)what,
            async (kernel, world, node) =>
            {
                TopicPartition partition = await BrokenNode.CreateAsync(node, Durability.Object);
                await LoseLeaseAsync(kernel, world, node, partition);
                (await BrokenNode.AppendAsync(node, partition, 0)).Error.ShouldBe(BrokerErrorCode.NotLeader);
                await BrokenNode.UntilAsync(kernel, () => node.Broker!.Partitions.Describe(partition).Online);

                (await BrokenNode.AppendAsync(node, partition, 1)).Error.ShouldBe((BrokerErrorCode)second);
            },
            shared: true);

    [Theory]
    [InlineData(EngineBreak.None, BrokerErrorCode.TimedOut)]
    [InlineData(EngineBreak.CallSequencedBatchesRefused, BrokerErrorCode.Fenced)]
    public void A_batch_that_may_be_stored_is_not_called_refused(object what, object answer) =>
        BrokenNode.Run(
            (EngineBreak)what,
            async (kernel, world, node) =>
            {
                TopicPartition partition = await BrokenNode.CreateAsync(node, Durability.Object);
                world.Bucket.Faults = new ObjectFaults { Latency = (Outage, Outage) };
                Task<AppendResult> sequenced = BrokenNode.AppendAsync(node, partition, 0);
                await LoseLeaseAsync(kernel, world, node, partition);

                (await sequenced).Error.ShouldBe((BrokerErrorCode)answer);
            },
            shared: true);

    [Theory]
    [InlineData(EngineBreak.None, 1)]
    [InlineData(EngineBreak.AppendOverdueAgain, 2)]
    public void The_server_does_not_repeat_a_batch_without_a_sequence(object what, int stored) =>
        BrokenNode.Run((EngineBreak)what, async (kernel, world, node) =>
        {
            TopicPartition partition = await BrokenNode.CreateAsync(node, Durability.Object);
            world.Bucket.Faults = new ObjectFaults { FailsBefore = 1 };
            (await BrokenNode.AppendAsync(node, partition, null)).Error.ShouldBe(BrokerErrorCode.TimedOut);
            world.Bucket.Faults = new ObjectFaults();
            await kernel.DelayAsync(Outage);

            (await BrokenNode.FinalLogAsync(node, partition)).ShouldBe(stored);
        });

    // The object store is away for so long that a batch is refused, and then works again.
    private static async Task RefuseAsync(SimKernel kernel, SimWorld world, SimNode node, TopicPartition partition, int sequence)
    {
        world.Bucket.Faults = new ObjectFaults { FailsBefore = 1 };
        (await BrokenNode.AppendAsync(node, partition, null)).Error.ShouldBe(BrokerErrorCode.TimedOut);
        await kernel.DelayAsync(Outage);
        (await BrokenNode.AppendAsync(node, partition, sequence)).Error.ShouldBe(BrokerErrorCode.Overloaded);
        world.Bucket.Faults = new ObjectFaults();
        await kernel.DelayAsync(Outage);
        (await BrokenNode.AppendAsync(node, partition, null)).Error.ShouldBe(BrokerErrorCode.None);
    }

    // Somebody takes the lease by force for two seconds. Ends once the node has noticed.
    private static async Task LoseLeaseAsync(SimKernel kernel, SimWorld world, SimNode node, TopicPartition partition)
    {
        IMetadataStore metadata = SimMetadataStore.Connect(world.Database, kernel.World);
        Lease lease = (await metadata.ListLeasesAsync(CancellationToken.None)).Single(l => l.Partition == partition);
        (await TakeOver.ForceAsync(metadata, lease, "rival", new SimRandom(1))).ShouldNotBeNull();
        await BrokenNode.UntilAsync(kernel, () => !node.Broker!.Partitions.Describe(partition).Online);
    }
}
