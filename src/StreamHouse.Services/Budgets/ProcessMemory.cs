namespace StreamHouse.Services.Budgets;

/// <summary>The memory from which the server's limits follow.</summary>
internal static class ProcessMemory
{
    /// <summary>The bytes that .NET may use: 3/4 of a container's limit, or else all of the machine's.</summary>
    public static long Bytes { get; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
}
