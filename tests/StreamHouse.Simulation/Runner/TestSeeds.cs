namespace StreamHouse.Simulation.Runner;

internal static class TestSeeds
{
    public static bool IsLong { get; } = Tier.IsLong;

    /// <summary>The number of seeds that a test runs of each scenario. <c>./test.sh --long</c> runs more.</summary>
    public static ulong Count { get; } = IsLong ? 50UL : 2UL;
}
