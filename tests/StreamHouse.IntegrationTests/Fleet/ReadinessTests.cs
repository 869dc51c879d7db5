using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Load balancers ask an API server whether it can serve clients.</summary>
[Long("It starts a fleet of its own.")]
public sealed class ReadinessTests(S3Server s3) : IClassFixture<S3Server>
{
    [Fact]
    public async Task Readiness_names_what_an_API_server_cannot_reach()
    {
        await using TestFleet fleet = await TestSite.Busy.StartFleetAsync(s3, nodes: 1, apiServers: 1);
        (FleetNode agent, FleetNode api) = (fleet.Nodes[0], fleet.Nodes[1]);
        using HttpCalls http = new(api.Http);
        await http.UntilFailingAsync([]);

        api.Bucket.Break(StoreFault.Reset);
        await http.UntilFailingAsync(["objectStore"]);
        api.Bucket.Heal();
        await http.UntilFailingAsync([]);

        api.Database.Cut();
        await http.UntilFailingAsync(["metadata"]);
        api.Database.Heal();
        await http.UntilFailingAsync([]);

        agent.Peers[api].Cut();
        await RealTime.PassAsync(500); // until the kernel ignores new connections
        agent.Peers[api].Reset();
        await http.UntilFailingAsync(["agents"]);
        (await http.TextAsync("/health/live")).ShouldContain("live");
        agent.Peers[api].Heal();
        await http.UntilFailingAsync([]);
    }
}
