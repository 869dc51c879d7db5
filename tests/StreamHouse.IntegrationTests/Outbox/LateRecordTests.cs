using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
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
    [InlineData("mediator that awaits")]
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
            db.After = publisher.StartsWith("mediator", StringComparison.Ordinal) ? DispatchAsync : () => Announce(db);
        }

        for (int saves = 1; saves <= 2; saves++)
        {
            db.Add(new Invoice());
            (publisher == "blocking override" ? db.SaveChanges() : await db.SaveChangesAsync(Ct)).ShouldBe(1);
            await ShouldHaveAsync(invoices: saves, records: saves);
        }

        await db.DisposeAsync();
        Log.All.ShouldHaveSingleItem().ShouldContain("SaveAndPublishAsync");

        async Task DispatchAsync()
        {
            await Task.CompletedTask.ConfigureAwait(publisher == "mediator" ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding);
            await Announce(db);
        }
    }

    [Fact]
    public async Task An_async_override_may_call_the_blocking_save()
    {
        LateDb db = await PrepareAsync();
        db.CallsBlockingSave = true;
        db.After = () => Announce(db);
        db.Add(new Invoice());

        await db.SaveChangesAsync(Ct);

        await ShouldHaveAsync(invoices: 1, records: 1);
    }

    [Fact]
    public async Task Concurrent_saves_that_really_wait_store_their_late_records_and_none_of_their_callers()
    {
        IServiceProvider services = await StartLateAsync(new Yielding());

        await Parallel.ForAsync(0, 40, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (_, ct) =>
        {
            await using AsyncServiceScope scope = services.CreateAsyncScope();
            LateDb db = scope.ServiceProvider.GetRequiredService<LateDb>();
            db.After = async () =>
            {
                await Task.Yield();
                await Announce(db);
            };
            db.Add(new Invoice());
            await db.SaveChangesAsync(ct);
            await Announce(db);
        });

        await ShouldHaveAsync(invoices: 40, records: 40);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public async Task SaveAndPublishAsync_saves_the_changes_that_come_with_such_a_record_unless_they_never_end(int followUps)
    {
        LateDb db = await PrepareAsync();
        db.Add(new Invoice());
        int left = followUps;
        db.After = () => left-- > 0 ? Announce(db.Add(new Invoice()).Context) : Task.CompletedTask;

        Exception? refusal = await Xunit.Record.ExceptionAsync(() => db.SaveAndPublishAsync(Ct));

        (refusal is InvalidOperationException).ShouldBe(followUps > 1);
        await (followUps > 1 ? ShouldHaveAsync(invoices: 0, records: 0) : ShouldHaveAsync(invoices: 2, records: 1));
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

    [Theory]
    [InlineData("override")]
    [InlineData("event")]
    public async Task A_record_from_before_the_write_fails_with_the_change_that_follows_it(string publisher)
    {
        LateDb db = await PrepareAsync();
        await db.SaveChangesAsync(Ct);
        if (publisher == "event")
        {
            db.SavingChanges += (_, _) => AnnounceAndFail();
        }
        else
        {
            db.Before = AnnounceAndFail;
        }

        await Should.ThrowAsync<DbUpdateConcurrencyException>(db.SaveChangesAsync(Ct));

        await ShouldHaveAsync(invoices: 0, records: 0);

        void AnnounceAndFail()
        {
            db.Publish("orders", "ann", "cancelled");
            db.Remove(new Invoice { Id = 404 });
        }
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

    private async Task<LateDb> PrepareAsync() => (await StartLateAsync()).GetRequiredService<LateDb>();

    private async Task<IServiceProvider> StartLateAsync(params IInterceptor[] interceptors)
    {
        IHost host = await StartAsync(
            outbox => outbox.Relays = false,
            services => services.AddOutbox<LateDb>("late", outbox => outbox.Relays = false)
                .AddDbContext<LateDb>(options => Connect(options).AddInterceptors(interceptors)));
        return host.Services;
    }

    private sealed class Yielding : SaveChangesInterceptor
    {
        public override async ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
        {
            await Task.Yield();
            return result;
        }
    }

    private sealed class LateDb(DbContextOptions<LateDb> options) : DbContext(options)
    {
        public DbSet<Invoice> Invoices => Set<Invoice>();

        public Action Before { get; set; } = () => { };

        public Func<Task> After { get; set; } = () => Task.CompletedTask;

        public bool BeginsTransaction { get; set; }

        public bool CallsBlockingSave { get; set; }

        public bool IsAfterSave { get; private set; }

        public override int SaveChanges()
        {
            int saved = base.SaveChanges();
            After().IsCompletedSuccessfully.ShouldBeTrue();
            return saved;
        }

        public override async Task<int> SaveChangesAsync(CancellationToken cancellationToken = default)
        {
            Before();
            int saved;
            await using (IDbContextTransaction? own = BeginsTransaction ? await Database.BeginTransactionAsync(cancellationToken) : null)
            {
                saved = CallsBlockingSave ? base.SaveChanges() : await base.SaveChangesAsync(cancellationToken);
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
