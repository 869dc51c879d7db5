namespace StreamHouse.IntegrationTests.Support;

/// <summary>Bounds on durations. The runtime and the machine's load decide these, so only the long run checks them.</summary>
internal static class MeasuredBounds
{
    public static void ShouldBeLessInLongRun<T>(this T measured, T bound)
        where T : IComparable<T>
    {
        if (Tier.IsLong)
        {
            measured.ShouldBeLessThan(bound);
        }
    }
}
