using System.Diagnostics.Metrics;

namespace StreamHouse.Contracts.Diagnostics;

/// <summary>The instruments of one server.</summary>
public interface IMetricSource
{
    /// <summary>The meter of all instruments.</summary>
    Meter Meter { get; }

    /// <summary>Records a zero for the series that must exist before their first event.</summary>
    void RecordZeros();
}
