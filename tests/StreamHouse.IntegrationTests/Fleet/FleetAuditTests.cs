using System.Diagnostics;
using StreamHouse.IntegrationTests.Audits;
using StreamHouse.IntegrationTests.Kafka;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>
/// Ten servers start at once on an empty database, and seven of them die at once under load. Then a server freezes, and PostgreSQL restarts. In the
/// end nothing is lost or doubled, and no client has reported an error. With <c>STREAMHOUSE_TEST_LONG=1</c> there are 50 random faults.
/// <c>STREAMHOUSE_AUDIT_SEED</c> chooses other faults, or repeats a long run's choices.
/// </summary>
[Collection(AuditSuite.Name)]
public sealed class FleetAuditTests(S3Gateway gateway, ITestOutputHelper output)
{
    private const int StartedNodes = 10;
    private const int LastingNodes = 3;
    private const int ShortRounds = 2;
    private const int LongRounds = 50;

    private static readonly string[] FixedFaults = ["a server is frozen for longer than its session lives", "PostgreSQL restarts"];

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task No_fault_of_a_fleet_loses_or_doubles_a_record_or_reaches_a_client()
    {
        await KafkaTools.RequireAsync();
        int seed = AuditSeed.Next();
        await using S3Server s3 = new(gateway);
        await s3.InitializeAsync();
        await using TestFleet fleet = await TestSite.Busy.StartFleetAsync(s3, StartedNodes, ownsPostgres: true);
        (await fleet.QueryAsync("SELECT count(DISTINCT xmin::text) FROM schema_version")).ShouldBe(1L, "One server migrates the database.");
        output.WriteLine(await new FleetAudit(fleet, seed).RunAsync(DisturbAsync));
    }

    [Fact]
    [Long("It takes minutes.")]
    public async Task Agents_and_API_servers_lose_each_store_in_every_way_and_no_client_notices()
    {
        await KafkaTools.RequireAsync();
        await using S3Server s3 = new(gateway);
        await s3.InitializeAsync();
        await using TestFleet fleet = await TestSite.Busy.StartFleetAsync(s3, nodes: 2, apiServers: 2);
        output.WriteLine(await new FleetAudit(fleet, AuditSeed.Next()).RunAsync(async (_, random) =>
        {
            foreach ((string name, Func<TestFleet, FleetNode, Task> run) in FleetFaults.OfOneServer)
            {
                foreach (FleetNode node in new[] { fleet.Nodes[random.Next(2)], fleet.Nodes[2 + random.Next(2)] })
                {
                    long began = Stopwatch.GetTimestamp();
                    await run(fleet, node);
                    output.WriteLine($"{node.Name}: {name}: {Stopwatch.GetElapsedTime(began).TotalSeconds:F0} s");
                }
            }
        }));
    }

    private async Task DisturbAsync(TestFleet fleet, Random random)
    {
        (string Name, Func<TestFleet, Random, Task> Run)[] faults = [.. FleetFaults.All];
        random.Shuffle(faults);
        faults = Tier.IsLong ? random.GetItems(faults, LongRounds)
            : AuditSeed.IsFixed ? [.. FixedFaults.Select(name => faults.Single(f => f.Name == name))]
            : faults[..ShortRounds];
        await fleet.UntilSettledAsync();
        await fleet.ShrinkAsync(LastingNodes);
        foreach ((string name, Func<TestFleet, Random, Task> run) in faults)
        {
            long began = Stopwatch.GetTimestamp();
            await run(fleet, random);
            output.WriteLine($"{name}: {Stopwatch.GetElapsedTime(began).TotalSeconds:F0} s");
            await RealTime.PassAsync(random.Next(1000));
        }
    }
}
