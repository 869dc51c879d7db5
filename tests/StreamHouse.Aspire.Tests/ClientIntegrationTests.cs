using System.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using OpenTelemetry.Metrics;
using StreamHouse.Client;

namespace StreamHouse.Aspire.Tests;

/// <summary>Checks what <c>AddStreamHouseClient</c> makes of the configuration. No client connects before its first call.</summary>
public sealed class ClientIntegrationTests
{
    [Theory]
    [InlineData("http://a:1", "ConnectionStrings:my-events=http://a:1")]
    [InlineData("http://a:1 https://b:2", "ConnectionStrings:my-events=http://a:1, https://b:2")]
    [InlineData("http://a:1 http://b:2", "ConnectionStrings:my-events=endpoint=http://a:1,http://b:2;")]
    [InlineData("http://a:1", "ConnectionStrings:my-events=a:9092", "MY_EVENTS_URI=http://a:1")]
    [InlineData("http://a:1", "ConnectionStrings:my_events=a:9092", "MY_EVENTS_URI=http://a:1")]
    [InlineData("http://a:1", "ConnectionStrings:my-events=http://a:1", "MY_EVENTS_URI=http://other:2")]
    [InlineData("http://a:1", "ConnectionStrings:my-events=http://a:1", "Aspire:StreamHouse:Client:Options:Addresses:0=http://other:2")]
    [InlineData("http://a:1", "Aspire:StreamHouse:Client:ConnectionString=http://other:2",
        "Aspire:StreamHouse:Client:my-events:ConnectionString=http://a:1")]
    [InlineData("http://a:1", "Aspire:StreamHouse:Client:Options:Addresses:0=http://a:1")]
    public void Addresses_come_from_the_configuration(string addresses, params string[] configuration)
    {
        HostApplicationBuilder builder = Builder(configuration);
        builder.AddStreamHouseClient("my-events");
        using IHost host = builder.Build();

        string.Join(' ', OptionsOf(host).Addresses).ShouldBe(addresses);
    }

    [Fact]
    public void Options_come_from_the_section_then_the_connection_string_then_the_code()
    {
        HostApplicationBuilder builder = Builder(
            "ConnectionStrings:events=Endpoint=https://a:1;User=ann;Password='se;cret'", "Aspire:StreamHouse:Client:Options:Login:User=bob",
            "Aspire:StreamHouse:Client:Options:Consumer:Group=billing", "Aspire:StreamHouse:Client:Options:Zone=a");
        builder.AddStreamHouseClient("events", configureOptions: static options => options.Zone += "b");
        using IHost host = builder.Build();

        StreamHouseClientOptions options = OptionsOf(host);
        (options.Login.User, options.Login.Password, options.Consumer.Group, options.Zone).ShouldBe(("ann", "se;cret", "billing", "ab"));
    }

    [Theory]
    [InlineData(null, "is missing. Call WithReference")]
    [InlineData(" ", "is missing")]
    [InlineData("localhost:9092", "needs the server's gRPC address")]
    [InlineData("a:9092,b:9092", "needs the server's gRPC address")]
    [InlineData("secret", "has an address that is not")]
    [InlineData("http://a:1,", "has an address that is not")]
    [InlineData("http://a:99999", "has an address that is not")]
    [InlineData("http://ann:secret@a:1", "has an address that is not")]
    [InlineData("Password=secret", "has no Endpoint")]
    [InlineData("Endpoint=http://a:1;AllowClearTextLogin=secret", "needs true or false")]
    [InlineData("Endpoint=http://a:1;Pasword=secret", "has another key")]
    [InlineData("Endpoint=http://a:1;Password=a;secret", "is not a list of key=value")]
    public async Task Wrong_connection_string_stops_the_start_and_is_not_quoted(string? text, string problem)
    {
        HostApplicationBuilder builder = text is null ? Builder() : Builder($"ConnectionStrings:events={text}");
        builder.AddStreamHouseClient("events");
        using IHost host = builder.Build();

        InvalidOperationException error = await Should.ThrowAsync<InvalidOperationException>(() => host.StartAsync());

        error.Message.ShouldStartWith("The connection string 'events' ");
        error.Message.ShouldContain(problem);
        error.ToString().ShouldNotContain("secret", Case.Sensitive);
    }

    [Fact]
    public void Keyed_clients_have_their_own_addresses_and_health_checks()
    {
        HostApplicationBuilder builder = Builder(
            "ConnectionStrings:a=http://a:1", "ConnectionStrings:b=http://b:1", "ConnectionStrings:c=http://c:1",
            "Aspire:StreamHouse:Client:c:DisableHealthChecks=true");
        builder.AddStreamHouseClient("a");
        builder.AddStreamHouseClient("a");
        builder.AddKeyedStreamHouseClient("b");
        builder.AddKeyedStreamHouseClient("c");
        using IHost host = builder.Build();

        OptionsOf(host, "b").Addresses.ShouldBe(["http://b:1"]);
        host.Services.GetRequiredKeyedService<IAdmin>("b").ShouldNotBeSameAs(host.Services.GetRequiredService<IAdmin>());
        host.Services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations.Select(static check => check.Name)
            .ShouldBe(["streamhouse", "streamhouse-b"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Telemetry_listens_to_the_client_unless_it_is_disabled(bool isOn)
    {
        HostApplicationBuilder builder = Builder("ConnectionStrings:events=http://a:1", $"Aspire:StreamHouse:Client:DisableTracing={!isOn}");
        builder.AddStreamHouseClient("events", settings => settings.DisableMetrics = !isOn);
        builder.Services.AddOpenTelemetry().WithTracing()
            .WithMetrics(static metrics => metrics.AddReader(new BaseExportingMetricReader(new NoExport())));
        using IHost host = builder.Build();
        await host.StartAsync();

        using ActivitySource source = new(StreamHouseTelemetry.Name);
        using System.Diagnostics.Metrics.Meter meter = new(StreamHouseTelemetry.Name);
        (source.HasListeners(), meter.CreateCounter<int>("probe").Enabled).ShouldBe((isOn, isOn));
    }

    private static HostApplicationBuilder Builder(params string[] configuration)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddInMemoryCollection(
            configuration.Select(static line => line.Split('=', 2)).Select(static pair => KeyValuePair.Create(pair[0], (string?)pair[1])));
        return builder;
    }

    private static StreamHouseClientOptions OptionsOf(IHost host, string name = "") =>
        host.Services.GetRequiredService<IOptionsMonitor<StreamHouseClientOptions>>().Get(name);

    private sealed class NoExport : OpenTelemetry.BaseExporter<Metric>
    {
        public override OpenTelemetry.ExportResult Export(in OpenTelemetry.Batch<Metric> batch) => OpenTelemetry.ExportResult.Success;
    }
}
