using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Tables;
using StreamHouse.ShopService;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>What the outbox does alike on each database.</summary>
public abstract class OutboxContract(bool usesPostgres) : OutboxRig(usesPostgres)
{
    [Fact]
    public async Task Only_committed_saves_are_published_and_the_others_leave_no_gap()
    {
        Order first = await PlaceAsync(1);
        Order last = await Db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using (await Db.Database.BeginTransactionAsync(Ct))
            {
                await PlaceAsync(2);
            }
            await using IDbContextTransaction transaction = await Db.Database.BeginTransactionAsync(Ct);
            Hooks.After("last_id", () => throw new FormatException());
            await Should.ThrowAsync<FormatException>(PlaceAsync(3));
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
        (await Db.Set<OutboxRow>().SingleAsync(Ct)).Number.ShouldBe(2);
    }

    [Fact]
    public async Task A_migration_removes_and_creates_the_tables_with_their_rows()
    {
        IRelationalModel model = Db.GetService<IDesignTimeModel>().Model.GetRelationalModel();
        IMigrationsModelDiffer differ = Db.GetService<IMigrationsModelDiffer>();
        IReadOnlyList<MigrationCommand> commands = Db.GetService<IMigrationsSqlGenerator>()
            .Generate([.. differ.GetDifferences(model, null), .. differ.GetDifferences(null, model)], model.Model);

        await Db.Database.ExecuteSqlRawAsync(string.Concat(commands.Select(command => command.CommandText)), Ct);

        Order order = await PlaceAsync(1);
        await StartAsync();
        await ShouldPublishAsync(order);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_restored_database_stops_the_relay_until_an_operator_resumes(int savedAfterRestore)
    {
        List<Order> published = [await PlaceAsync(1), await PlaceAsync(2)];
        IHost before = await StartAsync();
        await ShouldPublishAsync([.. published]);
        await before.StopAsync(Ct);
        await Db.Database.ExecuteSqlRawAsync("DELETE FROM streamhouse_outbox; UPDATE streamhouse_outbox_lanes SET last_number = 0", Ct);
        Order[] reusingNumbers = [.. Enumerable.Range(10, savedAfterRestore).Select(number => Db.Place("ann", number))];
        await Db.SaveAndPublishAsync(Ct);

        IHost after = await StartAsync();

        string advice = await AwaitHealthAsync(after, HealthStatus.Unhealthy);
        (await Client.ReadOrdersAsync()).ShouldBe(published);
        await after.StopAsync(Ct);
        await Db.Database.ExecuteSqlRawAsync(advice.Split("run: ")[1], Ct);
        await StartAsync();
        await ShouldPublishAsync([.. published, .. reusingNumbers]);
        (await Db.Set<OutboxLease>().SingleAsync(Ct)).Resume.ShouldBeFalse();
    }

    [Fact]
    public async Task An_idle_instance_sends_one_statement_a_second_and_a_silent_relay_is_replaced()
    {
        (ManualTimeProvider relayClock, ManualTimeProvider standbyClock) = (new(), new());
        (DatabaseHooks relay, DatabaseHooks standby) = (new(), new());
        Order first = await PlaceAsync(1);
        await StartAsync(outbox => outbox.Clock = relayClock, hooks: relay);
        await PassAsync(8, relayClock);
        await StartAsync(outbox => outbox.Clock = standbyClock, hooks: standby);
        await PassAsync(0, standbyClock);
        (int byRelay, int byStandby) = (relay.Statements, standby.Statements);
        DateTimeOffset began = relayClock.GetUtcNow();

        await PassAsync(15, relayClock, standbyClock);

        (relayClock.GetUtcNow() - began).ShouldBe(TimeSpan.FromSeconds(15));
        (relay.Statements - byRelay, standby.Statements - byStandby).ShouldBe((15, 15));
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
        hooks.After("last_id", () =>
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
        (await Db.Set<InboxRow>().Select(row => row.RecordId).ToListAsync(Ct))
            .ShouldBe([InboxIdOf(order, original.Headers), $"{topic}/0/{offset}/{sent.ToUnixTimeMilliseconds()}"], ignoreOrder: true);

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

[Quick]
public sealed class SqliteOutboxTests() : OutboxContract(usesPostgres: false);
