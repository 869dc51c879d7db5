using System.Net;
using System.Text.Json.Nodes;
using Grpc.Core;
using Grpc.Health.V1;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Http;
using StreamHouse.Tests.Client;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Http;
using StreamHouse.Tests.Rpc;
using Serving = Grpc.Health.V1.HealthCheckResponse.Types.ServingStatus;
using Session = StreamHouse.Contracts.Cluster.Session;
using V1 = StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Cluster;

/// <summary>The cluster API of an API server, over gRPC and HTTP. The cluster also has the agent "a".</summary>
public sealed class ClusterApiTests : IAsyncLifetime
{
    private readonly CancellationTokenSource _limit = new(Eventually.Limit);
    private ClusterRig _rig = null!;
    private ClusterProcess _api = null!;
    private GrpcTestServer _grpc = null!;
    private HttpTestServer _http = null!;
    private StreamHouseClient _client = null!;
    private HttpContext? _lastCall;
    private volatile bool _isAway;

    private CancellationToken Ct => _limit.Token;

    public async ValueTask InitializeAsync()
    {
        _rig = await ClusterRig.StartAsync();
        await _rig.AddAsync("a");
        _api = await _rig.AddAsync("api", capacity: 0);
        HttpApiOptions options = new() { HealthCacheTime = TimeSpan.Zero, HealthCheckTimeout = TimeSpan.FromMinutes(1), EventStreamsMax = 1 };
        _grpc = await GrpcTestServer.StartAsync(_api.Broker, register: s => s.AddSingleton(options.Readiness), configure: app => app.Use(next => context =>
        {
            _lastCall = context;
            context.Response.StatusCode = _isAway ? 503 : 200;
            return _isAway ? Task.CompletedTask : next(context);
        }));
        _http = await HttpTestServer.StartAsync(_api.Broker, options);
        _client = new StreamHouseClient(PatientClient.Options(_grpc.Address.GetLeftPart(UriPartial.Authority)));
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _http.DisposeAsync();
        await _grpc.DisposeAsync();
        await _rig.DisposeAsync();
        _limit.Dispose();
    }

    [Fact]
    public async Task Both_streams_report_joins_health_and_losses_and_survive_without_the_metadata()
    {
        await using IAsyncEnumerator<ClusterEvent> events = _client.Admin.WatchClusterAsync(Ct).GetAsyncEnumerator(Ct);
        using StreamReader lines = new(await _http.Client.GetStreamAsync("/v1/cluster/events", Ct));
        await ExpectAsync("present a running");
        await ExpectAsync("present api running");
        (await _http.GetAsync("/v1/cluster/events")).Status.ShouldBe(HttpStatusCode.TooManyRequests);

        Guid b = await RegisterAsync("b");
        await ExpectAsync("joined b running");
        await _rig.Store.RenewSessionAsync(b, TimeSpan.FromMinutes(5), new(null, []) { Fault = "403" }, Ct);
        (await ExpectAsync("health b running")).Fault.ShouldBe("403");
        await _rig.Store.SetImpairedAsync("b", impaired: true, Ct);
        (await ExpectAsync("health b draining")).Reason.ShouldStartWith("It has drained itself");
        _api.Metadata.Unavailable = true;
        (await ExpectAsync("health api running")).Fault.ShouldStartWith("The metadata store did not respond");
        (await _http.GetAsync("/v1/cluster")).ShouldBeProblem(HttpStatusCode.GatewayTimeout, BrokerErrorCode.TimedOut, "metadata store");
        _api.Metadata.Unavailable = false;
        (await ExpectAsync("health api running")).Fault.ShouldBeNull();
        await RegisterAsync("b");
        await ExpectAsync("lost b draining");
        await ExpectAsync("joined b running");

        await _http.StopAsync(TimeSpan.FromMinutes(1));
        (await lines.ReadToEndAsync(Ct)).ShouldNotContain("data:");

        async Task<AgentInfo> ExpectAsync(string expected)
        {
            (await NextAsync(events)).ShouldBe(expected);
            string line;
            do
            {
                line = (await lines.ReadLineAsync(Ct)).ShouldNotBeNull();
            }
            while (!line.StartsWith("data: ", StringComparison.Ordinal));
            JsonNode data = JsonNode.Parse(line["data: ".Length..])!;
            $"{data["kind"]} {data["agent"]!["agent"]} {data["agent"]!["state"]}".ShouldBe(expected);
            return events.Current.Agent;
        }
    }

    [Fact]
    public async Task The_client_reports_what_it_has_missed_while_its_stream_was_broken()
    {
        Guid b = await RegisterAsync("b");
        await using IAsyncEnumerator<ClusterEvent> events = _client.Admin.WatchClusterAsync(Ct).GetAsyncEnumerator(Ct);
        (await NextThreeAsync()).ShouldAllBe(e => e.StartsWith("present", StringComparison.Ordinal));

        _isAway = true;
        _lastCall!.Abort();
        Task<string[]> missed = NextThreeAsync();
        await _rig.Store.CloseSessionAsync(b, Ct);
        await _rig.Store.SetDrainingAsync("a", draining: true, Ct);
        await RegisterAsync("c");
        _isAway = false;

        (await missed).ShouldBe(["lost b running", "health a draining", "joined c running"], ignoreOrder: true);

        async Task<string[]> NextThreeAsync() => [await NextAsync(events), await NextAsync(events), await NextAsync(events)];
    }

    [Fact]
    public async Task A_gRPC_stream_ends_when_its_server_stops()
    {
        using AsyncServerStreamingCall<V1.WatchClusterResponse> call =
            new V1.ClusterService.ClusterServiceClient(_grpc.Channel).Watch(new V1.WatchClusterRequest(), cancellationToken: Ct);
        (await call.ResponseStream.MoveNext(Ct)).ShouldBeTrue();
        call.ResponseStream.Current.Events.Select(e => e.Agent.Role).ShouldBe(["agent", "api"]);

        _grpc.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        (await Should.ThrowAsync<RpcException>(call.ResponseStream.MoveNext(Ct))).Status.Detail.ShouldContain("shutting down");
    }

    [Fact]
    public async Task Assignments_come_in_pages_and_can_be_filtered()
    {
        await _rig.KillAsync(_rig.Find("a"));
        await Task.WhenAll(_http.CreateTopicAsync("t", 1000), _http.CreateTopicAsync("u", 2));

        List<PartitionAssignment> all = await _client.Admin.ListAssignmentsAsync(state: AssignmentState.Offline, ct: Ct).ToListAsync(Ct);

        all.Select(a => a.Partition.ToString()).ShouldBe([.. Enumerable.Range(0, 1000).Select(p => $"t/{p}"), "u/0", "u/1"]);
        all.ShouldAllBe(a => a.State == AssignmentState.Offline && a.Reason == "No agent is running. Start one.");
        (await _client.Admin.ListAssignmentsAsync(state: AssignmentState.Active, ct: Ct).CountAsync(Ct)).ShouldBe(0);
        (await _client.Admin.ListAssignmentsAsync(agentId: "api", ct: Ct).CountAsync(Ct)).ShouldBe(0);
        JsonNode first = (await _http.GetAsync("/v1/cluster/assignments?topic=u&limit=1")).Json;
        JsonNode last = (await _http.GetAsync($"/v1/cluster/assignments?topic=u&limit=1&page={first["next"]}")).Json;
        ((int)last["assignments"]![0]!["partition"]!).ShouldBe(1);
        last["next"].ShouldBeNull();
    }

    [Fact]
    public async Task Mistakes_are_refused_with_advice()
    {
        await _http.CreateTopicAsync("t");
        (string Method, string Path, string? Body, string Words)[] mistakes =
        [
            ("GET", "agents/z", null, "Running: a, api"), ("PUT", "agents/z/drain", null, "Running: a, api"),
            ("GET", "assignments?agent=z", null, "Running: a, api"), ("GET", "assignments?state=down", null, "active, moving or offline"),
            ("GET", "assignments?limit=0", null, "from 1 to"), ("GET", "assignments?page=x", null, "page token"),
            ("PUT", "assignments/t/0/pin", """{"agent":"api"}""", "API server"), ("PUT", "assignments/t/0/pin", """{"agent":null}""", "not be null"),
            ("PUT", "assignments/t/0/pin", """{"agent":1}""", "$.agent has the wrong type"),
            ("GET", "assignments?limit=x", null, "'x' is not a valid value for 'limit'"),
            ("POST", "rebalance", "{}", "dryRun"), ("POST", "rebalance", """{"dry_run":true}""", "dryRun"),
        ];

        foreach ((string method, string path, string? body, string words) in mistakes)
        {
            (await _http.SendAsync(new HttpMethod(method), $"/v1/cluster/{path}", body))
                .ShouldBeProblem(HttpStatusCode.BadRequest, BrokerErrorCode.InvalidRequest, words);
        }
        (await _http.GetAsync("/v1/cluster/assignments?topic=z")).Status.ShouldBe(HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task A_repeated_move_keeps_waiting_for_an_agent_that_is_away()
    {
        await _http.CreateTopicAsync("t");
        Contracts.Topics.TopicPartition partition = new(_api.Broker.Topics.List().Single().Id, 0);
        await _rig.Store.PreferAgentAsync(partition, "b", Ct);

        Task repeated = _api.Broker.Cluster.Admin.MoveAsync(partition, "b", Ct);
        (await Should.ThrowAsync<BrokerException>(_api.Broker.Cluster.Admin.MoveAsync(partition, "c", Ct))).Message.ShouldContain("no running agent");
        await _rig.AddAsync("b");

        await repeated;
        _api.Broker.Cluster.View!.LeaderOf(partition).Node!.AgentId.ShouldBe("b");
    }

    [Fact]
    public async Task A_drained_API_server_is_not_ready_over_HTTP_and_gRPC()
    {
        Health.HealthClient health = new(_grpc.Channel);
        using AsyncServerStreamingCall<HealthCheckResponse> watch = health.Watch(new HealthCheckRequest(), cancellationToken: Ct);
        await ExpectAsync(Serving.Serving);

        await _client.Admin.DrainAgentAsync("api", ct: Ct);

        await ExpectAsync(Serving.NotServing);
        Answer drained = await _http.GetAsync("/health/ready");
        drained.ShouldBeProblem(HttpStatusCode.ServiceUnavailable, BrokerErrorCode.ShuttingDown, "agent drain api --undo");
        ((string?)drained.Json["title"]).ShouldBe("Not ready");
        await _client.Admin.DrainAgentAsync("api", undo: true, Ct);
        await ExpectAsync(Serving.Serving);
        await _rig.KillAsync(_rig.Find("a"));
        (await _http.GetAsync("/health/ready")).ShouldBeProblem(HttpStatusCode.ServiceUnavailable, BrokerErrorCode.NotLeader, "No agent");

        async Task ExpectAsync(Serving status)
        {
            (await watch.ResponseStream.MoveNext(Ct)).ShouldBeTrue();
            watch.ResponseStream.Current.Status.ShouldBe(status);
            (await health.CheckAsync(new HealthCheckRequest(), cancellationToken: Ct)).Status.ShouldBe(status);
        }
    }

    private static async Task<string> NextAsync(IAsyncEnumerator<ClusterEvent> events)
    {
        (await events.MoveNextAsync()).ShouldBeTrue();
        return $"{events.Current.Kind} {events.Current.Agent.Id} {events.Current.Agent.State}".ToLowerInvariant();
    }

    // A session without a process, so that no partition moves.
    private async Task<Guid> RegisterAsync(string agent)
    {
        Session session = new(Guid.NewGuid(), agent, new Dictionary<string, string>()) { Capacity = 0 };
        await _rig.Store.RegisterSessionAsync(session, TimeSpan.FromMinutes(5), Ct);
        return session.Incarnation;
    }
}
