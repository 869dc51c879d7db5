using StreamHouse.Services.Settings;

namespace StreamHouse.Server.Telemetry;

/// <summary>The signals that OpenTelemetry's environment variables turn on. Without any, the server does not even load its libraries.</summary>
internal sealed record ExportedSignals(bool Traces, bool Metrics, bool Logs, IReadOnlyCollection<string> Problems)
{
    /// <summary>
    /// Reads the variables. A signal with an invalid variable stays off, because the library would silently use its default address.
    /// </summary>
    public static ExportedSignals Read(Func<string, string?> environment)
    {
        HashSet<string> problems = [];
        return new ExportedSignals(IsOn("TRACES"), IsOn("METRICS"), IsOn("LOGS"), problems);

        string? Get(string name) => environment(name) is { Length: > 0 } value ? value.Trim().ToLowerInvariant() : null;

        string InForce(string signal, string what) =>
            Get($"OTEL_EXPORTER_OTLP_{signal}_{what}") is null ? $"OTEL_EXPORTER_OTLP_{what}" : $"OTEL_EXPORTER_OTLP_{signal}_{what}";

        bool IsOn(string signal)
        {
            (string exporter, string endpoint) = ($"OTEL_{signal}_EXPORTER", InForce(signal, "ENDPOINT"));
            if (Get("OTEL_SDK_DISABLED") == "true" || (Get(exporter) ?? Get(endpoint)) is null or "none")
            {
                return false;
            }
            string protocol = InForce(signal, "PROTOCOL");
            string? problem = Get(exporter) is not (null or "otlp") ? $"{exporter} must be otlp or none."
                : Get(protocol) is not (null or "grpc" or "http/protobuf") ? $"{protocol} must be grpc or http/protobuf."
                : Get(endpoint) is { } address && !IsUrl(address) ? $"{endpoint} must be a URL such as http://collector:4317."
                : null;
            if (problem is not null)
            {
                problems.Add(problem);
            }
            return problem is null;
        }
    }

    /// <summary>Starts the export. Returns null if there is none. A wrong variable never stops the server.</summary>
    public IDisposable? Start(ServerSettings settings, ILoggerFactory logs)
    {
        ILogger log = logs.CreateLogger("StreamHouse.Telemetry");
        foreach (string problem in Problems)
        {
            log.ExportMisconfigured(problem);
        }
        try
        {
            return Traces || Metrics || Logs ? OtlpExport.Start(this, settings, logs, log) : null;
        }
        catch (Exception e)
        {
            string problem = $"An OTEL_ variable cannot be used: {e.Message}";
            log.ExportMisconfigured(problem);
            return null;
        }
    }

    /// <summary>Lists the signals that are on.</summary>
    public override string ToString() =>
        string.Join(", ", new[] { Traces ? "traces" : null, Metrics ? "metrics" : null, Logs ? "logs" : null }.OfType<string>());

    private static bool IsUrl(string text) => Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https";
}
