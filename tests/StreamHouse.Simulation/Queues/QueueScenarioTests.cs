using StreamHouse.Broker.Queues.State;
using StreamHouse.Simulation.Runner;

namespace StreamHouse.Simulation.Queues;

public sealed class QueueScenarioTests
{
    public static TheoryData<string> Incidents => [.. QueueIncident.All.Select(incident => incident.Name)];

    [Theory]
    [MemberData(nameof(Incidents))]
    [Full]
    public void A_queue_keeps_its_promises_in_an_incident(string scenario) => SharedRuns.ShouldHoldUpTo(scenario, 2);

    [Fact]
    [Full]
    public void A_queue_keeps_its_promises_under_faults() => SharedRuns.ShouldHoldUpTo("queues", 30);

    [Fact]
    [Full]
    public void A_deposed_leader_sends_a_trim_beyond_its_records_to_its_successor() => SharedRuns.ShouldHold("queues", 232);

    [Fact]
    public void The_model_finds_a_count_above_the_limit()
    {
        QueueModel model = new(_ => RangeState.Held) { Limit = 2 };
        Delivery third = new(model.Make("a"), 3, 1, TimeSpan.FromSeconds(1)) { AskedAt = TimeSpan.Zero, ReceivedAt = TimeSpan.Zero };

        Fails(() => model.Receive([third]), "the limit is 2");
    }

    [Fact]
    public void The_audit_finds_an_uncounted_expiry_and_an_early_death()
    {
        QueueModel model = new(_ => RangeState.Finished) { Trims = { (0, 1) } };
        Job job = model.Make("a");
        job.Place = (0, 0);

        model.Audit([], null, [1]);
        Fails(() => model.Audit([], null, [0]), "is not counted");
        Fails(() => model.Audit([], Letters(), [1]), "has forgotten");
        model.Trims.Clear();
        Fails(() => model.Audit([job], Letters(model.Limit - 1), [0]), "before the limit");

        ILookup<Job, int> Letters(params int[] counts) => counts.ToLookup(_ => job);
    }
}
