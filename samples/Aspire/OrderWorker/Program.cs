using OpenTelemetry;
using StreamHouse.Client;
using StreamHouse.Samples.OrderWorker;

var builder = Host.CreateApplicationBuilder(args);

builder.AddStreamHouseClient("events", configureOptions: options =>
    options.Consumer = new ConsumerOptions { Group = "order-worker" });
builder.Services.AddHostedService<Worker>();

// A solution with Aspire's ServiceDefaults calls AddServiceDefaults instead.
builder.Services.AddOpenTelemetry().UseOtlpExporter();

await builder.Build().RunAsync();
