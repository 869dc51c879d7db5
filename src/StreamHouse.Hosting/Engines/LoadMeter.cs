using StreamHouse.Broker.Diagnostics;

namespace StreamHouse.Hosting.Engines;

/// <summary>Averages the load of the process over its last samples. So the result does not depend on who scrapes it, or how often.</summary>
/// <param name="cores">Returns the cores that the process may use.</param>
/// <param name="clock">The clock.</param>
internal sealed class LoadMeter(Func<double> cores, TimeProvider clock)
{
    private const int SamplesMax = 16;

    private volatile Sample[] _samples = [];

    /// <summary>The time between two samples.</summary>
    public static TimeSpan Interval { get; } = TimeSpan.FromSeconds(1);

    /// <summary>Adds a sample. One caller at a time.</summary>
    /// <param name="processor">The processor time that the process has used since its start.</param>
    /// <param name="tail">The used share of the tail's memory.</param>
    /// <param name="uploads">The used share of the upload queue.</param>
    public void Add(TimeSpan processor, double tail, double uploads) =>
        _samples = [.. _samples.TakeLast(SamplesMax - 1), new Sample(clock.GetTimestamp(), processor, Math.Min(1, tail), Math.Min(1, uploads))];

    /// <summary>Registers the metrics.</summary>
    public void Observe(BrokerMetrics metrics)
    {
        metrics.Observe(ObservedMetric.Load, () => [MetricSample.Of(Read().Select(r => r.Share).DefaultIfEmpty().Max())]);
        metrics.Observe(ObservedMetric.ResourceLoad, () => Read().Select(r => MetricSample.Of(r.Share, ("resource", r.Resource))));
    }

    private (string Resource, double Share)[] Read()
    {
        Sample[] samples = _samples;
        if (samples is not [Sample first, .., Sample last])
        {
            return [];
        }
        double used = (last.Processor - first.Processor) / clock.GetElapsedTime(first.At, last.At);
        return
        [
            ("processor", Math.Min(1, used / cores())), ("tail_memory", samples.Average(s => s.Tail)),
            ("upload_queue", samples.Average(s => s.Uploads)),
        ];
    }

    private readonly record struct Sample(long At, TimeSpan Processor, double Tail, double Uploads);
}
