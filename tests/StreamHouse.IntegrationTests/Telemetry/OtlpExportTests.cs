using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using StreamHouse.IntegrationTests.Server;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Telemetry;

/// <summary>A real server exports to a collector.</summary>
public sealed class OtlpExportTests
{
    [Fact]
    public async Task Traces_of_all_protocols_metrics_and_logs_reach_the_collector()
    {
        RequiredTools.Require("kcat");
        await using OtlpReceiver collector = new(isGrpc: false);
        Dictionary<string, string> environment = await collector.StartAsync();
        environment["OTEL_SERVICE_NAME"] = "events";
        environment["OTEL_RESOURCE_ATTRIBUTES"] = "stage=test";
        environment["OTEL_TRACES_SAMPLER"] = "parentbased_always_on";
        await using ServerProcess server = await TestSite.Busy.StartProcessAsync(environment);
        using GrpcChannel grpc = GrpcChannel.ForAddress(server.Grpc);
        using HttpClient http = new() { BaseAddress = server.Http, DefaultRequestHeaders = { { "traceparent", Context(3) } } };
        string topic = await grpc.CreateTopicAsync();

        await http.GetStringAsync("/health/live");
        await Tool.RunAsync("kcat", ["-b", server.Kafka, "-P", "-t", topic, "-H", $"traceparent={Context(1)}"], "a\n");
        await new ProducerService.ProducerServiceClient(grpc).ProduceAsync(
            GrpcCalls.RequestOf(topic, 0, "b"), new Metadata { { "traceparent", Context(2) } });
        (await http.PostAsJsonAsync($"/v1/topics/{topic}/records", new { records = new[] { new { value = "c" } } })).EnsureSuccessStatusCode();
        await grpc.ProduceAsync(topic, 0, "d");
        await http.GetStringAsync($"/v1/topics/{topic}/partitions/0/records?offset=0");
        ToolRun read = await Tool.RunAsync("kcat", ["-b", server.Kafka, "-m", "60", "-C", "-t", topic, "-c", "4", "-q", "-f", "%s:%h "], "");

        read.Output.ShouldBe($"a:traceparent={Context(1)} b:traceparent={Context(2)} c:traceparent={Context(3)} d: ");
        ReceivedSpan sync = await collector.FollowAsync(Context(1), $"produce {topic}", "log sync");
        sync.Resource.ShouldContain("service.name=events");
        sync.Resource.ShouldContain("stage=test");
        await collector.FollowAsync(Context(2), "ProducerService/Produce", $"produce {topic}", "log sync");
        await collector.FollowAsync(Context(3), "POST /v1/topics/{topic}/records", $"produce {topic}", "log sync");
        await collector.FollowAsync(Context(3), "GET /v1/topics/{topic}/partitions/{partition}/records", $"fetch {topic}");
        await OtlpReceiver.FindAsync(collector.Spans, s => s.Name == $"fetch {topic}" && s.Parent.Length == 0);
        await OtlpReceiver.FindAsync(collector.Metrics, m => m == "streamhouse.append.records");
        await OtlpReceiver.FindAsync(collector.Logs, l => l.StartsWith($"Kafka listens on {server.Kafka}", StringComparison.Ordinal));
        collector.Spans.ShouldNotContain(s => s.Name.Contains("health", StringComparison.Ordinal));
        server.Log.ShouldNotContain("export fails");
    }

    [Fact]
    [Long("It starts processes for a rare setting or fault.")]
    public async Task Collectors_that_refuse_or_hang_harm_neither_requests_nor_the_stop()
    {
        using TcpListener hanging = new(IPAddress.Loopback, 0);
        hanging.Start();
        await using ServerProcess server = await TestSite.Busy.StartProcessAsync(new Dictionary<string, string>
        {
            ["OTEL_EXPORTER_OTLP_ENDPOINT"] = $"http://{hanging.LocalEndpoint}",
            ["OTEL_EXPORTER_OTLP_METRICS_ENDPOINT"] = $"http://127.0.0.1:{FreePorts.Next()}",
            ["OTEL_EXPORTER_OTLP_TIMEOUT"] = "600000",
            ["OTEL_TRACES_SAMPLER"] = "always_on",
            ["OTEL_BSP_MAX_QUEUE_SIZE"] = "8",
            ["OTEL_BSP_MAX_EXPORT_BATCH_SIZE"] = "2",
            ["OTEL_METRIC_EXPORT_INTERVAL"] = "200",
        });
        using GrpcChannel grpc = GrpcChannel.ForAddress(server.Grpc);
        string topic = await grpc.CreateTopicAsync();

        for (int i = 0; i < 30; i++)
        {
            (await grpc.ProduceAsync(topic, 0, "a")).BaseOffset.ShouldBe(i);
        }

        await server.WaitForLogAsync("The OTLP export fails");
        (await server.StopAsync()).ShouldBe(ExitCode.Success, server.Log);
        server.Log.ShouldNotContain("   at ");
    }

    [Fact]
    [Long("It starts processes for a rare setting or fault.")]
    public async Task Server_without_a_collector_loads_no_library_and_adds_no_header()
    {
        // Not the published server: it is a single file, so the system cannot tell which libraries it has loaded.
        await using ServerProcess server = await TestSite.Busy.StartProcessAsync(shell: $"exec '{AppContext.BaseDirectory}streamhouse' \"$@\"");
        using GrpcChannel grpc = GrpcChannel.ForAddress(server.Grpc);
        using HttpClient http = new() { BaseAddress = server.Http };
        string topic = await grpc.CreateTopicAsync();

        await new ProducerService.ProducerServiceClient(grpc).ProduceAsync(
            GrpcCalls.RequestOf(topic, 0, "a"), new Metadata { { "traceparent", Context(1) } });

        (await http.GetStringAsync($"/v1/topics/{topic}/partitions/0/records?offset=0")).ShouldNotContain("traceparent");
        (await File.ReadAllLinesAsync($"/proc/{server.Id}/maps")).ShouldNotContain(l => l.Contains("OpenTelemetry", StringComparison.Ordinal));
    }

    private static string Context(int trace) => $"00-{trace:x32}-{7:x16}-01";
}
