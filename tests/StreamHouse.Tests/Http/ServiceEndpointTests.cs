using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Routing;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.FrontEnds.Http;
using StreamHouse.FrontEnds.Http.Problems;
using StreamHouse.Tests.Metrics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Http;

public sealed class ServiceEndpointTests : HttpApiTest
{
    internal override ManualTimeProvider Clock { get; } = new();

    internal override HttpApiOptions Options =>
        new() { HealthCheckTimeout = TimeSpan.FromMilliseconds(200), HealthCacheTime = TimeSpan.FromMilliseconds(300) };

    [Fact]
    public async Task Status_shows_the_brokers_figures()
    {
        await Server.CreateTopicAsync("t", 3);
        Faults.Status = Broker.Server.Status with { NodeLogBytes = 42 };
        JsonNode status = (await Server.GetAsync("/v1/status")).Json;
        ((int)status["partitions"]!).ShouldBe(3);
        ((long)status["nodeLogBytes"]!).ShouldBe(42);
        ((string?)status["version"]).ShouldNotBeNullOrEmpty();
    }

    [Fact]
    public async Task Readiness_lists_the_stores_and_liveness_ignores_them()
    {
        HealthCheck metadata = new("metadata", null, null), objects = new("objectStore", "The bucket is gone.", TimeSpan.FromSeconds(125.7));
        Faults.Health = () => Task.FromResult(new HealthReport(HealthState.Degraded, [metadata, objects]));
        Answer degraded = await Server.GetAsync("/health/ready");
        degraded.Status.ShouldBe(HttpStatusCode.OK);
        degraded.Text.ShouldBe(
            """
            {"status":"degraded","checks":[{"name":"metadata","status":"ok"},{"name":"objectStore","status":"failing","detail":"The bucket is gone.","secondsSinceSuccess":125}]}
            """.Trim());

        Faults.Health = () => Task.FromResult(new HealthReport(HealthState.Unavailable, [metadata, objects]));
        Clock.Advance(Options.HealthCacheTime);
        Answer unavailable = await Server.GetAsync("/health/ready");
        unavailable.ShouldBeProblem(HttpStatusCode.ServiceUnavailable, BrokerErrorCode.StorageFailed, "125 s after its last success: The bucket is gone.");
        ((string?)unavailable.Json["checks"]![1]!["status"]).ShouldBe("failing");
        (await Server.GetAsync("/health/live")).Status.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task A_hanging_check_makes_the_server_not_ready()
    {
        Faults.Health = () => new TaskCompletionSource<HealthReport>().Task;
        int timers = Clock.PendingTimers;
        Task<Answer> probe = Server.GetAsync("/health/ready");
        // One timer cancels the check, and the other ends the wait for it.
        await Eventually.TrueAsync(() => Clock.PendingTimers >= timers + 2);
        Clock.Advance(2 * Options.HealthCheckTimeout);
        (await probe).ShouldBeProblem(HttpStatusCode.ServiceUnavailable, BrokerErrorCode.StorageFailed, "0.2 s");
    }

    [Fact]
    public async Task Concurrent_probes_share_one_check()
    {
        var release = new TaskCompletionSource<HealthReport>();
        int checks = 0;
        Faults.Health = () =>
        {
            Interlocked.Increment(ref checks);
            return release.Task;
        };
        Task<Answer>[] probes = [.. Enumerable.Range(0, 5).Select(_ => Server.GetAsync("/health/ready"))];
        await Eventually.TrueAsync(() => Volatile.Read(ref checks) > 0);
        release.SetResult(new HealthReport(HealthState.Ready, []));
        (await Task.WhenAll(probes)).ShouldAllBe(a => a.Status == HttpStatusCode.OK);
        checks.ShouldBe(1);
    }

    [Fact]
    public async Task Every_broker_error_has_a_status()
    {
        await Server.CreateTopicAsync("t");
        foreach (BrokerErrorCode code in Enum.GetValues<BrokerErrorCode>().Where(c => c != BrokerErrorCode.None))
        {
            Faults.OnAppend = _ => Task.FromResult(AppendResult.Refused(code, "As the test wishes."));
            Answer answer = await Server.PostAsync("/v1/topics/t/records", """{"records":[{"value":"v"}]}""");
            answer.ShouldBeProblem((HttpStatusCode)HttpStatus.Of(code), code, "As the test wishes");
            ((int)answer.Status).ShouldBeInRange(400, 599);
        }
    }

    [Fact]
    public async Task Unknown_paths_and_methods_are_problem_documents()
    {
        (await Server.GetAsync("/v1/nothing")).ShouldBeProblem(HttpStatusCode.NotFound, BrokerErrorCode.InvalidRequest, "/openapi/v1.json");
        (await Server.SendAsync(HttpMethod.Put, "/v1/topics")).ShouldBeProblem(HttpStatusCode.MethodNotAllowed, BrokerErrorCode.InvalidRequest, "PUT");
        (await Server.GetAsync("/elsewhere")).ShouldBeProblem(HttpStatusCode.NotFound, BrokerErrorCode.InvalidRequest, "/elsewhere");
        (await Server.SendAsync(HttpMethod.Delete, "/")).ShouldBeProblem(HttpStatusCode.MethodNotAllowed, BrokerErrorCode.InvalidRequest, "DELETE");
    }

    [Fact]
    public async Task An_internal_error_reveals_no_details()
    {
        Faults.Health = () => throw new InvalidOperationException("secret");
        Answer answer = await Server.GetAsync("/health/ready");
        answer.ShouldBeProblem(HttpStatusCode.InternalServerError, BrokerErrorCode.Internal, "log");
        answer.Text.ShouldNotContain("secret");
    }

    [Fact]
    public async Task Metrics_count_requests()
    {
        await Server.CreateTopicAsync("t");
        await Server.PostAsync("/v1/topics/t/records", """{"records":[{"value":"v"}]}""");
        await Server.PostAsync("/v1/topics/t/records", "{");
        await Server.GetAsync("/v1/topics/t/partitions/0/records");
        await Server.GetAsync("/v1/topics/t/partitions/0/records?offset=99");
        using HttpResponseMessage response = await Server.Client.GetAsync("/metrics");
        response.Content.Headers.ContentType!.ToString().ShouldBe("text/plain; version=0.0.4; charset=utf-8");
        string page = await response.Content.ReadAsStringAsync();
        string[] lines = page.Split('\n');
        lines.ShouldContain("streamhouse_produce_requests_total{front_end=\"http\",code=\"none\"} 1");
        lines.ShouldContain("streamhouse_produce_requests_total{front_end=\"http\",code=\"invalid_request\"} 1");
        lines.ShouldContain("streamhouse_fetch_requests_total{front_end=\"http\",code=\"offset_out_of_range\"} 1");
        lines.ShouldContain("streamhouse_produce_duration_seconds_count{front_end=\"http\"} 2");
    }

    [Full]
    [Fact]
    public async Task Metrics_pass_promtool()
    {
        await Metrics_count_requests();
        (await PromTool.CheckAsync((await Server.GetAsync("/metrics")).Text)).ShouldBeEmpty();
    }

    [Fact]
    public async Task The_OpenAPI_document_describes_every_route()
    {
        JsonNode document = (await Server.GetAsync("/openapi/v1.json")).Json;
        ((string?)document["openapi"]).ShouldNotBeNull().ShouldStartWith("3.");
        var documented = document["paths"]!.AsObject()
            .SelectMany(path => path.Value!.AsObject().Select(operation => $"{operation.Key.ToUpperInvariant()} {path.Key}")).ToList();
        IEnumerable<string> mapped = Server.Service<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            .Where(e => e.Metadata.GetMetadata<IExcludeFromDescriptionMetadata>() is null)
            .SelectMany(e => e.Metadata.GetMetadata<HttpMethodMetadata>()!.HttpMethods.Select(m => $"{m} {e.RoutePattern.RawText}"));
        documented.Order().ShouldBe(mapped.Order());
        foreach ((string path, JsonNode? operations) in document["paths"]!.AsObject())
        {
            foreach ((string method, JsonNode? operation) in operations!.AsObject())
            {
                ((string?)operation!["summary"]).ShouldNotBeNullOrEmpty($"{method} {path}");
                operation["responses"]!.AsObject().Any(r => r.Key.StartsWith('2')).ShouldBeTrue($"{method} {path}");
                operation["responses"]!["400"]!["content"]!["application/problem+json"].ShouldNotBeNull($"{method} {path}");
            }
        }
        ReferencesResolve(document, document);
        JsonNode produce = document["paths"]!["/v1/topics/{topic}/records"]!["post"]!;
        produce["parameters"]!.AsArray().Select(p => (string)p!["name"]!).ShouldContain("acks");
        produce["requestBody"]!["content"]!["application/json"]!["schema"].ShouldNotBeNull();
    }

    private static void ReferencesResolve(JsonNode document, JsonNode? node)
    {
        if (node is JsonArray array)
        {
            foreach (JsonNode? item in array)
            {
                ReferencesResolve(document, item);
            }
        }
        else if (node is JsonObject properties)
        {
            foreach ((string name, JsonNode? value) in properties)
            {
                if (name == "$ref")
                {
                    JsonNode? target = document;
                    foreach (string step in ((string)value!).TrimStart('#', '/').Split('/'))
                    {
                        target = target?[step];
                    }
                    target.ShouldNotBeNull((string?)value);
                }
                ReferencesResolve(document, value);
            }
        }
    }
}
