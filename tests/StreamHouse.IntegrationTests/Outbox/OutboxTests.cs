using Microsoft.EntityFrameworkCore;
using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;
using StreamHouse.ShopService;

namespace StreamHouse.IntegrationTests.Outbox;

[Quick]
public sealed class SqliteOutboxTests() : OutboxContract(new SqliteDatabase());

public sealed class PostgresOutboxTests() : ServerOutboxContract(new PostgresDatabase())
{
    protected override FormattableString Blocked => $"SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'";

    [Fact]
    public async Task A_save_fails_if_the_users_code_has_hidden_an_error_that_ends_its_transaction()
    {
        Db.SavedChanges += (_, _) => Should.Throw<Npgsql.PostgresException>(() => Db.Database.ExecuteSqlRaw("SELECT 1 / 0"));
        Db.Place("ann", 1);

        await Should.ThrowAsync<Npgsql.PostgresException>(Db.SaveAndPublishAsync(Ct));
    }

    [Fact]
    public async Task A_handler_that_hides_such_an_error_runs_again()
    {
        await using Producer producer = Client.CreateProducer();
        await producer.SendAsync("orders", "ann", new Order("ann", 1, Guid.NewGuid()), Ct);

        await StartAsync(more: services => services.AddConsumer<Order, HidingOnce>("orders", "billing", handler => handler.UseInbox<ShopDb>()));

        await Eventually.TrueAsync(() => Db.Invoices.AnyAsync(Ct), explain: Explain);
    }

    [Fact]
    public async Task The_inbox_takes_three_round_trips_for_a_new_record()
    {
        await using Producer producer = Client.CreateProducer();
        DatabaseHooks hooks = new();
        await StartAsync(
            outbox => outbox.Relays = false,
            services => services.AddConsumer<Order, Billing>("orders", "billing", handler => handler.UseInbox<ShopDb>()),
            hooks);

        // The first record also sweeps the table.
        int before = await BillAsync(1);

        (await BillAsync(2) - before).ShouldBe(3);

        async Task<int> BillAsync(int number)
        {
            TaskCompletionSource<int> statements = new();
            hooks.After("COMMIT", () => Task.FromResult(statements.TrySetResult(hooks.Statements)));
            await producer.SendAsync("orders", "ann", new Order("ann", number, Guid.NewGuid()), Ct);
            return await statements.Task.WaitAsync(Eventually.Limit, Ct);
        }
    }

    private sealed class HidingOnce(ShopDb db) : IRecordHandler<Order>
    {
        public async Task HandleAsync(ConsumedRecord<Order> record, CancellationToken ct)
        {
            db.Add(new Invoice());
            await db.SaveChangesAsync(ct);
            if (record.Attempt == 1)
            {
                await Should.ThrowAsync<Npgsql.PostgresException>(db.Database.ExecuteSqlRawAsync("SELECT 1 / 0", ct));
            }
        }
    }
}
