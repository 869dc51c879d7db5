using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Tables;
using StreamHouse.Records;
using StreamHouse.ShopService;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>Adds what needs concurrent transactions or a retrying execution strategy.</summary>
public sealed class PostgresOutboxTests() : OutboxContract(usesPostgres: true)
{
    [Fact]
    public async Task A_later_number_of_a_lane_cannot_commit_first()
    {
        await StartAsync();
        (ShopDb rival, ShopDb bystander) = (Open(Writer), Open(Writer));
        await Db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using IDbContextTransaction slow = await Db.Database.BeginTransactionAsync(Ct);
            Order first = await PlaceAsync(1);
            Order second = rival.Place("ann", 2);
            Task overtaking = rival.SaveAndPublishAsync(Ct);

            await Eventually.TrueAsync(async () => overtaking.IsCompleted || await IsAnyBlockedAsync());

            overtaking.IsCompleted.ShouldBeFalse();
            Order ofOtherLane = bystander.Place("bob", 1);
            await bystander.SaveAndPublishAsync(Ct);
            await ShouldPublishAsync(ofOtherLane);
            await slow.CommitAsync(Ct);
            await overtaking;
            await ShouldPublishAsync(ofOtherLane, first, second);
        });
    }

    [Fact]
    public async Task A_save_is_retried_before_its_commit_but_not_after_it()
    {
        Invoice invoice = Db.Add(new Invoice()).Entity;
        Hooks.After("last_id", () => throw new TimeoutException());
        Order retried = await PlaceAsync(1);
        (await Db.Invoices.Select(saved => saved.Id).SingleAsync(Ct)).ShouldBe(invoice.Id);

        Hooks.After("COMMIT", () => throw new TimeoutException());
        Order unconfirmed = Db.Place("ann", 2);
        await Assert.ThrowsAsync<TimeoutException>(() => Db.SaveAndPublishAsync(Ct));

        await StartAsync();
        await ShouldPublishAsync(retried, unconfirmed);
    }

    [Fact]
    public async Task A_save_joins_a_transaction_scope()
    {
        await Db.Database.CreateExecutionStrategy().ExecuteAsync(() => PlaceInScopeAsync(1, completes: false));
        Order kept = await Db.Database.CreateExecutionStrategy().ExecuteAsync(() => PlaceInScopeAsync(2, completes: true));

        await StartAsync();
        await ShouldPublishAsync(kept);

        async Task<Order> PlaceInScopeAsync(int number, bool completes)
        {
            using TransactionScope scope = new(TransactionScopeAsyncFlowOption.Enabled);
            Order order = await PlaceAsync(number);
            if (completes)
            {
                scope.Complete();
            }
            return order;
        }
    }

    [Fact]
    public async Task The_inbox_skips_a_record_that_another_worker_commits_meanwhile()
    {
        (Order contested, Order next) = (new("ann", 1, Guid.NewGuid()), new("ann", 2, Guid.NewGuid()));
        await using Producer producer = Client.CreateProducer();
        RecordHeader[] headers = [RecordHeader.FromText("streamhouse.outbox.id", $"{contested.Id}")];
        await producer.SendAsync("orders", "ann", contested, headers, ct: Ct);
        await producer.SendAsync("orders", "ann", next, Ct);
        await Db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using IDbContextTransaction worker = await Db.Database.BeginTransactionAsync(Ct);
            Db.Add(new InboxRow { Group = "billing", RecordId = InboxIdOf(contested, headers), ExpiresMs = long.MaxValue });
            await Db.SaveChangesAsync(Ct);
            await StartAsync(more: services => services.AddConsumer<Order, Billing>("orders", "billing", handler => handler.UseInbox<ShopDb>()));
            await Eventually.TrueAsync(IsAnyBlockedAsync);
            await worker.CommitAsync(Ct);
        });

        (await Server.NextAsync<Order>("invoices", Eventually.Limit, Ct)).Value.ShouldBe(next);
    }

    private async Task<bool> IsAnyBlockedAsync() =>
        await PostgresServer.QueryAsync(Database, "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'")
            is not null;
}
