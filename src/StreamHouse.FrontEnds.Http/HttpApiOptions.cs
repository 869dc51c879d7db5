using System.ComponentModel.DataAnnotations;
using StreamHouse.Services.Health;
using StreamHouse.Services.Tls;

namespace StreamHouse.FrontEnds.Http;

/// <summary>Limits of the HTTP API.</summary>
public sealed record HttpApiOptions : TlsSettings
{
    /// <summary>Maximum size of a request body, in bytes. Larger bodies get status 413.</summary>
    [Range(1024, 64 * 1024 * 1024)]
    public int BodyBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>Maximum size of all request bodies in memory, in bytes. Further requests get status 429.</summary>
    [Range(1024, 16L * 1024 * 1024 * 1024)]
    public long BodiesBytesMax { get; init; } = 128L * 1024 * 1024;

    /// <summary>Maximum number of records in a produce request.</summary>
    [Range(1, 1_000_000)]
    public int ProduceRecordsMax { get; init; } = 10_000;

    /// <summary>Maximum <c>limit</c> of a read: the number of records in a response.</summary>
    [Range(1, 1_000_000)]
    public int FetchRecordsMax { get; init; } = 10_000;

    /// <summary>Maximum <c>maxBytes</c> of a read: the size of the batches in a response. The first batch may exceed it.</summary>
    [Range(1024, 64 * 1024 * 1024)]
    public int FetchBytesMax { get; init; } = 8 * 1024 * 1024;

    /// <summary>Maximum <c>wait</c> of a read.</summary>
    [Range(typeof(TimeSpan), "00:00:00", "00:10:00")]
    public TimeSpan FetchWaitMax { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Maximum number of open event streams. Further requests get status 429.</summary>
    [Range(0, 100_000)]
    public int EventStreamsMax { get; init; } = 256;

    /// <summary>Maximum number of partitions that one event stream follows.</summary>
    [Range(1, 10_000)]
    public int EventPartitionsMax { get; init; } = 256;

    /// <summary>Maximum size of the batches that an event stream reads at a time, in bytes.</summary>
    [Range(1024, 16 * 1024 * 1024)]
    public int EventFetchBytesMax { get; init; } = 256 * 1024;

    /// <summary>An idle event stream sends a comment after this time, so that both ends notice a dead connection.</summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "00:05:00")]
    public TimeSpan EventHeartbeatInterval { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Maximum time of a readiness check. After it, the server counts as not ready.</summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "00:01:00")]
    public TimeSpan HealthCheckTimeout { get; init; } = ReadinessTimes.Default.Timeout;

    /// <summary>Time for which probes reuse the result of a readiness check. It keeps frequent probes from loading the stores.</summary>
    [Range(typeof(TimeSpan), "00:00:00", "00:00:01")]
    public TimeSpan HealthCacheTime { get; init; } = ReadinessTimes.Default.CacheTime;

    /// <summary>The two settings of the readiness check.</summary>
    internal ReadinessTimes Readiness => new(HealthCheckTimeout, HealthCacheTime);

    /// <summary>Maximum number of segments in one page of a list.</summary>
    [Range(1, 10_000)]
    public int SegmentsPageMax { get; init; } = 1000;

    /// <summary>The names under which clients without a login and without TLS reach the port, separated by commas.</summary>
    public string Hosts { get; init; } = "";
}
