using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Testing;
using StreamHouse.Tests.Client;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Sites;
using V1 = StreamHouse.Rpc.V1;

namespace StreamHouse.IntegrationTests.Client;

public sealed class ServiceDiscoveryTests
{
    private const string Group = "__service.shop";

    private static readonly TimeSpan Session = TimeSpan.FromMinutes(10);
    private static readonly ServiceInstance First = new("shop", "a:80") { Tags = new Dictionary<string, string> { ["zone"] = "süd\e[2J" } };
    private static readonly ServiceInstance Second = new("shop", "b:80");

    [Fact, Quick]
    public async Task Instances_come_and_go_and_are_no_consumer_groups()
    {
        await using TestServer server = await TestServer.StartAsync(Ct);
        await using StreamHouseClient client = new(PatientClient.Options(server.GrpcAddress));
        IAsyncEnumerator<IReadOnlyList<ServiceInstance>> watch = client.Services.WatchAsync("shop", Ct).GetAsyncEnumerator(Ct);
        (await NextAsync(watch)).ShouldBeEmpty();

        await using ServiceRegistration second = await client.Services.RegisterAsync(Second, Session, Ct);
        await using ServiceRegistration first = await client.Services.RegisterAsync(First, Session, Ct);

        (await NextAsync(watch)).ShouldBe([First, Second]);
        Uri address = new(server.GrpcAddress);
        string table = (await CliRun.RunAsync(address, "service", "list")).Output;
        table.ShouldMatch("shop +a:80 +zone=süd");
        table.ShouldNotContain('\e');
        (await CliRun.RunAsync(address, "service", "list", "shop", "-o", "json")).Json[1].GetProperty("address").GetString().ShouldBe("b:80");
        (await CliRun.RunAsync(address, "service", "list", "no name")).ExitCode.ShouldBe(2);
        (await client.Admin.ListConsumerGroupsAsync(Ct)).ShouldBeEmpty();
        using HttpClient http = new();
        (await http.GetStringAsync(new Uri(new Uri(server.HttpAddress), "/v1/groups"), Ct)).ShouldNotContain("shop");

        await first.UnregisterAsync();
        (await NextAsync(watch)).ShouldBe([Second]);
    }

    [Fact, Quick]
    public async Task A_hosted_instance_outlives_an_outage_and_a_lost_session()
    {
        await using TestServer server = await TestServer.StartAsync(Ct);
        await using StreamHouseClient client = new(PatientClient.Options(server.GrpcAddress));
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddStreamHouse(options => options.Addresses = [server.GrpcAddress]).AddServiceInstance(First, Session).AddHealthChecks();
        using IHost host = builder.Build();
        HealthCheckService health = host.Services.GetRequiredService<HealthCheckService>();
        await server.StopAsync(Ct);
        await host.StartAsync(Ct);
        (await health.CheckHealthAsync(Ct)).Status.ShouldBe(HealthStatus.Degraded);
        await server.RestartAsync(Ct);
        await Eventually.ValueAsync(() => health.CheckHealthAsync(Ct), report => report.Status == HealthStatus.Healthy);

        using GrpcChannel channel = GrpcChannel.ForAddress(server.GrpcAddress);
        V1.LeavingMember lost = new() { MemberId = (await client.Admin.DescribeGroupAsync(Group, Ct)).Members.Single().MemberId };
        await new V1.GroupService.GroupServiceClient(channel).LeaveAsync(new() { Group = Group, Members = { lost } }, cancellationToken: Ct);

        await Eventually.ValueAsync(
            () => client.Admin.DescribeGroupAsync(Group, Ct), group => group.Members is [var one] && one.MemberId != lost.MemberId);
        (await client.Services.DiscoverAsync("shop", Ct)).ShouldBe([First]);
        await host.StopAsync(Ct);
        await Eventually.ValueAsync(() => client.Services.ListAsync(Ct), all => all.Count == 0);
    }

    [Theory, Quick]
    [InlineData("""{"address":"a:80","tags":{"run":"former"}}""")]
    [InlineData("""{"address":7}""")]
    [InlineData("nonsense")]
    public async Task A_silent_or_foreign_member_hides_no_new_instance(string metadata)
    {
        await using TestServer server = await TestServer.StartAsync(Ct);
        await using StreamHouseClient client = new(PatientClient.Options(server.GrpcAddress));
        using GrpcChannel channel = GrpcChannel.ForAddress(server.GrpcAddress);
        V1.JoinGroupRequest join = new() { Group = Group, InstanceId = "silent", ProtocolType = "streamhouse-service", SessionTimeoutMs = 600_000 };
        join.Protocols.Add(new V1.GroupProtocol { Name = "json", Metadata = ByteString.CopyFromUtf8(metadata) });
        await new V1.GroupService.GroupServiceClient(channel).JoinAsync(join, cancellationToken: Ct);
        using CancellationTokenSource abandoned = new();

        Task registering = client.Services.RegisterAsync(First, Session, abandoned.Token);

        await Eventually.ValueAsync(() => client.Services.DiscoverAsync("shop", Ct), found => found.SequenceEqual([First]));
        await abandoned.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(registering);
        await Eventually.ValueAsync(() => client.Services.DiscoverAsync("shop", Ct), found => !found.Contains(First));
    }

    [Fact, Quick]
    public async Task Rights_and_limits_are_checked()
    {
        await using EmbeddedServer server =
            await TestSite.Quiet.With("Security:CreateAdmin=true", "Security:AdminPassword=admin-secret").StartEmbeddedAsync();
        await using StreamHouseClient admin = LogIn("admin"), alice = LogIn("alice");
        await admin.Security.AddUserAsync("alice", "alice-secret", Ct);
        await admin.Security.AddAclsAsync([new("User:alice", AccessOperation.Describe, AccessResource.Group, Group)], Ct);
        await using ServiceRegistration shown = await admin.Services.RegisterAsync(First, Session, Ct);
        await using ServiceRegistration hidden = await admin.Services.RegisterAsync(new("vault", "v:80"), Session, Ct);

        (await alice.Services.ListAsync(Ct)).ShouldBe([First]);
        Task[] forbidden = [alice.Services.RegisterAsync(Second, ct: Ct), alice.Services.WatchAsync("vault", Ct).FirstAsync(Ct).AsTask()];
        foreach (Task call in forbidden)
        {
            (await Should.ThrowAsync<StreamHouseException>(call)).Code.ShouldBe(StreamHouseErrorCode.GroupNotAuthorized);
        }
        ServiceInstance[] invalid =
        [
            new("", "a"), new("a b", "a"), new(new string('s', 201), "a"), new("shop", " "), new("shop", new string('a', 1001)),
            Second with { Tags = Enumerable.Range(0, 33).ToDictionary(number => $"{number}", _ => "") },
            Second with { Tags = new Dictionary<string, string> { ["long"] = new('v', 257) } },
        ];
        await Task.WhenAll(invalid.Select(instance => Should.ThrowAsync<ArgumentException>(admin.Services.RegisterAsync(instance, ct: Ct))));

        StreamHouseClient LogIn(string user) =>
            new(PatientClient.Options($"{server.Grpc}") with { Login = new() { User = user, Password = $"{user}-secret" } });
    }

    [Fact]
    public async Task A_watcher_sees_a_killed_instance_vanish_also_when_its_coordinator_dies()
    {
        using ClusterSite site = TestSite.Quiet.CreateClusterSite(voters: 3);
        await using ServerProcess a = site.NodeOf("a").LaunchProcess(), b = site.NodeOf("b").LaunchProcess(), c = site.NodeOf("c").LaunchProcess();
        ServerProcess[] nodes = [a, b, c];
        await Task.WhenAll(nodes.Select(node => node.WaitUntilReadyAsync()));
        string servers = string.Join(',', nodes.Select(node => node.Grpc));
        await using StreamHouseClient client =
            new(new StreamHouseClientOptions { Addresses = [.. servers.Split(',')], CallTimeout = Eventually.Limit });
        await using ServiceRegistration survivor = await client.Services.RegisterAsync(First, Session, Ct);
        await using ShopProcess early = new(ShopProcess.OnPostgres, ["announce", servers, "b:80"]);
        await using ShopProcess late = new(ShopProcess.OnPostgres, ["announce", servers, "c:80"]);
        IAsyncEnumerator<IReadOnlyList<ServiceInstance>> watch = client.Services.WatchAsync("shop", Ct).GetAsyncEnumerator(Ct);
        await WatchUntilAsync("a:80", "b:80", "c:80");

        await early.DisposeAsync();
        await WatchUntilAsync("a:80", "c:80");

        bool[] serves = await Eventually.ValueAsync(() => Task.WhenAll(nodes.Select(CoordinatesAsync)), all => all.Count(one => one) == 1);
        await nodes[Array.IndexOf(serves, true)].KillAsync();
        await late.DisposeAsync();
        await WatchUntilAsync("a:80");

        async Task WatchUntilAsync(params string[] addresses)
        {
            do
            {
                (await NextAsync(watch)).ShouldContain(First);
            }
            while (!watch.Current.Select(instance => instance.Address).SequenceEqual(addresses));
        }
    }

    private static async Task<bool> CoordinatesAsync(ServerProcess node)
    {
        using GrpcChannel channel = GrpcChannel.ForAddress(node.Grpc);
        try
        {
            await new V1.GroupService.GroupServiceClient(channel).DescribeAsync(new() { Group = Group }, cancellationToken: Ct);
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }

    private static async Task<IReadOnlyList<ServiceInstance>> NextAsync(IAsyncEnumerator<IReadOnlyList<ServiceInstance>> watch)
    {
        (await watch.MoveNextAsync().AsTask().WaitAsync(Eventually.Limit, Ct)).ShouldBeTrue();
        return watch.Current;
    }
}
