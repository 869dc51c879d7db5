using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Tables;
using StreamHouse.ShopService;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>Contexts with overrides, interceptors and query filters. All retry after a timeout, and track no queries.</summary>
[Quick]
public sealed class CustomContextTests() : OutboxRig(usesPostgres: false)
{
    private static readonly Order First = new("ann", 1, Guid.NewGuid()), Second = new("ann", 2, Guid.NewGuid());

    [Fact]
    public async Task An_override_runs_and_may_publish_and_clear_the_tracker()
    {
        OverridingDb db = await PrepareAsync<OverridingDb>();
        db.Around = async save =>
        {
            db.Invoices.Local.Single().Order = First.Id;
            int saved = await save();
            db.Publish("orders", "ann", Second);
            db.ChangeTracker.Clear();
            return saved;
        };

        (await db.SaveAndPublishAsync(Ct)).ShouldBe(1);

        (await Db.Invoices.SingleAsync(Ct)).Order.ShouldBe(First.Id);
        await StartAsync();
        await ShouldPublishAsync(First, Second);
    }

    [Fact]
    public async Task An_override_may_turn_each_save_into_one_that_publishes()
    {
        OverridingDb db = await PrepareAsync<OverridingDb>();
        db.Around = _ => db.SaveAndPublishAsync(Ct);

        await db.SaveChangesAsync(Ct);

        await ShouldHaveAsync(invoices: 1, records: 1);
    }

    [Fact]
    public async Task An_override_that_hides_a_failure_publishes_nothing()
    {
        OverridingDb db = await PrepareAsync<OverridingDb>();
        db.Update(new Invoice { Id = 42 });
        db.Around = async save =>
        {
            await Assert.ThrowsAsync<DbUpdateConcurrencyException>(save);
            return 0;
        };

        await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => db.SaveAndPublishAsync(Ct));

        await ShouldHaveAsync(invoices: 0, records: 0);
    }

    [Fact]
    public async Task A_save_with_an_override_is_retried_while_its_changes_are_pending()
    {
        OverridingDb db = await PrepareAsync<OverridingDb>();
        db.Around = _ =>
        {
            db.Around = save => save();
            throw new TimeoutException();
        };

        await db.SaveAndPublishAsync(Ct);

        await ShouldHaveAsync(invoices: 1, records: 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_interceptor_that_saves_again_writes_nothing_twice(bool publishes)
    {
        Interceptor interceptor = new();
        PlainDb db = await PrepareAsync<PlainDb>(interceptor);
        interceptor.After = () =>
        {
            interceptor.After = null;
            db.Add(new Invoice());
            return publishes ? db.SaveAndPublishAsync(Ct) : db.SaveChangesAsync(Ct);
        };

        await db.SaveAndPublishAsync(Ct);

        await ShouldHaveAsync(invoices: 2, records: 1);
    }

    [Fact]
    public async Task A_change_that_an_interceptor_makes_after_the_save_stays_pending()
    {
        Interceptor interceptor = new();
        PlainDb db = await PrepareAsync<PlainDb>(interceptor);
        interceptor.After = () => db.AddAsync(new Invoice { Id = 42 }, Ct).AsTask();

        await db.SaveAndPublishAsync(Ct);

        db.ChangeTracker.HasChanges().ShouldBeTrue();
    }

    [Fact]
    public async Task No_retry_doubles_the_record_of_an_interceptor()
    {
        Interceptor interceptor = new();
        PlainDb db = await PrepareAsync<PlainDb>(interceptor);
        int calls = 0;
        interceptor.Before = () =>
        {
            db.Publish("orders", "ann", Second);
            return ++calls == 1 ? throw new TimeoutException() : Task.CompletedTask;
        };

        Exception? failure = await Xunit.Record.ExceptionAsync(() => db.SaveAndPublishAsync(Ct));

        await ShouldHaveAsync(invoices: 0, records: 0);
        failure.ShouldBeOfType<TimeoutException>();
    }

    [Fact]
    public async Task No_retry_publishes_a_record_whose_entity_was_rolled_back()
    {
        Interceptor interceptor = new();
        PlainDb db = await PrepareAsync<PlainDb>(interceptor);
        interceptor.Before = () =>
        {
            interceptor.Before = null;
            return db.SaveChangesAsync(Ct);
        };
        Hooks.After("last_id", () => throw new TimeoutException());

        Exception? failure = await Xunit.Record.ExceptionAsync(() => db.SaveAndPublishAsync(Ct));

        await ShouldHaveAsync(invoices: 0, records: 0);
        failure.ShouldBeOfType<TimeoutException>();
        (await Should.ThrowAsync<InvalidOperationException>(db.SaveAndPublishAsync(Ct))).Message.ShouldContain("ChangeTracker.Clear");
        db.ChangeTracker.Clear();
        db.Bill();
        await db.SaveAndPublishAsync(Ct);
        await ShouldHaveAsync(invoices: 1, records: 1);
    }

    [Fact]
    public async Task A_query_filter_hides_no_row_from_the_outbox()
    {
        FilteredDb db = await PrepareAsync<FilteredDb>();

        await db.SaveAndPublishAsync(Ct);

        await ShouldHaveAsync(invoices: 1, records: 1);
    }

    private async Task ShouldHaveAsync(int invoices, int records) =>
        (await Db.Invoices.CountAsync(Ct), await Db.Set<OutboxRow>().CountAsync(Ct)).ShouldBe((invoices, records));

    // Returns a context on the rig's tables, with one pending invoice and one note. Its host disposes of it.
    private async Task<T> PrepareAsync<T>(params IInterceptor[] interceptors)
        where T : PlainDb
    {
        IHost host = await StartAsync(
            outbox => outbox.Relays = false,
            services => services.AddOutbox<T>("custom", outbox => outbox.Relays = false).AddDbContextFactory<T>(options => options
                .UseSqlite(Database, sqlite => sqlite.ExecutionStrategy(parts => new Retrying(parts)))
                .UseQueryTrackingBehavior(QueryTrackingBehavior.NoTracking)
                .AddInterceptors([Hooks, .. interceptors])));
        T db = host.Services.GetRequiredService<T>();
        db.Bill();
        return db;
    }

    private class PlainDb(DbContextOptions options) : DbContext(options)
    {
        public DbSet<Invoice> Invoices => Set<Invoice>();

        public void Bill()
        {
            Invoices.Add(new Invoice());
            this.Publish("orders", "ann", First);
        }

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddStreamHouseTables();
    }

    private sealed class OverridingDb(DbContextOptions<OverridingDb> options) : PlainDb(options)
    {
        public Func<Func<Task<int>>, Task<int>> Around { get; set; } = save => save();

        public override Task<int> SaveChangesAsync(CancellationToken cancellationToken = default) =>
            Around(() => base.SaveChangesAsync(cancellationToken));
    }

    private sealed class FilteredDb(DbContextOptions<FilteredDb> options) : PlainDb(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddStreamHouseTables().Entity<OutboxLane>().HasQueryFilter(lane => lane.Lane < 0);
    }

    private sealed class Retrying(ExecutionStrategyDependencies parts) : ExecutionStrategy(parts, maxRetryCount: 1, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => exception is TimeoutException;
    }

    private sealed class Interceptor : SaveChangesInterceptor
    {
        public Func<Task>? Before { get; set; }

        public Func<Task>? After { get; set; }

        public override async ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
        {
            await (Before?.Invoke() ?? Task.CompletedTask);
            return result;
        }

        public override async ValueTask<int> SavedChangesAsync(
            SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken = default)
        {
            await (After?.Invoke() ?? Task.CompletedTask);
            return result;
        }
    }
}
