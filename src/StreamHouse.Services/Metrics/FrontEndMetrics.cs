using System.Diagnostics.Metrics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Services.Metrics;

/// <summary>Records what the front ends answer. Thread-safe. Recording allocates nothing.</summary>
internal sealed class FrontEndMetrics
{
    private static readonly EnumTags<FrontEnd> FrontEnds = new("front_end");
    private static readonly EnumTags<BrokerErrorCode> Codes = new("code");

    private readonly Counter<long> _produceRequests;
    private readonly Histogram<double> _produceDuration;
    private readonly Counter<long> _fetchRequests;
    private readonly Histogram<double> _fetchDuration;
    private readonly UpDownCounter<long> _connections;

    /// <param name="meter">The meter of the broker, so that one collector finds all metrics.</param>
    public FrontEndMetrics(Meter meter)
    {
        Meter = meter;
        _produceRequests = meter.CreateCounter<long>("streamhouse.produce.requests", null, "Produce requests by outcome.");
        _produceDuration = Duration("streamhouse.produce.duration", "Time from a produce request to its response.");
        _fetchRequests = meter.CreateCounter<long>("streamhouse.fetch.requests", null, "Fetch requests by outcome.");
        _fetchDuration = Duration("streamhouse.fetch.duration", "Time from a fetch request to its response, including the wait for data.");
        _connections = meter.CreateUpDownCounter<long>("streamhouse.connections", null, "Open client connections or streams.");
        // A listener shows a metric from its first measurement on.
        foreach (FrontEnd frontEnd in Enum.GetValues<FrontEnd>())
        {
            _produceRequests.Add(0, FrontEnds[frontEnd], Codes[BrokerErrorCode.None]);
            _fetchRequests.Add(0, FrontEnds[frontEnd], Codes[BrokerErrorCode.None]);
            _connections.Add(0, FrontEnds[frontEnd]);
        }
    }

    public Meter Meter { get; }

    /// <summary>Records the response to a produce request, with the first error among its partitions.</summary>
    public void ProduceAnswered(FrontEnd frontEnd, BrokerErrorCode code, TimeSpan duration)
    {
        _produceRequests.Add(1, FrontEnds[frontEnd], Codes[code]);
        _produceDuration.Record(duration.TotalSeconds, FrontEnds[frontEnd]);
    }

    /// <summary>Records the response to a fetch request, with the first error among its partitions.</summary>
    public void FetchAnswered(FrontEnd frontEnd, BrokerErrorCode code, TimeSpan duration)
    {
        _fetchRequests.Add(1, FrontEnds[frontEnd], Codes[code]);
        _fetchDuration.Record(duration.TotalSeconds, FrontEnds[frontEnd]);
    }

    /// <summary>Counts a new connection or long-lived stream.</summary>
    public void ConnectionOpened(FrontEnd frontEnd) => _connections.Add(1, FrontEnds[frontEnd]);

    /// <summary>Counts the end of a connection or stream.</summary>
    public void ConnectionClosed(FrontEnd frontEnd) => _connections.Add(-1, FrontEnds[frontEnd]);

    private Histogram<double> Duration(string name, string description) =>
        Meter.CreateHistogram(name, "s", description, advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = MetricBuckets.Seconds });
}
