using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>
/// Refusals, moves or transactions on a topic that demands schemas. The leaders often lack one, so batches wait while later ones arrive, markers
/// pass, and leases change hands.
/// </summary>
internal sealed class LateSchemas : Scenario
{
    public override string Name => "late schemas";

    public override bool AuditsLeftovers => true;

    public override Task RunAsync(SimRun run)
    {
        Scenario varied = run.Random.Pick<Scenario>([new Refusals(), new Moves(), new Transactions(isLocal: false)]);
        run.Topic = run.Topic.With("confluent.value.schema.validation", "true");

        // During planned moves, producers must see no error.
        run.World.Payloads = process => new SlowRegistry(process, failures: varied is Moves ? 0 : 0.1);
        return varied.RunAsync(run);
    }

    // All schemas are registered, but each check may lack one until it has caught up.
    private sealed class SlowRegistry(SimProcess process, double failures) : IPayloadCheck
    {
        private readonly SimRandom _random = process.Random.Fork();

        public AppendResult? Check(string topic, TopicConfig config, RecordReader records, bool hasOneSchema, bool hasCaughtUp) =>
            !hasCaughtUp && _random.Chance(0.2) ? AppendResult.Refused(BrokerErrorCode.Overloaded, "The schema is unknown.") : null;

        public async Task<bool> TryCatchUpAsync()
        {
            await Task.Delay(_random.Duration(TimeSpan.Zero, TimeSpan.FromMilliseconds(500)), process.Clock);
            return !_random.Chance(failures);
        }
    }
}
