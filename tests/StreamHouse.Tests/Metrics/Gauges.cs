using System.Diagnostics.Metrics;
using StreamHouse.Broker.Diagnostics;

namespace StreamHouse.Tests.Metrics;

/// <summary>Reads gauges as a collector does.</summary>
internal static class Gauges
{
    /// <summary>The current value of a gauge, or -1 if nobody reports it.</summary>
    public static long Read(BrokerMetrics metrics, string gauge)
    {
        long value = -1;
        using MeterListener listener = new();
        listener.SetMeasurementEventCallback<long>((_, measured, _, _) => value = measured);
        listener.SetMeasurementEventCallback<double>((_, measured, _, _) => value = (long)measured);
        listener.InstrumentPublished = (instrument, l) =>
        {
            if (instrument.Meter == metrics.Meter && instrument.Name == gauge)
            {
                l.EnableMeasurementEvents(instrument);
            }
        };
        listener.Start();
        listener.RecordObservableInstruments();
        return value;
    }
}
