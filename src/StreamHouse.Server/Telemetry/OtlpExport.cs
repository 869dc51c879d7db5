using System.Runtime.CompilerServices;
using OpenTelemetry;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Tracing;

namespace StreamHouse.Server.Telemetry;

/// <summary>Sends telemetry to a collector. The library has bounded queues and its own threads, so no request waits for it.</summary>
internal sealed class OtlpExport(OpenTelemetrySdk sdk, ExportFailures failures) : IDisposable
{
    private const double NewTracesShare = 0.01;
    private const int LastExportMs = 2000;
    private const int LastExportAfterFailureMs = 250;

    /// <summary>Starts the export. It is never inlined, so that its caller loads no library of OpenTelemetry.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static IDisposable Start(ExportedSignals signals, ServerSettings settings, ILoggerFactory logs, ILogger log)
    {
        string instance = settings.Get<ClusterMembership>().AgentId is { Length: > 0 } agent ? agent : Environment.MachineName;
        var sdk = OpenTelemetrySdk.Create(builder =>
        {
            // The variables come last, so that they override these defaults.
            builder.ConfigureResource(resource => resource
                .AddService("streamhouse", serviceVersion: ServerIdentity.Version, serviceInstanceId: instance).AddEnvironmentVariableDetector());

            // The server's own log applies LogLevel.
            builder.Services.AddLogging(static logging => logging.SetMinimumLevel(LogLevel.Trace));
            builder.WithLogging(null, static options => options.IncludeFormattedMessage = true);
            if (signals.Metrics)
            {
                builder.WithMetrics(static metrics => metrics.AddMeter(BrokerMetrics.MeterName, "System.Runtime"));
            }
            if (signals.Traces)
            {
                builder.WithTracing(traces => AddTraces(traces, settings.Get<TelemetryOptions>()));
            }
            builder.UseOtlpExporter();
        });
        if (signals.Logs)
        {
            logs.AddProvider(new ExportedLog(sdk));
        }
        log.Exporting(signals);
        return new OtlpExport(sdk, new ExportFailures(log));
    }

    /// <summary>Flushes pending telemetry before the process ends. Disposing of the SDK would wait much longer for a collector that hangs.</summary>
    public void Dispose()
    {
        Func<int, bool>[] signals = [sdk.TracerProvider.Shutdown, sdk.MeterProvider.Shutdown, sdk.LoggerProvider.Shutdown];
        Task[] exports = [.. signals.Select(shutDown => Task.Factory.StartNew(() => shutDown(LastExportMs), TaskCreationOptions.LongRunning))];
        Task.WaitAll(exports, LastExportMs);
        failures.Dispose();
    }

    private static void AddTraces(TracerProviderBuilder traces, TelemetryOptions options)
    {
        TraceBudget requests = new(options.TracesPerSecondMax, TimeProvider.System);

        // The filter sees only sampled requests.
        traces.AddSource(Spans.Source.Name)
            .AddAspNetCoreInstrumentation(web => web.Filter = context => RequestTraces.IsWorthASpan(context.Request.Path) && requests.TryTake());
        if (string.IsNullOrEmpty(Environment.GetEnvironmentVariable("OTEL_TRACES_SAMPLER")))
        {
            traces.SetSampler(new ParentBasedSampler(new TraceIdRatioBasedSampler(NewTracesShare)));
        }
    }

    private sealed class ExportedLog(OpenTelemetrySdk sdk) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => sdk.GetLoggerFactory().CreateLogger(categoryName);

        // A server that fails closes only its log before it exits. The last line tells why.
        public void Dispose() => sdk.LoggerProvider.Shutdown(LastExportAfterFailureMs);
    }
}
