using StreamHouse.IntegrationTests.Replicas;

namespace StreamHouse.IntegrationTests.Monitoring;

/// <summary>A real Prometheus scrapes the leader of quorum partitions. Runs only with <c>STREAMHOUSE_TEST_LONG=1</c>.</summary>
public sealed class ReplicaAlertTests
{
    [Fact]
    [Long("The alerts take a minute.")]
    public async Task Stopped_replica_fires_the_alerts_and_its_return_ends_them()
    {
        await using ReplicaCluster cluster = new();
        await cluster.InitializeAsync();
        await cluster.CreateAsync("strict", "a", "b", "d");
        await cluster.CreateAsync("moved", "a", "b", "c");
        await cluster.RunAsync("topic alter strict --config min.insync.replicas=3");
        await using PrometheusServer prometheus = new([cluster["a"].Http]);

        await cluster.StopAsync("d");
        await cluster.RunAsync("partition reassign moved/0 --to a,b,d --no-wait");
        foreach (string alert in (string[])["UnderMinInSync", "UnderReplicated", "MoveStuck"])
        {
            await prometheus.UntilFiresAsync(alert);
        }
        await prometheus.UntilAsync("ALERTS{replica='d',zone='zone-d',role='offline'}");

        await cluster.StartAsync("d");
        await prometheus.UntilAsync("absent(ALERTS{alertname=~'StreamHouse(Under.*|MoveStuck)'}) and on () min(up) == 1");
    }
}
