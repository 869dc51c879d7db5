namespace StreamHouse.Simulation.Runner;

internal static class TestSeeds
{
    /// <summary>The number of seeds that a test runs of each scenario. <c>./test.sh --long</c> runs more.</summary>
    public static ulong Count { get; } = Tier.IsLong ? 50UL : 2UL;
}
