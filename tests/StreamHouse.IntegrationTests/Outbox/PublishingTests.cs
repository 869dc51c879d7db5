using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Relaying;
using StreamHouse.Client.EntityFrameworkCore.Tables;
using StreamHouse.Client.Schemas;
using StreamHouse.Records;
using StreamHouse.ShopService;

namespace StreamHouse.IntegrationTests.Outbox;

[Quick]
public sealed class PublishingTests() : OutboxRig(usesPostgres: false)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_record_has_the_bytes_of_a_producer_and_the_trace_of_its_save(bool usesRegistry)
    {
        IHost host = await StartAsync(more: services =>
            services.Configure<StreamHouseClientOptions>(client => client.Serializer = usesRegistry ? new JsonSchemaRecordSerializer() : null));
        ShopDb db = Open(host);
        Invoice invoice = new() { Id = 1 };
        RecordHeader[] headers = [RecordHeader.FromText("größe", ""), RecordHeader.FromText("none", null)];
        DateTimeOffset due = DateTimeOffset.UnixEpoch.AddDays(1);
        using Activity request = new Activity("request").Start();
        db.Publish("orders", 42, invoice, headers, due);
        request.Stop();
        await host.Services.GetRequiredService<IProducer>().SendAsync("orders", 42, invoice, deliverAt: due, headers, Ct);
        invoice.Id = 2;
        db.Publish("invoices", null, (string?)null);

        await db.SaveAndPublishAsync(Ct);

        ConsumedRecord<byte[]> direct = await Server.NextAsync<byte[]>("orders", Eventually.Limit, Ct);
        ConsumedRecord<byte[]> relayed = await Server.NextAsync<byte[]>("orders", Eventually.Limit, Ct);
        relayed.Key.ShouldBe("42");
        relayed.Value.ShouldBe(direct.Value);
        relayed.Headers.Take(4).Select(header => $"{header}").ShouldBe(direct.Headers.Take(4).Select(header => $"{header}"));
        relayed.Headers.TextOf("traceparent").ShouldBe(request.Id);
        ConsumedRecord<string> tombstone = await Server.NextAsync<string>("invoices", Eventually.Limit, Ct);
        (tombstone.Key, tombstone.IsTombstone).ShouldBe((null, true));
    }

    [Fact]
    public async Task Notes_refuse_a_plain_save_and_do_not_survive_the_pool()
    {
        ShopDb pooled;
        using (IServiceScope scope = Writer.Services.CreateScope())
        {
            pooled = scope.ServiceProvider.GetRequiredService<ShopDb>();
            pooled.Place("ann", 1);
            Should.Throw<InvalidOperationException>(() => pooled.SaveChanges()).Message.ShouldContain("SaveAndPublishAsync");
        }

        Open(Writer).ShouldBeSameAs(pooled);
        pooled.Place("ann", 2);
        await Should.ThrowAsync<InvalidOperationException>(pooled.SaveChangesAsync(Ct));
        (await pooled.SaveAndPublishAsync(Ct)).ShouldBe(1);
        (await pooled.SaveChangesAsync(Ct)).ShouldBe(0);
        (await Db.Orders.CountAsync(Ct), await Db.Set<OutboxRow>().CountAsync(Ct)).ShouldBe((1, 1));
    }

    [Fact]
    public async Task Mistakes_are_refused_with_their_cause()
    {
        Should.Throw<ArgumentException>(() => Db.Publish("my orders", "k", "v")).Message.ShouldContain("letters, digits");
        Should.Throw<ArgumentException>(() => Db.Publish("orders", "k", new byte[16 << 20])).Message.ShouldContain("16 MiB");
        Should.Throw<InvalidOperationException>(() => new ServiceCollection().AddOutbox<ShopDb>("a").AddOutbox<ShopDb>("b"));
        await using ShopDb unknown = new(new DbContextOptionsBuilder<ShopDb>().UseSqlite(Database).Options);
        Should.Throw<InvalidOperationException>(() => unknown.Place("ann", 1)).Message.ShouldContain("AddOutbox<ShopDb>");
        Task start = StartAsync(more: services => services.AddPooledDbContextFactory<BareDb>(db => db.UseSqlite(Database)).AddOutbox<BareDb>("bare"));
        (await Should.ThrowAsync<InvalidOperationException>(start)).Message.ShouldContain("AddStreamHouseTables");

        await Db.Set<OutboxLane>().ExecuteDeleteAsync(Ct);
        (await Should.ThrowAsync<InvalidOperationException>(PlaceAsync(1))).Message.ShouldContain("streamhouse_outbox_lanes");
        (await Db.Orders.CountAsync(Ct)).ShouldBe(0);
    }

    [Fact]
    public async Task A_tombstone_reaches_each_handler_and_an_outage_of_the_inbox_uses_up_no_attempt()
    {
        await using Producer producer = Client.CreateProducer();
        await producer.SendTombstoneAsync("orders", "ann", Ct);
        DatabaseHooks hooks = new();
        hooks.After("streamhouse_inbox", () => throw new TimeoutException());

        await StartAsync(
            more: services => services
                .AddConsumer<Order, Counting<Order>>("orders", "billing", Configure)
                .AddConsumer<Invoice, Counting<Invoice>>("orders", "billing", Configure),
            hooks: hooks);

        await Eventually.TrueAsync(async () => await Db.Invoices.CountAsync(Ct) == 2, explain: Explain);

        static void Configure(HandlerOptions handler)
        {
            handler.UseInbox<ShopDb>();
            handler.AttemptsMax = 1;
        }
    }

    [Fact]
    public void Stored_formats_and_lanes_stay_the_same()
    {
        byte[] headers = StoredHeaders.Write([RecordHeader.FromText("a", "b"), RecordHeader.FromText("c", null)]);
        Convert.ToHexString(headers).ShouldBe("53484F4801" + "01610100000062" + "0163FFFFFFFF");
        Should.Throw<InvalidDataException>(() => StoredHeaders.Read(headers[..11]));
        byte[] position = Position.Start.After([new OutboxRow { Number = 2, Id = new("00112233-4455-6677-8899-aabbccddeeff") }]).Write();
        Convert.ToHexString(position).ShouldBe("53484F5001" + "0200000000000000" + "00112233445566778899AABBCCDDEEFF" + new string('0', 63 * 48));
        Should.Throw<InvalidDataException>(() => Position.Read(headers));
        (OutboxLane.Of("orders", "ann"u8), OutboxLane.Of("orders", "bob"u8), OutboxLane.Of("invoices", [])).ShouldBe((46, 18, 16));
    }

    private sealed class BareDb(DbContextOptions<BareDb> options) : DbContext(options);

    private sealed class Counting<T>(ShopDb db) : IRecordHandler<T>
    {
        public Task HandleAsync(ConsumedRecord<T> record, CancellationToken ct) => db.AddAsync(new Invoice(), ct).AsTask();
    }
}
