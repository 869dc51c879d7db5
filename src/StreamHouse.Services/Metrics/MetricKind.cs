namespace StreamHouse.Services.Metrics;

/// <summary>Kind of a metric: its type in Prometheus, and how measurements change its value.</summary>
internal enum MetricKind
{
    /// <summary>Never decreases. A measurement is added to the value.</summary>
    Counter,

    /// <summary>Never decreases. A measurement replaces the value.</summary>
    ObservedCounter,

    /// <summary>Rises and falls. A measurement is added to the value.</summary>
    SummedGauge,

    /// <summary>Rises and falls. A measurement replaces the value.</summary>
    Gauge,

    /// <summary>Counts measurements by size.</summary>
    Histogram,
}
