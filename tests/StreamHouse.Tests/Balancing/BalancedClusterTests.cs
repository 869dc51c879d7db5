using StreamHouse.Client;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Balancing;

/// <summary>Whole servers of a Raft cluster. The busy partitions get the same records, however fast the machine is.</summary>
[Full]
public sealed class BalancedClusterTests
{
    [Theory]
    [InlineData(RecordDurability.Object, BalanceStepKind.MovePartition)]
    [InlineData(RecordDurability.Quorum, BalanceStepKind.MoveLeader)]
    [Long("The simulation has the same incident.")]
    public async Task Each_node_ends_with_one_of_three_busy_partitions_and_no_record_is_lost(RecordDurability durability, BalanceStepKind kind)
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        cluster.Site.Shared.AddRange(
        [
            "Balance:ReportInterval=500ms", "Balance:HotBytesPerSecond=1", "Balance:HotAfter=0s", "Balance:IdleBytesPerSecond=1",
            "Balance:RelieveAfter=0s", "Balance:StayFor=2s",
        ]);
        await cluster.StartAllAsync("a", "b", "c");
        await using StreamHouseClient client = cluster.Connect("b");
        await using Producer producer = client.CreateProducer(new() { Linger = TimeSpan.Zero, DeliveryTimeout = Eventually.Limit });
        await client.Admin.CreateTopicAsync(new("busy") { Partitions = 9, Durability = durability });
        await Eventually.TrueAsync(async () => (await ListAsync()).CountBy(p => p.Leader ?? "").Count(agent => agent.Value == 3) == 3);
        int[] busy = [.. (await ListAsync()).Where(p => p.Leader == "a").Select(p => p.Partition.Partition)];
        int rounds = 0;

        await UntilAsync(async () => await client.Loads.PlanAsync() is { IsOn: false, Planned.Count: 2, Made: [] });
        await UntilAsync(async () => await client.Loads.DescribeAsync() is { Partitions: [{ IsHot: true, LargestKeyShare: 1 }, ..] } loads
            && loads.Agents.Count(agent => agent.FollowedBytesPerSecond > 0) == (durability == RecordDurability.Quorum ? 2 : 0));
        await client.Admin.ChangeClusterSettingsAsync(new Dictionary<string, string?> { ["balance"] = "load" });
        await UntilAsync(async () => (await LeadersAsync()).Order().SequenceEqual(["a", "b", "c"]));

        (await client.Loads.PlanAsync()).Made.Select(step => step.Kind).Distinct().ShouldBe([kind]);
        await client.Admin.ChangeClusterSettingsAsync(new Dictionary<string, string?> { ["balance"] = "off" });
        await UntilAsync(async () => (await LeadersAsync()).All(leader => leader == "a"));

        async Task<List<PartitionAssignment>> ListAsync() => await client.Admin.ListAssignmentsAsync("busy").ToListAsync();

        async Task<IEnumerable<string?>> LeadersAsync() => (await ListAsync()).Where(p => busy.Contains(p.Partition.Partition)).Select(p => p.Leader);

        Task UntilAsync(Func<Task<bool>> condition) => Eventually.TrueAsync(async () =>
        {
            RecordMetadata[] sent = await Task.WhenAll(
                busy.Select(p => producer.SendAsync("busy", "key"u8.ToArray(), new byte[2000], partition: p).AsTask()));
            sent.ShouldAllBe(record => record.Offset == rounds);
            rounds++;
            return await condition();
        });
    }
}
