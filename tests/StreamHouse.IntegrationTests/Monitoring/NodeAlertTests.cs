using StreamHouse.Contracts.Cluster;
using StreamHouse.Tests.Nodes;
using static StreamHouse.Tests.Nodes.ScriptedNodes;

namespace StreamHouse.IntegrationTests.Monitoring;

/// <summary>A real Prometheus scrapes a server whose cluster is scripted. Runs only with <c>STREAMHOUSE_TEST_LONG=1</c>.</summary>
public sealed class NodeAlertTests
{
    [Fact]
    [Long("The alerts take a minute.")]
    public async Task Faults_of_a_cluster_fire_and_end()
    {
        NodesReport troubled = With(Voter(2) with { IsFull = true }, Voter(3) with { IsLive = false });
        ScriptedNodes nodes = new() { Current = troubled with { MissingCopies = 5, LostObjects = 1 } };
        await using NodeServer server = await NodeServer.StartAsync(nodes);
        await using PrometheusServer prometheus = new([server.Http]);

        foreach (string alert in (string[])["ObjectsLost", "NodeFull", "VoterLost", "CopiesMissing"])
        {
            await prometheus.UntilFiresAsync(alert);
        }
        await prometheus.UntilAsync("absent_over_time(ALERTS{alertname='StreamHouseQuorumLost',alertstate='firing'}[1h])");
        nodes.Current = Leaderless;
        await prometheus.UntilFiresAsync("QuorumLost");
        nodes.Current = Healthy;
        await prometheus.UntilAsync("absent(ALERTS{instance=''}) and on () min(up) == 1");
    }
}
