using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Tables;
using StreamHouse.Records;
using StreamHouse.ShopService;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>The tables and the position of 0.6.0 pass through the migration that EF generates.</summary>
public abstract class OutboxUpgradeContract(ITestDatabase database) : OutboxRig(database)
{
    private const int Lane = 46;

    private readonly Order[] _orders = [.. Enumerable.Range(1, 70).Select(number => new Order("ann", number, Guid.NewGuid()))];

    [Fact]
    public async Task Waiting_rows_are_published_before_the_new_ones_and_handled_records_stay_known()
    {
        await UpgradeAsync(published: _orders[1].Id);
        Order added = await PlaceAsync(100);

        await StartAsync(more: services => services.AddConsumer<Order, Billing>("orders", "billing", handler => handler.UseInbox<ShopDb>()));

        await ShouldPublishAsync([.. _orders[2..], added]);
        (await Eventually.ValueAsync(() => Client.ReadOrdersAsync("invoices"), billed => billed.Contains(added))).ShouldBe([.. _orders[3..], added]);
        (await Db.Set<OutboxRow>().CountAsync(Ct)).ShouldBe(0);
    }

    [Fact]
    public async Task Rows_that_do_not_continue_the_position_wait_for_an_operator()
    {
        await UpgradeAsync(published: Guid.NewGuid());

        string advice = await AwaitHealthAsync(await StartAsync(outbox => outbox.LeaseDuration = TimeSpan.FromSeconds(3)), HealthStatus.Unhealthy);

        await Db.Database.ExecuteSqlRawAsync(advice.Split("run: ")[1], Ct);
        await ShouldPublishAsync(_orders);
    }

    // The relay has published two rows, and died before it deleted them. The group has handled a copy of the third.
    private async Task UpgradeAsync(Guid published)
    {
        await using ReleasedDb old = new(Connect(new DbContextOptionsBuilder<ReleasedDb>()).Options);
        await MigrateAsync(Db, null);
        await MigrateAsync(null, old);
        old.AddRange(_orders.Select(order => new OutboxRow
        {
            Lane = Lane,
            Number = order.Number,
            Id = order.Id,
            Topic = "orders",
            Key = "ann"u8.ToArray(),
            Value = JsonSerializer.SerializeToUtf8Bytes(order, JsonSerializerOptions.Web),
            Headers = "SHOH\u0001"u8.ToArray(),
        }));
        string handled = InboxIdOf(_orders[2], [RecordHeader.FromText("streamhouse.outbox.id", $"{_orders[2].Id}")]);
        old.Add(new InboxRow { Group = "billing", RecordId = handled, ExpiresMs = long.MaxValue });
        await old.SaveChangesAsync(Ct);
        await Server.CreateTopicAsync($"{Name}.outbox", 1, Ct);
        await using Producer producer = Client.CreateProducer();
        byte[] mark = [2, 0, 0, 0, 0, 0, 0, 0, .. published.ToByteArray(bigEndian: true)];
        byte[] position = [.. "SHOP\u0001"u8, .. new byte[Lane * 24], .. mark, .. new byte[(63 - Lane) * 24]];
        await producer.SendAsync($"{Name}.outbox", "position", position, Ct);
        await MigrateAsync(old, Db);
    }

    private sealed class ReleasedDb(DbContextOptions options) : DbContext(options)
    {
        public DbSet<Order> Orders => Set<Order>();

        public DbSet<Invoice> Invoices => Set<Invoice>();

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.Entity<OutboxRow>().ToTable("streamhouse_outbox");
            modelBuilder.Entity<OutboxLease>().ToTable("streamhouse_outbox_lease").Ignore(lease => lease.Round).HasData(new OutboxLease { Id = 1 });
            modelBuilder.Entity<InboxRow>().ToTable("streamhouse_inbox").Property(row => row.Group).HasMaxLength(800);
            modelBuilder.Entity<InboxRow>().Property(row => row.RecordId).HasMaxLength(320);
            modelBuilder.Entity("streamhouse_outbox_lanes", lanes =>
            {
                lanes.Property<int>("lane").ValueGeneratedNever();
                lanes.Property<long>("last_number");
                lanes.Property<Guid>("last_id");
                lanes.HasKey("lane");
                lanes.HasData(Enumerable.Range(0, 64).Select(lane => new { lane, last_number = 0L, last_id = Guid.Empty }));
            });
        }
    }
}

public sealed class SqliteOutboxUpgradeTests() : OutboxUpgradeContract(new SqliteDatabase());

public sealed class PostgresOutboxUpgradeTests() : OutboxUpgradeContract(new PostgresDatabase());
