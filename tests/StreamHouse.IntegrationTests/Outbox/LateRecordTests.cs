using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Tables;
using StreamHouse.ShopService;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>Overrides and events that publish after a plain save has committed.</summary>
[Quick]
public sealed class LateRecordTests() : OutboxRig(new SqliteDatabase())
{
    [Theory]
    [InlineData("override")]
    [InlineData("blocking override")]
    [InlineData("override with a transaction")]
    [InlineData("mediator")]
    [InlineData("event")]
    public async Task The_record_is_stored_when_the_save_returns(string publisher)
    {
        LateDb db = await PrepareAsync();
        db.BeginsTransaction = publisher == "override with a transaction";
        if (publisher == "event")
        {
            db.SavedChanges += (_, _) => Announce(db);
        }
        else
        {
            db.After = publisher == "mediator" ? async () => await Announce(db) : () => Announce(db);
        }

        for (int saves = 1; saves <= 2; saves++)
        {
            db.Add(new Invoice());
            (publisher == "blocking override" ? db.SaveChanges() : await db.SaveChangesAsync(Ct)).ShouldBe(1);
            await ShouldHaveAsync(invoices: saves, records: saves);
        }

        await db.DisposeAsync();
        Log.All.ShouldHaveSingleItem().ShouldContain("SaveAndPublishAsync");
    }

    [Fact]
    public async Task A_failure_to_store_it_reaches_the_caller_and_the_next_save_repeats_it()
    {
        LateDb db = await PrepareAsync();
        db.After = () => Announce(db);
        db.Add(new Invoice());
        await Db.Database.ExecuteSqlRawAsync("ALTER TABLE streamhouse_outbox_records RENAME TO away", Ct);

        await Should.ThrowAsync<DbUpdateException>(db.SaveChangesAsync(Ct));

        await Db.Database.ExecuteSqlRawAsync("ALTER TABLE away RENAME TO streamhouse_outbox_records", Ct);
        db.After = () => Task.CompletedTask;
        await db.SaveChangesAsync(Ct);
        await ShouldHaveAsync(invoices: 1, records: 1);
    }

    [Fact]
    public async Task It_waits_for_a_change_that_the_override_has_made()
    {
        LateDb db = await PrepareAsync();
        Invoice invoice = db.Add(new Invoice()).Entity;
        db.After = () =>
        {
            invoice.Order = Guid.NewGuid();
            return Announce(db);
        };

        await db.SaveChangesAsync(Ct);

        await ShouldHaveAsync(invoices: 1, records: 0);
    }

    [Fact]
    public async Task A_record_of_the_caller_waits_for_its_save_although_the_caller_resumes_inside_the_override()
    {
        LateDb db = await PrepareAsync();
        TaskCompletionSource ending = new();
        db.After = () => ending.Task;

        await Task.Run(
            async () =>
            {
                Task caller = SaveAndGiveUpAsync();
                await Eventually.TrueAsync(() => db.IsAfterSave);
                ending.SetResult();
                await caller;
            },
            Ct);

        await ShouldHaveAsync(invoices: 1, records: 0);

        async Task SaveAndGiveUpAsync()
        {
            db.Add(new Invoice());
            await db.SaveChangesAsync(Ct);
            await Announce(db);
            db.ChangeTracker.Clear();
        }
    }

    private static Task Announce(DbContext db)
    {
        db.Publish("orders", "ann", "billed");
        return Task.CompletedTask;
    }

    private async Task ShouldHaveAsync(int invoices, int records) =>
        (await Db.Invoices.CountAsync(Ct), await Db.Set<OutboxRecord>().CountAsync(Ct)).ShouldBe((invoices, records));

    private async Task<LateDb> PrepareAsync()
    {
        IHost host = await StartAsync(
            outbox => outbox.Relays = false,
            services => services.AddOutbox<LateDb>("late", outbox => outbox.Relays = false).AddDbContext<LateDb>(options => Connect(options)));
        return host.Services.GetRequiredService<LateDb>();
    }

    private sealed class LateDb(DbContextOptions<LateDb> options) : DbContext(options)
    {
        public DbSet<Invoice> Invoices => Set<Invoice>();

        public Func<Task> After { get; set; } = () => Task.CompletedTask;

        public bool BeginsTransaction { get; set; }

        public bool IsAfterSave { get; private set; }

        public override int SaveChanges()
        {
            int saved = base.SaveChanges();
            After().IsCompletedSuccessfully.ShouldBeTrue();
            return saved;
        }

        public override async Task<int> SaveChangesAsync(CancellationToken cancellationToken = default)
        {
            int saved;
            await using (IDbContextTransaction? own = BeginsTransaction ? await Database.BeginTransactionAsync(cancellationToken) : null)
            {
                saved = await base.SaveChangesAsync(cancellationToken);
                await (own?.CommitAsync(cancellationToken) ?? Task.CompletedTask);
            }

            // A database server also resumes the override on another stack.
            await Task.Yield();
            IsAfterSave = true;
            await After();
            return saved;
        }

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddStreamHouseTables();
    }
}
