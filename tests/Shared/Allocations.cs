namespace StreamHouse.SharedTesting;

/// <summary>Counts the allocations of code, without those of the runtime.</summary>
internal static class Allocations
{
    private const int Runs = 5;

    /// <summary>The bytes that every run of <paramref name="work"/> allocates on this thread.</summary>
    /// <remarks>The runtime adds to single runs when it compiles, collects or trims a pool. It never subtracts, so the least count is the code's.</remarks>
    public static long Of(Action work)
    {
        long least = long.MaxValue;
        for (int run = 0; run < Runs; run++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            work();
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }
        return least;
    }
}
