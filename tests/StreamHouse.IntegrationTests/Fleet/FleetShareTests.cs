using StreamHouse.IntegrationTests.Kafka.Golden;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Share groups on PostgreSQL, with forwarded heartbeats, takes and acknowledgements.</summary>
public sealed class FleetShareTests(S3Server s3) : IClassFixture<S3Server>
{
    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task An_api_server_responds_as_Apache_Kafka_does()
    {
        string database = await PostgresServer.CreateDatabaseAsync();
        TestSite site = TestSite.Quiet.With("Kafka:Leaders=Api");
        await using EmbeddedServer agent = await site.InFleet(s3, database, "agent").StartEmbeddedAsync();
        await using EmbeddedServer api = await site.InFleet(s3, database, "api").With("Role=Api").StartEmbeddedAsync();

        // The first expects broker 1. The others expect a changed setting to apply at once, but the agent reads it with its next scan.
        await ShareGoldenTests.PlayAsync(
            api, waitsForLocks: false, "first heartbeat assigns nothing", "the delivery limit is lowered", "renewal is switched off",
            "settings reach a running member");
    }
}
