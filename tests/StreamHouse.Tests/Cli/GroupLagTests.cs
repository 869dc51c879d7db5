using StreamHouse.Cli.Groups;
using StreamHouse.Client;
using StreamHouse.Tests.Cli.Schemas;

namespace StreamHouse.Tests.Cli;

public sealed class GroupLagTests : SchemaCommandRig
{
    [Fact]
    public async Task Lag_counts_partitions_without_a_commit_and_no_deleted_records()
    {
        await Client.Admin.CreateTopicAsync(new NewTopic("bills") { Partitions = 2 }, Ct);
        await RunAsync("produce orders", "a\nb\nc\nd\n");
        await RunAsync("produce bills --partition 0", "a\nb\nc\n");
        await Client.Admin.CommitGroupOffsetsAsync("g", [new("orders", 0, 1), new("bills", 1, 0)], Ct);
        await Client.Admin.DeleteRecordsAsync("orders", new Dictionary<int, long> { [0] = 2 }, Ct);

        List<PartitionLag> rows = await PartitionLag.FindAsync(Client.Groups, "g", null, Ct);

        rows.ShouldBe([new(new("bills", 0), null, 0, 3, 3, null), new(new("bills", 1), 0, 0, 0, 0, null), new(new("orders", 0), 1, 2, 4, 2, null)]);
    }
}
