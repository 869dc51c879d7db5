using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Broker.Monitoring;

/// <summary>The prices in cost reports. The defaults are typical of S3 Standard.</summary>
public sealed record CostOptions
{
    /// <summary>The currency of the prices. It is only a label.</summary>
    public string Currency { get; init; } = "USD";

    /// <summary>The price of a million PUTs.</summary>
    [Range(0.0, 1e9)]
    public double PerMillionPuts { get; init; } = 5;

    /// <summary>The price of a million GETs.</summary>
    [Range(0.0, 1e9)]
    public double PerMillionGets { get; init; } = 0.4;

    /// <summary>The price of storing one GiB for 30 days.</summary>
    [Range(0.0, 1e9)]
    public double PerStoredGibMonth { get; init; } = 0.023;

    /// <summary>The price of one GiB between zones, for the sender and the receiver together.</summary>
    [Range(0.0, 1e9)]
    public double PerCrossZoneGib { get; init; } = 0.02;

    /// <summary>How often the process adds its counts to the metadata.</summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "00:10:00")]
    public TimeSpan ReportInterval { get; init; } = TimeSpan.FromSeconds(15);
}
