using StreamHouse.IntegrationTests.Audits;
using StreamHouse.IntegrationTests.Kafka;
using StreamHouse.IntegrationTests.Support;

namespace StreamHouse.IntegrationTests.Clusters;

/// <summary>Real nodes in network namespaces, under faults. <c>STREAMHOUSE_AUDIT_SEED</c> repeats the order of the faults.</summary>
[Collection(AuditSuite.Name)]
public sealed class ClusterFaultTests(ITestOutputHelper output)
{
    [Fact]
    [Long("It kills processes under load. CI has the simulation and a shorter crash audit.")]
    public async Task Idempotent_and_transactional_producers_lose_nothing()
    {
        await KafkaTools.RequireAsync();
        const int rounds = 100;
        string seed = $"{AuditSeed.Next()}";
        string driver = AppContext.BaseDirectory.Replace("tests/StreamHouse.IntegrationTests", "eng/fault-client", StringComparison.Ordinal);
        output.WriteLine($"Seed {seed}.");

        string printed = await ClusterScript.RunAsync(
            "rounds.py", 10 + rounds, $"{rounds}", seed, ClientProcess.Folder, Path.Combine(driver, "fault-client"));

        printed.ShouldContain($"{rounds} rounds: ");
        printed.ShouldContain("availability: ");
    }
}
