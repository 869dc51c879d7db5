using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Broker.Monitoring;

/// <summary>Limits the work for metrics that have a series for each topic, partition or group.</summary>
public sealed record MetricsOptions
{
    /// <summary>Most series of each such metric in one process.</summary>
    [Range(1, 100_000)]
    public int SeriesMax { get; init; } = 2000;

    /// <summary>How often the lag of consumer groups is measured.</summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "01:00:00")]
    public TimeSpan LagInterval { get; init; } = TimeSpan.FromSeconds(15);
}
