namespace StreamHouse.Raft.Benchmarks;

/// <summary>The load of all systems: many writers, each with one proposal of 16 bytes in flight.</summary>
internal static class Load
{
    public const int Writers = 4096;

    public static ReadOnlyMemory<byte> Proposal { get; } = new byte[16];

    /// <summary>Writes for the given time, waits for the last proposals, and returns how many were committed.</summary>
    public static async Task<long> RunAsync(Func<int, ValueTask<bool>> write, int milliseconds)
    {
        long end = Environment.TickCount64 + milliseconds;
        return (await Task.WhenAll(Enumerable.Range(0, Writers).Select(async writer =>
        {
            long committed = 0;
            while (Environment.TickCount64 < end)
            {
                if (!await write(writer))
                {
                    // Another node leads the writer's group. That may change, so the writer looks again.
                    await Task.Delay((int)Math.Clamp(end - Environment.TickCount64, 0, 1000));
                    continue;
                }
                committed++;
            }
            return committed;
        }))).Sum();
    }
}
