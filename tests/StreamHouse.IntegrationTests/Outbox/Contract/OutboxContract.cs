using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Receiving;
using StreamHouse.Client.EntityFrameworkCore.Tables;
using StreamHouse.ShopService;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>What the outbox does alike on each database.</summary>
public abstract class OutboxContract(ITestDatabase database) : OutboxRig(database)
{
    [Fact]
    public async Task Only_committed_saves_are_published()
    {
        Order first = await PlaceAsync(1);
        Order last = await Db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using (await Db.Database.BeginTransactionAsync(Ct))
            {
                await PlaceAsync(2);
            }
            await using IDbContextTransaction transaction = await Db.Database.BeginTransactionAsync(Ct);
            Hooks.After(Insert, () => throw new FormatException());
            await Should.ThrowAsync<DbUpdateException>(PlaceAsync(3));
            Db.ChangeTracker.Clear();
            Order order = await PlaceAsync(4);
            await transaction.CommitAsync(Ct);
            return order;
        });
        await Should.ThrowAsync<DbUpdateException>(PlaceAsync(1));

        await StartAsync();

        await ShouldPublishAsync(first, last);
        (await Db.Orders.AsNoTracking().OrderBy(order => order.Number).ToListAsync(Ct)).ShouldBe([first, last]);
        await AwaitCleanedAsync();
    }

    [Fact]
    public async Task Each_way_to_save_publishes_once()
    {
        List<Order> orders = [Db.Place("ann", 1)];
        Db.SaveChanges().ShouldBe(1);
        orders.Add(Db.Place("ann", 2));
        (await Db.SaveAndPublishAsync(Ct)).ShouldBe(1);
        orders.Add(Db.Place("ann", 3));
        await Db.Database.CreateExecutionStrategy().ExecuteInTransactionAsync(
            ct => Db.SaveChangesAsync(acceptAllChangesOnSuccess: false, ct), _ => Task.FromResult(false), Ct);
        Db.ChangeTracker.AcceptAllChanges();
        Announce();
        (await Db.SaveChangesAsync(Ct)).ShouldBe(0);
        await RetryingAsync(async () =>
        {
            await using IDbContextTransaction transaction = await Db.Database.BeginTransactionAsync(Ct);
            await Db.Orders.ExecuteDeleteAsync(Ct);
            Announce();
            await transaction.CommitAsync(Ct);
        });
        Announce();
        Db.Database.CreateExecutionStrategy().Execute(() =>
        {
            using IDbContextTransaction transaction = Db.Database.BeginTransaction();
            transaction.Commit();
        });
        await Db.SaveChangesAsync(Ct);

        (await Db.Set<OutboxRecord>().CountAsync(Ct)).ShouldBe(6);
        await StartAsync();
        await ShouldPublishAsync([.. orders]);

        void Announce()
        {
            orders.Add(new("ann", orders.Count + 1, Guid.NewGuid()));
            Db.Publish("orders", "ann", orders[^1]);
        }
    }

    [Fact]
    public async Task Conventions_of_the_application_break_no_table()
    {
        await MigrateAsync(Db, null);
        await using ConventionalDb design = new(Connect(new DbContextOptionsBuilder<ConventionalDb>()).Options);
        await MigrateAsync(null, design);
        string group = new('g', 200);
        IHost host = await StartAsync(
            outbox => outbox.Relays = false,
            services => services.AddOutbox<ConventionalDb>("conventional").AddDbContext<ConventionalDb>(db => Connect(db))
                .AddConsumer<Order, ConventionalDb.Billing>("orders", group, handler => handler.UseInbox<ConventionalDb>()));
        ConventionalDb db = host.Services.GetRequiredService<ConventionalDb>();
        Order order = new("ann", 1, Guid.NewGuid());

        db.Publish("orders", "ann", order);
        await db.SaveChangesAsync(Ct);

        await Eventually.TrueAsync(() => db.Set<Invoice>().IgnoreQueryFilters().AnyAsync(invoice => invoice.Order == order.Id, Ct), explain: Explain);
    }

    [Fact]
    public async Task Names_that_differ_in_case_stay_apart()
    {
        Db.Publish("Orders", "ann", "of a missing topic");
        Order order = await PlaceAsync(1);

        foreach (string group in (string[])["billing", "Billing"])
        {
            await StartAsync(more: services => services.AddConsumer<Order, Billing>("orders", group, handler => handler.UseInbox<ShopDb>()));
        }

        await Eventually.TrueAsync(async () => await Db.Invoices.CountAsync(invoice => invoice.Order == order.Id, Ct) == 2, explain: Explain);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_restored_database_stops_the_relay_until_an_operator_resumes(int roundsAfterCopy)
    {
        List<Order> published = [await PlaceAsync(1)];
        IHost before = await StartAsync();
        for (int round = 1; round < roundsAfterCopy; round++)
        {
            await ShouldPublishAsync([.. published]);
            published.Add(await PlaceAsync(1 + round));
        }
        await ShouldPublishAsync([.. published]);
        await before.StopAsync(Ct);
        await MigrateAsync(Db, null);
        await MigrateAsync(null, Db);
        Order[] reusingNumbers = [.. Enumerable.Range(10, roundsAfterCopy).Select(number => Db.Place("ann", number))];
        await Db.SaveChangesAsync(Ct);

        IHost after = await StartAsync();

        string advice = await AwaitHealthAsync(after, HealthStatus.Unhealthy);
        (await Client.ReadOrdersAsync()).ShouldBe(published);
        await after.StopAsync(Ct);
        await Db.Database.ExecuteSqlRawAsync(advice.Split("run: ")[1], Ct);
        await StartAsync();
        await ShouldPublishAsync([.. published, .. reusingNumbers, await PlaceAsync(20)]);
        (await Db.Set<OutboxLease>().SingleAsync(Ct)).Resume.ShouldBeFalse();
    }

    [Fact]
    public async Task An_idle_instance_polls_once_a_second_and_a_silent_relay_is_replaced()
    {
        (ManualTimeProvider relayClock, ManualTimeProvider standbyClock) = (new(), new());
        (DatabaseHooks relay, DatabaseHooks standby) = (new(), new());
        Order first = await PlaceAsync(1);
        await StartAsync(outbox => outbox.Clock = relayClock, hooks: relay);
        await PassAsync(9, relayClock);
        await StartAsync(outbox => outbox.Clock = standbyClock, hooks: standby);
        await PassAsync(0, standbyClock);
        (int byRelay, int byStandby) = (relay.Statements, standby.Statements);
        DateTimeOffset began = relayClock.GetUtcNow();

        await PassAsync(15, relayClock, standbyClock);

        (relayClock.GetUtcNow() - began).ShouldBe(TimeSpan.FromSeconds(15));
        (standby.Statements - byStandby).ShouldBe(15);
        (relay.Statements - byRelay).ShouldBeInRange(15 + 3, 15 + 4, "The relay also renews its lease every fourth second.");
        Order second = await PlaceAsync(2);
        await PassAsync(11, standbyClock);
        await ShouldPublishAsync(first, second);

        static async Task PassAsync(int timers, params ManualTimeProvider[] clocks)
        {
            for (int passed = 0; passed <= timers; passed++)
            {
                await Eventually.TrueAsync(() => clocks.All(clock => clock.PendingTimers > 0));
                Array.ForEach(passed < timers ? clocks : [], clock => clock.TryAdvanceToNextTimer());
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_inbox_commits_a_handler_once_despite_failures_and_copies(bool isQueue)
    {
        Db.Add(new InboxRow { Group = "billing", RecordId = "expired" });
        Order order = await PlaceAsync(1);
        await StartAsync();
        ConsumedRecord<Order> original = await Server.NextAsync<Order>("orders", Eventually.Limit, Ct);
        Order foreign = order with { Id = Guid.NewGuid() };
        await using Producer producer = Client.CreateProducer();
        await producer.SendAsync("orders", "ann", order, [.. original.Headers], ct: Ct);
        DateTimeOffset sent = DateTimeOffset.UtcNow;
        long offset = (await producer.SendAsync("orders", "ann", foreign, headers: [], timestamp: sent, ct: Ct)).Offset;

        // The first attempt fails in its save. The second one commits, but does not learn of that.
        DatabaseHooks hooks = new();
        hooks.After(Insert, () =>
        {
            hooks.After("COMMIT", () => throw new TimeoutException());
            throw new TimeoutException();
        });
        await StartAsync(
            outbox => outbox.Relays = false,
            services => _ = isQueue
                ? services.AddQueue<Order, Billing>("orders", "billing", ConfigureQueue)
                : services.AddConsumer<Order, Billing>("orders", "billing", ConfigureConsumer),
            hooks);

        (await Eventually.ValueAsync(() => Client.ReadOrdersAsync("invoices"), read => read.Contains(foreign), explain: _ => Explain()))
            .ShouldBe([order, foreign]);
        (await Db.Invoices.CountAsync(Ct)).ShouldBe(2);
        Guid topic = (await Client.Admin.GetTopicAsync("orders", Ct)).Topic.Id;
        string[] ids = [InboxIdOf(order, original.Headers), $"{topic}/0/{offset}/{sent.ToUnixTimeMilliseconds()}"];
        List<InboxRow> rows = await Db.Set<InboxRow>().AsNoTracking().ToListAsync(Ct);
        bool isMySql = Db.Database.ProviderName!.EndsWith("MySql", StringComparison.Ordinal);
        rows.Select(row => row.RecordId).ShouldBe(isMySql ? ids.Select(id => RecordIds.Shorten("billing", id)) : ids, ignoreOrder: true);
        rows.ShouldAllBe(row => row.ExpiresMs > sent.AddDays(37).ToUnixTimeMilliseconds() && row.ExpiresMs < sent.AddDays(38).ToUnixTimeMilliseconds());

        static void ConfigureQueue(QueueHandlerOptions queue)
        {
            queue.UseInbox<ShopDb>();
            (queue.OrderByKey, queue.Backoff) = (true, TimeSpan.Zero);
        }

        static void ConfigureConsumer(HandlerOptions handler)
        {
            handler.UseInbox<ShopDb>();
            handler.Retry = new();
        }
    }
}
