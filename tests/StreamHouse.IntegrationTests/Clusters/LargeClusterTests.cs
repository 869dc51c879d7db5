using StreamHouse.IntegrationTests.Audits;

namespace StreamHouse.IntegrationTests.Clusters;

[Collection(AuditSuite.Name)]
public sealed class LargeClusterTests
{
    [Fact]
    [Long("It starts 21 servers.")]
    public async Task Large_cluster_loses_a_zone_and_recovers()
    {
        (await ClusterScript.RunAsync("zones.py", 45)).ShouldContain("21 nodes with 10000 partitions have lost a zone and recovered.");
    }
}
