using System.Diagnostics.Metrics;

namespace StreamHouse.Broker.Diagnostics;

/// <summary>Creates the values of an <see cref="ObservedMetric"/>.</summary>
public static class MetricSample
{
    /// <summary>A value with its labels.</summary>
    public static Measurement<double> Of(double value, params (string Name, object Value)[] labels) =>
        new(value, Array.ConvertAll(labels, static l => new KeyValuePair<string, object?>(l.Name, l.Value)));
}
