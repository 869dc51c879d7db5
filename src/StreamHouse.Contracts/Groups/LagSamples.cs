namespace StreamHouse.Contracts.Groups;

/// <summary>The recent lag of a group. Each series has a value for each time.</summary>
/// <param name="TimesMs">The times of the samples, oldest first, in ms since 1970.</param>
/// <param name="Total">The lag in all topics that count.</param>
/// <param name="Partitions">The lag in each requested partition.</param>
public sealed record LagSamples(IReadOnlyList<long> TimesMs, IReadOnlyList<long> Total, IReadOnlyList<IReadOnlyList<long>> Partitions)
{
    /// <summary>The value of a series at a time when it was not kept.</summary>
    public const long Unknown = -1;
}
