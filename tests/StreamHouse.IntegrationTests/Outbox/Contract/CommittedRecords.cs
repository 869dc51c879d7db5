using System.Text.Json;
using StreamHouse.Client;
using StreamHouse.ShopService;

namespace StreamHouse.IntegrationTests.Outbox;

internal static class CommittedRecords
{
    /// <summary>Returns the orders in a topic, by partition and offset. It waits for the transactions that have begun.</summary>
    public static async Task<List<Order>> ReadOrdersAsync(this StreamHouseClient client, string topic = "orders")
    {
        List<Order> orders = [];
        foreach (OffsetInfo end in await client.Admin.ListOffsetsAsync(topic, OffsetSpec.Latest, ct: Ct))
        {
            long offset = 0;
            await Eventually.TrueAsync(async () =>
            {
                ConsumedBatch batch = (await client.Partitions.ReadAsync(new(topic, end.Partition), offset, ct: Ct)).Records;
                foreach (ref readonly Records.Record record in batch)
                {
                    orders.Add(JsonSerializer.Deserialize<Order>(record.Value.Span, JsonSerializerOptions.Web)!);
                }
                offset = batch.NextOffset;
                return offset >= end.Offset;
            });
        }
        return orders;
    }
}
