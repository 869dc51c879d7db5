using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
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
public sealed class PublishingTests() : OutboxRig(new SqliteDatabase())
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
        using Activity request = new Activity("request").AddBaggage("tenant", "north").Start();
        db.Publish("orders", 42, invoice, headers, due);
        request.Stop();
        await host.Services.GetRequiredService<IProducer>().SendAsync("orders", 42, invoice, deliverAt: due, headers, Ct);
        invoice.Id = 2;
        db.Publish("invoices", null, (string?)null);

        await db.SaveChangesAsync(Ct);

        ConsumedRecord<byte[]> direct = await Server.NextAsync<byte[]>("orders", Eventually.Limit, Ct);
        ConsumedRecord<byte[]> relayed = await Server.NextAsync<byte[]>("orders", Eventually.Limit, Ct);
        relayed.Key.ShouldBe("42");
        relayed.Value.ShouldBe(direct.Value);
        relayed.Headers.Take(4).Select(header => $"{header}").ShouldBe(direct.Headers.Take(4).Select(header => $"{header}"));
        relayed.Headers.TextOf("traceparent").ShouldBe(request.Id);
        relayed.Headers.TextOf("baggage").ShouldBe("tenant=north");
        ConsumedRecord<string> tombstone = await Server.NextAsync<string>("invoices", Eventually.Limit, Ct);
        (tombstone.Key, tombstone.IsTombstone).ShouldBe((null, true));
    }

    [Fact]
    public async Task Notes_do_not_survive_the_pool()
    {
        ShopDb pooled;
        using (IServiceScope scope = Writer.Services.CreateScope())
        {
            pooled = scope.ServiceProvider.GetRequiredService<ShopDb>();
            pooled.Place("ann", 1);
        }

        Explain().ShouldContain("without a save after Publish");
        new[] { Open(Writer), Open(Writer) }.ShouldContain(pooled);
        pooled.Place("ann", 2);
        (await pooled.SaveChangesAsync(Ct)).ShouldBe(1);
        (await pooled.SaveChangesAsync(Ct)).ShouldBe(0);
        (await Db.Orders.CountAsync(Ct), await Db.Set<OutboxRecord>().CountAsync(Ct)).ShouldBe((1, 1));
    }

    [Fact]
    public async Task The_database_of_a_tenant_is_relayed_or_its_record_is_refused()
    {
        using TempFolder folder = new();
        IHost host = await StartAsync(outbox => outbox.Relays = false, services =>
        {
            services.AddScoped<Tenant>().AddDbContext<TenantDb>(
                (provider, db) => db.UseSqlite($"Data Source={folder.Path}/{provider.GetRequiredService<Tenant>().Name}.db;Pooling=false"));
            foreach (string name in (string[])["a", "b"])
            {
                services.AddOutbox<TenantDb>(name, outbox => outbox.PrepareScope = scope => Choose(scope, name).Database.EnsureCreated());
            }
        });

        foreach (string name in (string[])["a", "b"])
        {
            using IServiceScope scope = host.Services.CreateScope();
            TenantDb db = Choose(scope.ServiceProvider, name);
            db.Publish("orders", "ann", name);
            await db.SaveChangesAsync(Ct);
            (await Server.NextAsync<string>("orders", Eventually.Limit, Ct)).Value.ShouldBe(name);
        }
        using IServiceScope unknown = host.Services.CreateScope();
        TenantDb other = Choose(unknown.ServiceProvider, "c");
        Should.Throw<InvalidOperationException>(() => other.Publish("orders", "ann", "c")).Message.ShouldContain("PrepareScope");
        await host.StopAsync(Ct);

        static TenantDb Choose(IServiceProvider scope, string name)
        {
            scope.GetRequiredService<Tenant>().Name = name;
            return scope.GetRequiredService<TenantDb>();
        }
    }

    [Fact]
    public async Task A_derived_context_publishes_although_a_test_has_replaced_its_options()
    {
        IHost host = await StartAsync(outbox => outbox.Relays = false, services => services
            .AddOutbox<TenantDb>("derived", outbox => outbox.Relays = false)
            .RemoveAll<IDbContextOptionsConfiguration<DerivedDb>>()
            .AddDbContext<TenantDb, DerivedDb>(db => Connect(db)));
        TenantDb db = host.Services.GetRequiredService<TenantDb>();

        db.Publish("orders", "ann", "derived");
        await db.SaveChangesAsync(Ct);

        (await Db.Set<OutboxRecord>().CountAsync(Ct)).ShouldBe(1);
    }

    [Fact]
    public async Task A_context_with_an_outbox_saves_in_the_memory_of_a_users_test()
    {
        IHost host = await StartAsync(outbox => outbox.Relays = false, services => services
            .AddOutbox<MemoryDb>("memory", outbox => outbox.Relays = false)
            .AddDbContext<MemoryDb>(db => db.UseInMemoryDatabase(Name).AddInterceptors(new AfterSave())
                .ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning))));
        MemoryDb db = host.Services.GetRequiredService<MemoryDb>();

        db.Invoices.Add(new Invoice());
        await db.SaveChangesAsync(Ct);

        (await db.Invoices.CountAsync(Ct)).ShouldBe(1);
    }

    [Fact]
    public async Task A_handler_with_the_inbox_cannot_take_a_factory_of_its_context()
    {
        Task start = StartAsync(more: services => services.AddScoped<Repository>().AddQueue<Order, Using<Repository>>(
            "orders", "billing", queue => queue.UseInbox<ShopDb>()));

        (await Should.ThrowAsync<InvalidOperationException>(start)).Message.ShouldContain("Repository takes a factory of ShopDb");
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

        await Db.Database.ExecuteSqlRawAsync("DROP TABLE streamhouse_outbox_records", Ct);
        (await Should.ThrowAsync<DbUpdateException>(PlaceAsync(1))).InnerException!.Message.ShouldContain("streamhouse_outbox_records");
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
    public void Stored_formats_stay_the_same()
    {
        byte[] headers = StoredHeaders.Write([RecordHeader.FromText("a", "b"), RecordHeader.FromText("c", null)]);
        Convert.ToHexString(headers).ShouldBe("53484F4801" + "01610100000062" + "0163FFFFFFFF");
        Should.Throw<InvalidDataException>(() => StoredHeaders.Read(headers[..11]));
        Guid id = new("00112233-4455-6677-8899-aabbccddeeff");
        byte[] position = (Position.Start.After([new OutboxRecord { Number = 130, Id = id }, new OutboxRecord { Number = 2 }]) with { Round = id }).Write();
        Convert.ToHexString(position).ShouldBe($"53484F5002{id:N}{Guid.Empty:N}{id:N}028001".ToUpperInvariant());
        Position.Read(position).Numbers.ShouldBe([2, 130]);
        Should.Throw<InvalidDataException>(() => Position.Read(headers));
        Should.Throw<InvalidDataException>(() => Position.Read(position[..20]));
    }

    private sealed class Tenant
    {
        public string Name { get; set; } = "";
    }

    private sealed class DerivedDb(DbContextOptions<DerivedDb> options) : TenantDb(options);

    private class TenantDb(DbContextOptions options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddStreamHouseTables();
    }

    private sealed class MemoryDb(DbContextOptions<MemoryDb> options) : TenantDb(options)
    {
        public DbSet<Invoice> Invoices => Set<Invoice>();
    }

    private sealed class AfterSave : SaveChangesInterceptor
    {
        public override ValueTask<int> SavedChangesAsync(SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken = default) =>
            new(result);
    }

    private sealed record Repository(IDbContextFactory<ShopDb> Contexts);

    private sealed record Using<T>(T Service) : IRecordHandler<Order>
    {
        public Task HandleAsync(ConsumedRecord<Order> record, CancellationToken ct) => Task.CompletedTask;
    }

    private sealed class BareDb(DbContextOptions<BareDb> options) : DbContext(options);

    private sealed class Counting<T>(ShopDb db) : IRecordHandler<T>
    {
        public Task HandleAsync(ConsumedRecord<T> record, CancellationToken ct) => db.AddAsync(new Invoice(), ct).AsTask();
    }
}
