using StreamHouse.Storage.Metadata;

namespace StreamHouse.Tests.Metadata;

public sealed class TopicRowTests : MetadataStoreContract
{
    [Fact]
    public async Task Every_table_with_rows_of_topics_is_pruned()
    {
        // Pruning removes the first two by itself. Staged offsets end with their transaction, and the others with their age or their number.
        string[] others = ["partition_leases", "segments", "staged_offsets", "topic_usage", "balance_steps"];

        List<string> tables = await Sql.ReadAsync(
            s => s.Query(
                "SELECT t.name FROM sqlite_master t, pragma_table_info(t.name) c WHERE t.type = 'table' AND c.name = 'topic_id'", row => row.Text(0)),
            Ct);

        tables.ShouldBe([.. TopicRowSql.Tables, .. others], ignoreOrder: true);
    }
}
