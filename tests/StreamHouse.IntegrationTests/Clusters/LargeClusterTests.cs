using StreamHouse.IntegrationTests.Audits;

namespace StreamHouse.IntegrationTests.Clusters;

[Collection(AuditSuite.Name)]
public sealed class LargeClusterTests
{
    [Fact]
    public async Task Large_cluster_loses_a_zone_and_recovers()
    {
        Assert.SkipUnless(ClusterScript.IsLong, "It starts 21 servers: ./test.sh --long runs it.");

        (await ClusterScript.RunAsync("zones.py", 45)).ShouldContain("21 nodes with 10000 partitions have lost a zone and recovered.");
    }
}
