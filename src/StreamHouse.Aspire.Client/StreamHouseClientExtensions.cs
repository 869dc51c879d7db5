using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using StreamHouse.Aspire.Client;
using StreamHouse.Client;

// Every worker and web project imports this namespace, so Aspire's integrations put their methods here.
namespace Microsoft.Extensions.Hosting;

/// <summary>Adds StreamHouse's client to a program that gets its connection strings from Aspire.</summary>
public static class StreamHouseClientExtensions
{
    private const string Section = "Aspire:StreamHouse:Client";

    /// <summary>
    /// Registers <see cref="StreamHouseClient"/>, <see cref="IAdmin"/>, <see cref="IProducer"/> and <see cref="IConsumer"/>, with a health check,
    /// traces and metrics. If the connection string is missing or wrong, the start of the host throws <see cref="InvalidOperationException"/>.
    /// </summary>
    /// <param name="builder">The program's builder.</param>
    /// <param name="connectionName">The name of the resource in the AppHost, or of an entry in <c>ConnectionStrings</c>.</param>
    /// <param name="configureSettings">Changes the settings after the configuration has been read.</param>
    /// <param name="configureOptions">Changes the client's options after the connection string has been read.</param>
    public static void AddStreamHouseClient(
        this IHostApplicationBuilder builder, string connectionName, Action<StreamHouseClientSettings>? configureSettings = null,
        Action<StreamHouseClientOptions>? configureOptions = null) =>
        Add(builder, connectionName, key: null, configureSettings, configureOptions);

    /// <summary>Like <see cref="AddStreamHouseClient"/>, but registers keyed services, for a program that uses several servers.</summary>
    /// <param name="builder">The program's builder.</param>
    /// <param name="name">The key of the services, and the name of the connection string.</param>
    /// <param name="configureSettings">Changes the settings after the configuration has been read.</param>
    /// <param name="configureOptions">Changes the client's options after the connection string has been read.</param>
    public static void AddKeyedStreamHouseClient(
        this IHostApplicationBuilder builder, string name, Action<StreamHouseClientSettings>? configureSettings = null,
        Action<StreamHouseClientOptions>? configureOptions = null) =>
        Add(builder, name, key: name, configureSettings, configureOptions);

    private static void Add(
        IHostApplicationBuilder builder, string name, string? key, Action<StreamHouseClientSettings>? configureSettings,
        Action<StreamHouseClientOptions>? configureOptions)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        IConfigurationSection common = builder.Configuration.GetSection(Section);
        IConfigurationSection own = common.GetSection(name);

        StreamHouseClientSettings settings = new();
        common.Bind(settings);
        own.Bind(settings);
        settings.ConnectionString = ConnectionStrings.Find(builder.Configuration, name) ?? settings.ConnectionString;
        configureSettings?.Invoke(settings);

        _ = key is null ? builder.Services.AddStreamHouse(Configure) : builder.Services.AddStreamHouse(key, Configure);
        AddDiagnostics(builder, key, settings);

        void Configure(StreamHouseClientOptions options)
        {
            common.GetSection("Options").Bind(options);
            own.GetSection("Options").Bind(options);
            if (!string.IsNullOrWhiteSpace(settings.ConnectionString))
            {
                ConnectionStrings.Apply(settings.ConnectionString, name, options);
            }
            configureOptions?.Invoke(options);

            // Without an address, the client would use the default port of this machine, which may be another server.
            if (options.Addresses.Count == 0)
            {
                throw new InvalidOperationException(
                    $"The connection string '{name}' is missing. Call WithReference in the AppHost, or set ConnectionStrings:{name} to the " +
                    "server's gRPC address, such as http://127.0.0.1:50051.");
            }
        }
    }

    private static void AddDiagnostics(IHostApplicationBuilder builder, string? key, StreamHouseClientSettings settings)
    {
        // Two checks with the same name would fail every request for the program's health.
        if (!settings.DisableHealthChecks && builder.Properties.TryAdd($"{Section}:HealthCheck:{key}", true))
        {
            builder.Services.AddHealthChecks().AddStreamHouse(key);
        }
        if (!settings.DisableTracing)
        {
            builder.Services.AddOpenTelemetry().WithTracing(static tracing => tracing.AddSource(StreamHouseTelemetry.Name));
        }
        if (!settings.DisableMetrics)
        {
            builder.Services.AddOpenTelemetry().WithMetrics(static metrics => metrics.AddMeter(StreamHouseTelemetry.Name));
        }
    }
}
