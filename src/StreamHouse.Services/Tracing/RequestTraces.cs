using System.Diagnostics;
using StreamHouse.Records;

namespace StreamHouse.Services.Tracing;

/// <summary>The traces of HTTP and gRPC requests.</summary>
internal static class RequestTraces
{
    /// <summary>Whether a request may get a span. Probes and polls would be noise, and a stream would collect hours of work in one trace.</summary>
    public static bool IsWorthASpan(PathString path) => path.Value?.Split('/') switch
    {
        ["", "v1", "topics", _, "events"] or ["", "v1", "cluster", "events"] => false,
        ["", "v1", ..] => true,
        ["", _, "ProduceStream" or "Subscribe" or "Heartbeat" or "AwaitNews" or "Append" or "Watch"] => false,
        ["", var service, _] => service.StartsWith("streamhouse.", StringComparison.Ordinal),
        _ => false,
    };

    /// <summary>Returns the trace context of the current request's caller as record headers. Empty if it has none, or if traces are off.</summary>
    public static RecordHeader[] HeadersOfCaller() =>
        Spans.Source.HasListeners() && Activity.Current is { ParentId: { } caller } request && ActivityContext.TryParse(caller, null, out _)
            ? TraceHeaders.Create(caller, request.TraceStateString) : [];
}
