using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Services.Tracing;

/// <summary>Limits the cost of traces. OpenTelemetry's environment variables control everything else.</summary>
internal sealed record TelemetryOptions
{
    /// <summary>The most batches that the server traces in a second. The same limit applies to fetches, and to requests by HTTP and gRPC.</summary>
    [Range(1, 1_000_000)]
    public int TracesPerSecondMax { get; init; } = 100;
}
