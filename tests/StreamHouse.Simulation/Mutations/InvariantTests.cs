using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Runner;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Mutations;

/// <summary>The engine's own checks, in a simulated run.</summary>
[Full]
public sealed class InvariantTests
{
    private const int ChecksPerBatchMax = 14;

    // The first check fails below a catch block, and the second in a task that nobody awaits.
    [Theory]
    [InlineData(EngineBreak.ServeAboveHighWatermark, "single", "The high watermark passes each batch")]
    [InlineData(EngineBreak.OvertakeInLanes, "forwarding", "No batch in flight can overtake")]
    public void A_broken_invariant_fails_the_run(object what, string scenario, string rule)
    {
        if (MutatedEngine.TryRunTest())
        {
            return;
        }
        Exception? failure = Enumerable.Range(1, 10)
            .Select(seed => SeedRun.Run(
                AllScenarios.Find(scenario)!, (ulong)seed, breakIt: _ => MutatedEngine.Activate((EngineBreak)what, checksInvariants: true)).Failure)
            .FirstOrDefault(e => e is not null);

        failure.ShouldBeOfType<BrokenInvariantException>().Message.ShouldContain(rule);
    }

    [Theory]
    [InlineData(Durability.Local)]
    [InlineData(Durability.Object)]
    public void A_batch_costs_a_few_checks_however_many_records_it_has(Durability durability)
    {
        // Only the mutated engine counts its checks.
        if (MutatedEngine.TryRunTest())
        {
            return;
        }
        BrokenNode.Run(EngineBreak.None, async (_, _, node) =>
        {
            const int Batches = 100;
            TopicPartition partition = await BrokenNode.CreateAsync(node, durability);
            long next = 0;
            foreach (int records in new[] { 1, 20 })
            {
                long before = MutatedEngine.Checks;
                long now = node.Process.Clock.GetUtcNow().ToUnixTimeMilliseconds();
                List<Task<AppendResult>> answers = [];
                for (int i = 0; i < Batches; i++)
                {
                    byte[] batch = RecordMaker.Make("test", ref next, records, 20, now, new SimRandom(1), -1, -1).Bytes;
                    answers.Add(node.Broker!.AppendAsync(partition, batch));
                }
                foreach (Task<AppendResult> answer in answers)
                {
                    (await answer).Error.ShouldBe(BrokerErrorCode.None);
                }
                double perBatch = (MutatedEngine.Checks - before) / (double)Batches;
                TestContext.Current.TestOutputHelper?.WriteLine($"{records} records a batch: {perBatch} checks a batch");
                perBatch.ShouldBeInRange(1, ChecksPerBatchMax);
            }
        });
    }
}
