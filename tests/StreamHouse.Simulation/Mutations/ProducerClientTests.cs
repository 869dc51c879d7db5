using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Runner;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Mutations;

/// <summary>Each client reacts to the server's refusals in its own way. All keep their records, and some show a wrong refusal.</summary>
[Full]
public sealed class ProducerClientTests
{
    private const ulong Seeds = 20;

    [Theory]
    [InlineData(ProducerClient.Librdkafka20)]
    [InlineData(ProducerClient.Librdkafka23)]
    [InlineData(ProducerClient.Java)]
    [InlineData(ProducerClient.KafkaJs)]
    public void Refused_batches_of_every_client_are_stored_once(object client)
    {
        for (ulong seed = 1; seed <= TestSeeds.Count; seed++)
        {
            SeedResult result = SeedRun.Run(new Refusals((ProducerClient)client), seed);
            result.Failure.ShouldBeNull($"{client}, seed {seed}:\n{string.Join('\n', result.Last)}");
        }
    }

    // The Java client sends the batch again under the same epoch, and kafkajs has no second batch in flight.
    [Theory]
    [InlineData(ProducerClient.Librdkafka20)]
    [InlineData(ProducerClient.Librdkafka23)]
    public void A_sequence_that_is_checked_before_the_space_costs_records(object client)
    {
        if (MutatedEngine.TryRunTest())
        {
            return;
        }
        Refusals scenario = new((ProducerClient)client);
        for (ulong seed = 1; seed <= Seeds; seed++)
        {
            if (SeedRun.Run(scenario, seed, breakIt: _ => MutatedEngine.Activate(EngineBreak.CheckSequenceBeforeAdmission)).Failure is { } failure)
            {
                TestContext.Current.TestOutputHelper?.WriteLine($"seed {seed}: {failure.Message}");
                return;
            }
        }
        Assert.Fail($"{Seeds} seeds went well.");
    }
}
