using StreamHouse.Client;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Server;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet;

[Long("It starts a fleet of its own.")]
public sealed class FleetFileTests(S3Server s3) : IClassFixture<S3Server>
{
    [Fact]
    public async Task Agents_and_an_api_server_start_together_with_one_file()
    {
        TestSite site = TestSite.Busy.With($"Apply={Repository.PathOf("tests/StreamHouse.Tests/Applying/streams.yaml")}");

        await using TestFleet fleet = await site.StartFleetAsync(s3, nodes: 2, apiServers: 1);

        await Eventually.TrueAsync(() => fleet.Nodes.TrueForAll(node => node.Log.Contains("Skipped changes:", StringComparison.Ordinal)));
        fleet.Nodes.ForEach(node => node.Log.ShouldContain("Skipped changes: 0", customMessage: fleet.Logs()));
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = fleet.Addresses, CallTimeout = Eventually.Limit });
        (await client.Admin.ListTopicsAsync(ct: Ct).Select(topic => $"{topic.Name} {topic.Partitions}").ToListAsync(Ct))
            .ShouldBe(["010 2", "no 2", "payments 3"]);
        (await client.Schemas.GetVersionAsync("payments-value", ct: Ct)).Version.ShouldBe(1);
        (await client.Queues.ListAsync(ct: Ct)).Single().Settings["streamhouse.retry.backoff.ms"].ShouldBe("5000");
    }
}
