using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Tables;
using StreamHouse.ShopService;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>Contexts with overrides and interceptors. All retry after a timeout, and track no queries.</summary>
[Quick]
public sealed class CustomContextTests() : OutboxRig(new SqliteDatabase())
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

        await db.SaveAndPublishAsync(Ct);

        await ShouldHaveAsync(invoices: 0, records: 0);
    }

    [Fact]
    public async Task The_statements_of_an_override_are_undone_and_repeated_with_its_save()
    {
        OverridingDb db = await PrepareAsync<OverridingDb>();
        db.Around = async save =>
        {
            await db.Database.ExecuteSqlAsync($"INSERT INTO Invoices (\"Order\") VALUES ({First.Id})", Ct);
            return await save();
        };
        Hooks.After(Insert, () => throw new TimeoutException());

        await db.SaveAndPublishAsync(Ct);

        await ShouldHaveAsync(invoices: 2, records: 1);
    }

    [Fact]
    public async Task The_record_of_an_interceptor_joins_a_save_that_leaves_its_changes_pending()
    {
        Interceptor interceptor = new();
        PlainDb db = await PrepareAsync<PlainDb>(interceptor);
        interceptor.After = () => PublishAsync(db);

        await db.SaveChangesAsync(acceptAllChangesOnSuccess: false, Ct);

        await ShouldHaveAsync(invoices: 1, records: 2);
    }

    [Fact]
    public async Task A_retry_repeats_neither_an_override_nor_an_interceptor()
    {
        Interceptor interceptor = new();
        OverridingDb db = await PrepareAsync<OverridingDb>(interceptor);
        interceptor.Before = () => PublishAsync(db);
        db.Around = async save =>
        {
            await PublishAsync(db);
            return await save();
        };
        Hooks.After(Insert, () => throw new TimeoutException());

        await db.SaveChangesAsync(Ct);

        await ShouldHaveAsync(invoices: 1, records: 3);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task The_record_of_an_interceptor_commits_with_a_plain_save(bool isBefore, bool isAsync)
    {
        Interceptor interceptor = new();
        PlainDb db = await PrepareAsync<PlainDb>(interceptor);
        db.ChangeTracker.Clear();
        db.Add(new Invoice());
        (interceptor.Before, interceptor.After) = isBefore ? (Publish, null) : (null as Func<Task>, (Func<Task>?)Publish);

        (isAsync ? await db.SaveChangesAsync(Ct) : db.SaveChanges()).ShouldBe(1);

        await ShouldHaveAsync(invoices: 1, records: 1);

        // The query would be refused if the retrying strategy saw the transaction.
        Task Publish()
        {
            db.Publish("orders", "ann", db.Invoices.Count());
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task The_inbox_leaves_the_retries_of_other_contexts_on()
    {
        PlainDb other = await PrepareAsync<OverridingDb>();
        TaskCompletionSource<bool> retries = new();
        await PlaceAsync(1);

        await StartAsync(more: services => services
            .AddSingleton<Action>(() => retries.TrySetResult(other.Database.CreateExecutionStrategy().RetriesOnFailure))
            .AddConsumer<Order, Calling>("orders", "billing", handler => handler.UseInbox<ShopDb>()));

        (await retries.Task.WaitAsync(Eventually.Limit, Ct)).ShouldBeTrue();
    }

    [Fact]
    public async Task A_save_that_an_interceptor_repeats_under_the_inbox_writes_nothing_twice()
    {
        Interceptor interceptor = new();
        PlainDb? handling = null;
        interceptor.After = async () =>
        {
            interceptor.After = null;
            handling!.Add(new Invoice());
            Hooks.After("INSERT INTO \"Invoices\"", () => throw new TimeoutException());
            await Assert.ThrowsAsync<DbUpdateException>(() => handling.SaveChangesAsync(Ct));
            await handling.SaveChangesAsync(Ct);
        };
        await PlaceAsync(1);

        await StartAsync(more: services => services
            .AddDbContext<PlainDb>(options => Connect(options).AddInterceptors(Hooks, interceptor))
            .AddScoped<Action>(scope => () => handling = scope.GetRequiredService<PlainDb>())
            .AddConsumer<Order, Calling>("orders", "billing", handler => handler.UseInbox<PlainDb>()));

        await Eventually.TrueAsync(() => Db.Set<InboxRow>().AnyAsync(Ct), explain: Explain);
        (await Db.Invoices.CountAsync(Ct)).ShouldBe(1);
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
    public async Task An_entity_is_rolled_back_if_the_record_of_its_interceptor_fails()
    {
        Interceptor interceptor = new();
        PlainDb db = await PrepareAsync<PlainDb>(interceptor);
        interceptor.After = () =>
        {
            interceptor.After = null;
            Hooks.After(Insert, () => throw new TimeoutException());
            return PublishAsync(db);
        };

        await Should.ThrowAsync<DbUpdateException>(db.SaveChangesAsync(Ct));

        await ShouldHaveAsync(invoices: 0, records: 0);
        (await Should.ThrowAsync<InvalidOperationException>(db.SaveAndPublishAsync(Ct))).Message.ShouldContain("ChangeTracker.Clear");
        db.ChangeTracker.Clear();
        db.Bill();
        await db.SaveAndPublishAsync(Ct);
        await ShouldHaveAsync(invoices: 1, records: 1);
    }

    private static Task PublishAsync(DbContext db)
    {
        db.Publish("orders", "ann", Second);
        return Task.CompletedTask;
    }

    private async Task ShouldHaveAsync(int invoices, int records) =>
        (await Db.Invoices.CountAsync(Ct), await Db.Set<OutboxRecord>().CountAsync(Ct)).ShouldBe((invoices, records));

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

    private sealed class Calling(Action action) : IRecordHandler<Order>
    {
        public Task HandleAsync(ConsumedRecord<Order> record, CancellationToken ct) => Task.Run(action, ct);
    }

    private sealed class Retrying(ExecutionStrategyDependencies parts) : ExecutionStrategy(parts, maxRetryCount: 1, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => exception is TimeoutException;
    }

    private sealed class Interceptor : SaveChangesInterceptor
    {
        public Func<Task>? Before { get; set; }

        public Func<Task>? After { get; set; }

        public override InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
        {
            Before?.Invoke().IsCompletedSuccessfully.ShouldBeTrue();
            return result;
        }

        public override int SavedChanges(SaveChangesCompletedEventData eventData, int result)
        {
            After?.Invoke().IsCompletedSuccessfully.ShouldBeTrue();
            return result;
        }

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
