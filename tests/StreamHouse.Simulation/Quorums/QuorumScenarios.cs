using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Quorums;

/// <summary>Quorum topics on 3 to 7 agents, under all faults and often amid moves.</summary>
internal sealed class QuorumTopics : Scenario
{
    public override string Name => "quorum";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        using QuorumFleet fleet = new(run);
        if (run.Random.Chance(0.3))
        {
            QuorumOptions hasty = fleet.Options.Quorum with { ReplaceAfter = TimeSpan.FromSeconds(1), BalanceAfter = TimeSpan.FromSeconds(2) };
            fleet.Options = fleet.Options with { Quorum = hasty };
        }
        await fleet.StartAsync(run.Random.Pick([3, 3, 3, 4, 4, 5, 5, 6, 7]));
        int factorMin = run.Random.Chance(0.2) ? 1 : 3;
        int[] factors = [.. Enumerable.Range(1, Math.Min(5, fleet.Machines.Count)).Where(factor => factor >= factorMin)];
        QuorumClients clients = new(run, fleet, isSheltered: false);
        await clients.AddAsync(run.Random.Pick(factors));
        if (run.Random.Chance(0.6))
        {
            run.Add(new ReplicaMoverActor(run.World, fleet, clients.Partitions, factors));
        }
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(3, 9));
        await run.WorkAsync(new QuorumFaults(fleet, clients.Partitions, length, mayWipe: factorMin > 1).Draw(run.Random.Fork()), length * 1.01);
        await clients.FinishAsync();
        await run.AuditLeftoversAsync();
    }
}

/// <summary>No faults. An operator moves replicas and leaders, and restarts agents. No client sees an error.</summary>
internal sealed class PlannedQuorum : Scenario
{
    public override string Name => "planned quorum";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        using QuorumFleet fleet = new(run);
        await fleet.StartAsync(run.Random.Between(3, 6));
        QuorumClients clients = new(run, fleet, isSheltered: true);
        await clients.AddAsync(factor: 3);
        await fleet.SettleAsync();
        run.Add(new ReplicaMoverActor(run.World, fleet, clients.Partitions, [3, Math.Min(5, fleet.Machines.Count)]) { Restarts = true });
        await run.WorkAsync([], TimeSpan.FromSeconds(run.Random.Between(5, 12)));
        await clients.FinishAsync();
        await run.AuditLeftoversAsync();
    }
}
