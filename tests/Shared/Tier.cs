namespace StreamHouse.SharedTesting;

/// <summary>The tier that <c>./test.sh</c> is running. A suite that is started by hand runs its quick and full tests.</summary>
internal static class Tier
{
    /// <summary>Whether the tests may use only the SDK, and no verdict may depend on the real clock.</summary>
    public static bool IsQuick { get; } = Environment.GetEnvironmentVariable("STREAMHOUSE_TEST_QUICK") == "1";

    /// <summary>Whether the soak tests run. Other tests then take more rounds, and new seeds.</summary>
    public static bool IsLong { get; } = Environment.GetEnvironmentVariable("STREAMHOUSE_TEST_LONG") == "1";

    /// <summary>Fails a test of the quick tier, so that it fails on every machine and not only on a bare or busy one.</summary>
    /// <param name="need">What the quick tier lacks, such as "PostgreSQL".</param>
    public static void RequireFull(string need) => Assert.False(IsQuick, $"This test needs {need}. Mark it with [Full].");
}
