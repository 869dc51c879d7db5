namespace StreamHouse.Simulation.Scenarios;

/// <summary>A kind of simulated run.</summary>
internal abstract class Scenario
{
    public abstract string Name { get; }

    /// <summary>The run fails if it takes longer, in simulated time.</summary>
    public virtual TimeSpan TimeMax => TimeSpan.FromHours(2);

    /// <summary>A run that takes more steps counts as endless.</summary>
    public virtual long StepsMax => 20_000_000;

    /// <summary>Whether each run ends with the audit of leftovers.</summary>
    public virtual bool AuditsLeftovers => false;

    /// <summary>Builds the world, lets it work with faults, heals it, and audits the result.</summary>
    public abstract Task RunAsync(SimRun run);
}
