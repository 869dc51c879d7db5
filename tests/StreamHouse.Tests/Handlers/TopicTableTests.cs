using StreamHouse.Client;

namespace StreamHouse.Tests.Handlers;

public sealed class TopicTableTests : HandlerRig
{
    [Fact]
    public async Task Table_loads_past_markers_and_aborted_records_up_to_an_open_transaction_and_then_follows()
    {
        await Producer.SendAsync("orders", "gone", new Order(0), partition: 0);
        await Producer.SendAsync<string, Order?>("orders", "gone", null, partition: 0);
        await using Producer writer = Client.CreateProducer(new() { TransactionalId = "w" });
        await (await WriteAsync("a", 1)).CommitAsync(Ct);
        await (await WriteAsync("a", 2)).AbortAsync(Ct);
        await using ProducerTransaction open = await WriteAsync("b", 3);
        await Eventually.TrueAsync(async () => (await Client.Admin.ListOffsetsAsync("orders", OffsetSpec.LatestStable, [0], Ct))[0].Offset == 6);

        await using TopicTable<Order> table = Client.OpenTable<Order>("orders");
        await table.Loaded.WaitAsync(Ct);

        table.Rows.Select(row => (row.Key, row.Value.Id)).ShouldBe([("a", 1)]);
        await open.CommitAsync(Ct);
        await Producer.SendAsync("orders", (byte[])[0xFF], new Order(4), partition: 1);
        await Eventually.TrueAsync(() => table.Rows.ContainsKey("b") && table.Rows.ContainsKey("0xFF"));

        async Task<ProducerTransaction> WriteAsync(string key, int id)
        {
            ProducerTransaction transaction = await writer.BeginTransactionAsync(Ct);
            await writer.SendAsync("orders", key, new Order(id), partition: 0);
            return transaction;
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Key_that_has_moved_to_another_partition_has_its_newer_value(int newer)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        await Producer.SendAsync("orders", "a", new Order(1), headers: [], partition: 1 - newer, timestamp: now.AddSeconds(-1));
        await Producer.SendAsync("orders", "a", new Order(2), headers: [], partition: newer, timestamp: now);

        await using TopicTable<Order> table = Client.OpenTable<Order>("orders");
        await table.Loaded.WaitAsync(Ct);

        table.Rows["a"].Id.ShouldBe(2);
    }

    [Fact]
    public async Task Unreadable_record_does_no_harm_once_its_key_has_another_value()
    {
        await Producer.SendAsync("orders", "k", "no json");
        await Producer.SendAsync("orders", "k", new Order(2));

        await using TopicTable<Order> table = Client.OpenTable<Order>("orders");
        await table.Loaded.WaitAsync(Ct);

        table.Rows["k"].Id.ShouldBe(2);
    }

    [Fact]
    public async Task Empty_table_is_loaded_and_one_that_cannot_read_says_so()
    {
        await using TopicTable<Order> early = Client.OpenTable<Order>("orders");
        await early.Loaded.WaitAsync(Ct);

        await Producer.SendAsync("orders", "k", "no json");

        await using TopicTable<Order> late = Client.OpenTable<Order>("orders"), missing = Client.OpenTable<Order>("missing");
        await Should.ThrowAsync<UnreadableRecordException>(late.Loaded.WaitAsync(Ct));
        await Should.ThrowAsync<StreamHouseException>(missing.Loaded.WaitAsync(Ct));
        await Eventually.TrueAsync(() => Xunit.Record.Exception(() => early.Rows) is InvalidOperationException);
    }
}
