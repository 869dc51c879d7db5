using System.Text;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Pages of topics and groups, and resets, where leaders and coordinators are other servers than the one that is asked.</summary>
[Long("It starts a fleet of its own.")]
public sealed class FleetInspectionTests(S3Server s3) : IClassFixture<S3Server>
{
    private const int Partitions = 6;

    [Fact]
    public async Task Agents_and_API_servers_show_and_reset_the_whole_fleet()
    {
        await using TestFleet fleet = await TestSite.Busy.With("Metrics:LagInterval=500ms").StartFleetAsync(s3, nodes: 2, apiServers: 1);
        await using StreamHouseClient agent = new(fleet.Nodes[0].Grpc), api = new(fleet.Servers[0].Grpc);
        await agent.Admin.CreateTopicAsync(new NewTopic("orders") { Partitions = Partitions });
        await fleet.UntilSettledAsync();
        await agent.Admin.MovePartitionAsync(new("orders", 0), fleet.Nodes[0].Name);
        await agent.Admin.MovePartitionAsync(new("orders", 1), fleet.Nodes[1].Name);
        DateTimeOffset start = DateTimeOffset.UtcNow.AddMinutes(-10);
        using HttpClient http = new() { BaseAddress = fleet.Servers[0].Http };
        await using (Producer producer = agent.CreateProducer())
        {
            for (int i = 0; i < 3 * Partitions; i++)
            {
                await producer.EnqueueAsync(
                    "orders", default, Encoding.UTF8.GetBytes("x"), timestamp: start.AddMinutes(i / Partitions), partition: i % Partitions);
            }
        }
        string[] groups = [.. Enumerable.Range(0, 8).Select(i => $"team/{i}")];
        foreach (string group in groups)
        {
            await agent.Admin.CommitGroupOffsetsAsync(group, Enumerable.Range(0, Partitions).Select(p => new GroupOffset("orders", p, 2)));
        }

        foreach (StreamHouseClient client in new[] { agent, api })
        {
            PartitionPage page = await client.Topics.ListPartitionsAsync("orders", limit: 2);
            page.Partitions.Select(p => (p.Leader, p.HighWatermark)).ShouldBe([(fleet.Nodes[0].Name, 3), (fleet.Nodes[1].Name, 3)]);
            (await client.Topics.MapObjectsAsync("orders")).Partitions.Select(lane => lane.Slices[^1].EndOffset).ShouldAllBe(end => end == 3);
            (await client.Groups.SearchAsync(after: groups[0], limit: 6)).Select(g => (g.Group, g.Lag)).ShouldBe(groups[1..7].Select(g => (g, 6L)));
            foreach (string group in groups)
            {
                await Eventually.TrueAsync(async () => (await client.Groups.GetLagAsync(group)).History is [.., { Lag: Partitions }]);
                GroupReset reset = await client.Groups.PreviewResetAsync(group, ResetPosition.At(start.AddSeconds(30)));
                reset.Moves.Select(m => m.To).ShouldBe(Enumerable.Repeat(1L, Partitions));
                await client.Groups.ApplyResetAsync(reset);
                (await client.Groups.GetLagAsync(group)).Total.ShouldBe(2 * Partitions);
                await client.Groups.UndoResetAsync(reset);
                (await client.Groups.GetLagAsync(group)).Total.ShouldBe(Partitions);
            }
        }
        (await http.GetStringAsync("/v1/groups/team%2F3/lag")).ShouldContain("\"total\":6");
    }
}
