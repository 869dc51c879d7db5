namespace StreamHouse.Contracts.Groups;

/// <summary>How many records all groups have yet to finish. See <see cref="GroupPosition"/>.</summary>
/// <param name="Records">The lag of all groups together.</param>
/// <param name="SlowestGroup">The group with the largest lag. Null if no group has any.</param>
/// <param name="SlowestRecords">The lag of that group.</param>
public readonly record struct GroupLag(long Records, string? SlowestGroup, long SlowestRecords)
{
    /// <summary>Whether it may be larger, because no leader has reported the end of some partition.</summary>
    public bool IsPartial { get; init; }

    /// <summary>Adds the whole lag of another group.</summary>
    public GroupLag Add(string group, long lag) =>
        (lag > SlowestRecords ? this with { SlowestGroup = group, SlowestRecords = lag } : this) with { Records = Records + lag };
}
