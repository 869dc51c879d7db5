namespace StreamHouse.Simulation.Mutations;

/// <summary>Names the runs that must reveal a deliberate bug.</summary>
/// <param name="scenario">The scenario.</param>
/// <param name="seed">A seed that reveals it quickly. A change of the simulation can outdate it, which only costs time.</param>
/// <param name="seedsMax">One of the seeds from 1 to this number must reveal it.</param>
[AttributeUsage(AttributeTargets.Field)]
internal sealed class CaughtByAttribute(string scenario, int seed, int seedsMax) : Attribute
{
    public string Scenario => scenario;

    public int Seed => seed;

    public int SeedsMax => seedsMax;
}
