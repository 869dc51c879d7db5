using System.Diagnostics.Tracing;
using StreamHouse.Services.Logs;

namespace StreamHouse.Server.Telemetry;

/// <summary>Logs the failures of the OTLP exporter. The library reports them only as events, which an operator would never see.</summary>
internal sealed class ExportFailures(ILogger log) : EventListener
{
    private readonly LogThrottle _failures = new(TimeProvider.System);

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == "OpenTelemetry-Exporter-OpenTelemetryProtocol")
        {
            EnableEvents(eventSource, EventLevel.Warning);
        }
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        if (_failures.TryEnter())
        {
            // The lines after the first are a stack trace.
            string reason = $"{eventData.EventName} {string.Join(' ', eventData.Payload?.ToArray() ?? [])}".Split('\n')[0];
            log.ExportFailed(reason);
        }
    }
}
