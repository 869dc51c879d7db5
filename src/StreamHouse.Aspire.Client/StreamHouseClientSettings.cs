namespace StreamHouse.Aspire.Client;

/// <summary>The settings of the client integration. They come from the configuration section <c>Aspire:StreamHouse:Client</c>.</summary>
public sealed class StreamHouseClientSettings
{
    /// <summary>
    /// gRPC addresses separated by commas, or <c>Endpoint=ADDRESSES;User=…;Password=…</c>. An entry in <c>ConnectionStrings</c> replaces the
    /// value of the section.
    /// </summary>
    public string? ConnectionString { get; set; }

    /// <summary>Leaves out the health check.</summary>
    public bool DisableHealthChecks { get; set; }

    /// <summary>Leaves the client's spans out of OpenTelemetry.</summary>
    public bool DisableTracing { get; set; }

    /// <summary>Leaves the client's metrics out of OpenTelemetry.</summary>
    public bool DisableMetrics { get; set; }
}
