namespace StreamHouse.Simulation.Scenarios;

/// <summary>
/// A short form of <see cref="ApiServers"/>. It has as many faults in a quarter of the time, so that more of them overlap. It does not wait for the
/// collector.
/// </summary>
internal sealed class Forwarding : Scenario
{
    public override string Name => "forwarding";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        await ApiServers.StartAsync(run, partitions: run.Random.Between(1, 2));
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(15, 75));
        await run.WorkAsync(FaultPlan.Draw(run.Random.Fork(), run.World.Nodes.Count, length), length);
        await run.HealAsync();
        await SharedCluster.FinishClientsAsync(run);
        await SharedCluster.CheckLogsAsync(run);
    }
}
