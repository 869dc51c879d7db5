using System.Collections.Frozen;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using StreamHouse.Kafka;
using StreamHouse.Services.Metrics;

namespace StreamHouse.FrontEnds.Kafka;

/// <summary>Metrics of the Kafka listeners, in addition to those of all front ends.</summary>
internal sealed class KafkaMetrics
{
    private static readonly FrozenDictionary<ApiKey, KeyValuePair<string, object?>> ApiTags =
        SupportedApis.All.ToFrozenDictionary(a => a.Key, a => new KeyValuePair<string, object?>("api", SnakeCase(a.Key.ToString())));

    private static readonly KeyValuePair<string, object?> InDirection = new("direction", "in");
    private static readonly KeyValuePair<string, object?> OutDirection = new("direction", "out");

    private readonly FrozenDictionary<ApiKey, Action<KafkaErrorCode>> _failures;
    private readonly FrontEndMetrics _frontEnds;
    private readonly TimeProvider _clock;
    private readonly Counter<long> _requests;
    private readonly Counter<long> _errors;
    private readonly Counter<long> _bytes;
    private readonly Counter<long> _rejected;
    private readonly Counter<long> _refused;
    private readonly Histogram<double> _duration;

    /// <param name="frontEnds">Provides the meter, so that one collector finds all metrics.</param>
    /// <param name="clock">Measures durations.</param>
    public KafkaMetrics(FrontEndMetrics frontEnds, TimeProvider clock)
    {
        _frontEnds = frontEnds;
        _clock = clock;
        Meter meter = frontEnds.Meter;
        _requests = meter.CreateCounter<long>("streamhouse.kafka.requests", null, "Requests by API.");
        _errors = meter.CreateCounter<long>("streamhouse.kafka.errors", null, "Errors in responses, by API and code. A response can have one for each partition.");
        _bytes = meter.CreateCounter<long>("streamhouse.kafka.traffic", "By", "Bytes received and sent.");
        _rejected = meter.CreateCounter<long>("streamhouse.kafka.connections.rejected", null, "Connections closed because of invalid requests, or because the client was too slow. Idle connections are not counted.");
        _refused = meter.CreateCounter<long>("streamhouse.kafka.connections.refused", null, "Connections refused because of the connection limit.");
        _duration = meter.CreateHistogram(
            "streamhouse.kafka.duration", "s", "Time from a request's arrival to its response, by API, including the wait for data.",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30] });
        _failures = SupportedApis.All.ToFrozenDictionary(a => a.Key, a => (Action<KafkaErrorCode>)(code => Failed(a.Key, code)));
        _bytes.Add(0, InDirection);
        _bytes.Add(0, OutDirection);
        _rejected.Add(0);
        _refused.Add(0);
    }

    /// <summary>Counts an accepted connection.</summary>
    public void Connected() => _frontEnds.ConnectionOpened(FrontEnd.Kafka);

    /// <summary>Counts a closed connection.</summary>
    public void Disconnected() => _frontEnds.ConnectionClosed(FrontEnd.Kafka);

    /// <summary>Counts a connection that was closed because its client sent invalid data or was too slow.</summary>
    public void Rejected() => _rejected.Add(1);

    /// <summary>Counts a connection that was refused because of a connection limit.</summary>
    public void Refused() => _refused.Add(1);

    /// <summary>Counts received bytes.</summary>
    public void Received(int bytes) => _bytes.Add(bytes, InDirection);

    /// <summary>Counts sent bytes.</summary>
    public void Sent(long bytes) => _bytes.Add(bytes, OutDirection);

    /// <summary>Counts a request.</summary>
    public void Requested(ApiKey api) => _requests.Add(1, ApiTags[api]);

    /// <summary>Records the duration of a request.</summary>
    public void Answered(ApiKey api, long arrived) => _duration.Record(_clock.GetElapsedTime(arrived).TotalSeconds, ApiTags[api]);

    /// <summary>Counts an error that is sent to a client.</summary>
    public void Failed(ApiKey api, KafkaErrorCode code) =>
        _errors.Add(1, new TagList { ApiTags[api], new KeyValuePair<string, object?>("code", SnakeCase(code.ToString())) });

    /// <summary>Returns the function that counts the errors of an API.</summary>
    public Action<KafkaErrorCode> FailuresOf(ApiKey api) => _failures[api];

    private static string SnakeCase(string name) =>
        string.Concat(name.Select((c, i) => char.IsUpper(c) && i > 0 ? $"_{char.ToLowerInvariant(c)}" : $"{char.ToLowerInvariant(c)}"));
}
