using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Receiving;
using StreamHouse.Client.EntityFrameworkCore.Tables;
using StreamHouse.Records;
using StreamHouse.ShopService;
using StreamHouse.Tests.Client;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>The inbox must not take a new record for one that it has handled.</summary>
[Quick]
public sealed class InboxIdTests() : OutboxRig(new SqliteDatabase())
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_record_at_the_offset_of_a_lost_one_is_handled(bool isQueue)
    {
        using TempFolder data = new(), backup = new();
        await using (EmbeddedServer server = await TestSite.Quiet.In(data.Path).StartEmbeddedAsync())
        {
            await using StreamHouseClient client = new(PatientClient.Options($"{server.Grpc}"));
            await client.Admin.CreateTopicAsync(new("orders") { Partitions = 1 }, Ct);
        }
        foreach (string file in Directory.GetFiles(data.Path, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(backup.Path, Path.GetRelativePath(data.Path, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
        (Order lost, Order added) = (new("ann", 1, Guid.NewGuid()), new("ann", 2, Guid.NewGuid()));
        await BillAsync(data.Path, isQueue, lost);

        await BillAsync(backup.Path, isQueue, added, new("ann", 3, Guid.NewGuid()));

        (await ReadBilledAsync()).ShouldContain(added.Id);
    }

    [Fact]
    public async Task Records_that_inherit_the_headers_of_one_event_are_all_handled()
    {
        RecordHeader[] inherited = [RecordHeader.FromText("streamhouse.outbox.id", $"{Guid.NewGuid()}")];
        (Order one, Order other, Order last) = (new("ann", 1, Guid.NewGuid()), new("ann", 2, Guid.NewGuid()), new("ann", 3, Guid.NewGuid()));
        await using Producer producer = Client.CreateProducer();
        foreach ((string key, Order order) in new[] { ("ann", one), ("ann", other), ("bob", one), ("ann", one) })
        {
            await producer.SendAsync("orders", key, order, inherited, ct: Ct);
        }
        await producer.SendAsync("orders", "ann", last, Ct);

        await StartBillingAsync(Server.GrpcAddress, isQueue: false);

        (await Eventually.ValueAsync(ReadBilledAsync, billed => billed.Contains(last.Id), explain: _ => Explain()))
            .ShouldBe([one.Id, other.Id, one.Id, last.Id]);
    }

    [Fact]
    public async Task Commands_with_the_same_json_that_follow_from_one_event_get_their_own_ids()
    {
        const string IdHeader = "streamhouse.outbox.id";
        RecordHeader[] inherited = [RecordHeader.FromText(IdHeader, $"{Guid.NewGuid()}"), RecordHeader.FromText(RecordTypeAttribute.Header, "Order")];
        await using Producer producer = Client.CreateProducer();
        List<Guid> ids = [];

        foreach (object command in (object[])[new Reserve(1), new Charge(1), new Reserve(1)])
        {
            await producer.SendAsync("orders", "ann", command, inherited, ct: Ct);
            ids.Add(Guid.Parse((await Server.NextAsync<byte[]>("orders", Eventually.Limit, Ct)).Headers.TextOf(IdHeader)!));
        }

        (ids[0] == ids[1], ids[0] == ids[2]).ShouldBe((false, true));
    }

    [Fact]
    public async Task One_record_sweeps_all_expired_ids_of_its_database()
    {
        Db.AddRange(Enumerable.Range(0, 1001).Select(number => new InboxRow { Group = "billing", RecordId = $"{number}", ExpiresMs = number }));
        await Db.SaveChangesAsync(Ct);
        await using Producer producer = Client.CreateProducer();
        await producer.SendAsync("orders", "ann", new Order("ann", 1, Guid.NewGuid()), Ct);

        await StartBillingAsync(Server.GrpcAddress, isQueue: false);

        await Eventually.ValueAsync(ReadBilledAsync, billed => billed.Count == 1, explain: _ => Explain());
        (await Db.Set<InboxRow>().CountAsync(Ct)).ShouldBe(1);
    }

    [Fact]
    public void Ids_stay_the_same_and_fit_their_column()
    {
        const string Id = "00112233-4455-6677-8899-aabbccddeeff";
        InboxDelivery plain = new("billing", new(Id), new("orders", 1), 2, -1, [], null) { Client = Client, Key = "k"u8.ToArray(), Value = "v"u8.ToArray() };
        InboxDelivery relayed = plain with { Headers = [RecordHeader.FromText("streamhouse.outbox.id", Id)] };
        InboxDelivery tombstone = relayed with { Value = default, TombstoneOf = "Order" };

        RecordIds.Of(plain).ShouldBe($"{Id}/1/2/-1");
        RecordIds.Of(relayed).ShouldBe($"orders/{Id}/1B6B6C6548A686E1");
        RecordIds.Of(tombstone).ShouldBe($"orders/{Id}/FDBC1139B6F30D39/6BE090825C997103");
        RecordIds.Of(tombstone with { Partition = new(new string('t', 249), 0) }).Length
            .ShouldBe(Db.Model.FindEntityType(typeof(InboxRow))!.GetProperty(nameof(InboxRow.RecordId)).GetMaxLength()!.Value);
    }

    private Task<List<Guid>> ReadBilledAsync() => Db.Invoices.OrderBy(invoice => invoice.Id).Select(invoice => invoice.Order).ToListAsync(Ct);

    // Sends orders to the empty topic of a data folder, and waits for the invoice of the last one.
    private async Task BillAsync(string folder, bool isQueue, params Order[] orders)
    {
        await using EmbeddedServer server = await TestSite.Quiet.In(folder).StartEmbeddedAsync();
        await using StreamHouseClient client = new(PatientClient.Options($"{server.Grpc}"));
        await using Producer producer = client.CreateProducer();
        foreach ((int offset, Order order) in orders.Index())
        {
            (await producer.SendAsync("orders", "ann", order, Ct)).Offset.ShouldBe(offset);
        }
        IHost billing = await StartBillingAsync($"{server.Grpc}", isQueue);
        await Eventually.ValueAsync(ReadBilledAsync, billed => billed.Contains(orders[^1].Id), explain: _ => Explain());
        await billing.StopAsync(Ct);
    }

    private Task<IHost> StartBillingAsync(string address, bool isQueue)
    {
        return StartAsync(outbox => outbox.Relays = false, services =>
        {
            services.Configure<StreamHouseClientOptions>(client => client.Addresses = [address]);
            _ = isQueue
                ? services.AddQueue<Order, Billing>("orders", "billing", ConfigureQueue)
                : services.AddConsumer<Order, Billing>("orders", "billing", ConfigureConsumer);
        });

        static void ConfigureQueue(QueueHandlerOptions queue)
        {
            queue.UseInbox<ShopDb>();
            queue.OrderByKey = true;
        }

        static void ConfigureConsumer(HandlerOptions handler)
        {
            handler.UseInbox<ShopDb>();
            handler.Parallelism = 1;
        }
    }

    private sealed record Reserve(int Order);

    private sealed record Charge(int Order);
}
