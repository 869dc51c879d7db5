namespace StreamHouse.Services.Budgets;

/// <summary>One row of the <see cref="MemoryBudget"/>.</summary>
/// <param name="Name">The setting that limits it, or else what it is for.</param>
/// <param name="Small">The limit in a container of 512 MiB.</param>
/// <param name="Usual">The limit in a process that has memory for all shares.</param>
/// <param name="Weight">The bytes of the heap that each unit of the limit can take. 0 if other shares count them.</param>
internal sealed record MemoryShare(string Name, long Small, long Usual, double Weight = 1)
{
    /// <summary>Whether the limit grows and shrinks with <c>MemoryBytesMax</c>.</summary>
    public bool IsForTraffic { get; init; }

    /// <summary>Whether the limit decides how fast records flow. Such shares get their usual values before the others.</summary>
    public bool RisesFirst { get; init; }

    /// <summary>A low <c>MemoryBytesMax</c> does not push the limit below this.</summary>
    public long Floor { get; init; }

    /// <summary>The limit in this process.</summary>
    public long Limit => MemoryBudget.LimitOf(this, ProcessMemory.Bytes);
}
