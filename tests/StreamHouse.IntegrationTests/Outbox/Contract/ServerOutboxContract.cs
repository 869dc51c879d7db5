using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Receiving;
using StreamHouse.Client.EntityFrameworkCore.Tables;
using StreamHouse.Records;
using StreamHouse.ShopService;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>Adds what needs concurrent transactions or a retrying execution strategy.</summary>
public abstract class ServerOutboxContract(ITestDatabase database) : OutboxContract(database)
{
    /// <summary>A query with a row for each statement that waits for a lock.</summary>
    protected abstract FormattableString Blocked { get; }

    [Fact]
    public async Task An_open_transaction_holds_up_no_save_and_its_lower_number_is_not_skipped()
    {
        ShopDb rival = Open(Writer);
        await RetryingAsync(async () =>
        {
            await using IDbContextTransaction slow = await Db.Database.BeginTransactionAsync(Ct);
            Order late = await PlaceAsync(1);
            Order early = rival.Place("ann", 2);
            await rival.SaveChangesAsync(Ct);
            await StartAsync();
            await ShouldPublishAsync(early);
            await slow.CommitAsync(Ct);
            await ShouldPublishAsync(early, late);
        });
    }

    [Fact]
    public async Task Saves_of_one_entity_are_published_in_the_order_of_their_commits()
    {
        Invoice invoice = Db.Add(new Invoice()).Entity;
        await Db.SaveChangesAsync(Ct);
        (Order first, Order second) = (new("ann", 1, Guid.NewGuid()), new("ann", 2, Guid.NewGuid()));
        ShopDb rival = Open(Writer);
        await RetryingAsync(async () =>
        {
            await using IDbContextTransaction slow = await Db.Database.BeginTransactionAsync(Ct);
            await Db.Invoices.ExecuteUpdateAsync(set => set.SetProperty(row => row.Order, first.Id), Ct);
            rival.Publish("orders", "ann", second);
            rival.Update(new Invoice { Id = invoice.Id, Order = second.Id });
            Task waiting = rival.SaveChangesAsync(Ct);
            await Eventually.TrueAsync(IsAnyBlockedAsync);
            Db.Publish("orders", "ann", first);
            await slow.CommitAsync(Ct);
            await waiting;
        });

        await StartAsync();

        await ShouldPublishAsync(first, second);
    }

    [Fact]
    public async Task Serializable_scopes_that_publish_do_not_conflict()
    {
        await StartAsync();

        await Parallel.ForAsync(0, 100, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (number, ct) =>
        {
            await using AsyncServiceScope services = Writer.Services.CreateAsyncScope();
            ShopDb db = services.ServiceProvider.GetRequiredService<ShopDb>();
            int attempts = 0;
            await db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
            {
                (++attempts).ShouldBe(1);
                using TransactionScope scope = new(TransactionScopeAsyncFlowOption.Enabled);
                db.Place("ann", number);
                await db.SaveChangesAsync(ct);
                scope.Complete();
            });
        });

        await AwaitCleanedAsync();
        (await Client.ReadOrdersAsync()).Select(order => order.Number).ShouldBe(Enumerable.Range(0, 100), ignoreOrder: true);
    }

    [Fact]
    public async Task A_scope_with_an_unsaved_record_fails_although_its_context_is_gone()
    {
        await PlaceAsync(1);

        TransactionAbortedException failure = await Should.ThrowAsync<TransactionAbortedException>(RetryingAsync(async () =>
        {
            using TransactionScope scope = new(TransactionScopeAsyncFlowOption.Enabled);
            await using (AsyncServiceScope services = Writer.Services.CreateAsyncScope())
            {
                ShopDb db = services.ServiceProvider.GetRequiredService<ShopDb>();
                await db.Orders.ExecuteDeleteAsync(Ct);
                db.Publish("orders", "ann", "cancelled");
            }
            scope.Complete();
        }));

        failure.InnerException!.Message.ShouldContain("SaveChanges");
        (await Db.Orders.CountAsync(Ct), await Db.Set<OutboxRecord>().CountAsync(Ct)).ShouldBe((1, 1));
    }

    [Fact]
    public async Task A_save_is_retried_before_its_commit_but_not_after_it()
    {
        Invoice invoice = Db.Add(new Invoice()).Entity;
        Hooks.After(Insert, () => throw new TimeoutException());
        Order retried = await PlaceAsync(1);
        (await Db.Invoices.Select(saved => saved.Id).SingleAsync(Ct)).ShouldBe(invoice.Id);

        Hooks.After("COMMIT", () => throw new TimeoutException());
        Order unconfirmed = Db.Place("ann", 2);
        await Assert.ThrowsAsync<TimeoutException>(() => Db.SaveChangesAsync(Ct));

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
            await new InboxClaims(Db, "billing", [InboxIdOf(contested, headers)]).TakeAsync(long.MaxValue, Ct);
            await StartAsync(more: services => services.AddConsumer<Order, Billing>("orders", "billing", handler => handler.UseInbox<ShopDb>()));
            await Eventually.TrueAsync(IsAnyBlockedAsync);
            await Db.Database.CommitTransactionAsync(Ct);
        });

        (await Server.NextAsync<Order>("invoices", Eventually.Limit, Ct)).Value.ShouldBe(next);
    }

    [Fact]
    public async Task A_batch_skips_its_known_and_its_repeated_ids_in_either_form()
    {
        Db.Add(new InboxRow { RecordId = RecordIds.Shorten("billing", "short"), ExpiresMs = long.MaxValue });
        await Db.SaveChangesAsync(Ct);

        (await TakeAsync("a", "b")).ShouldBe([0, 1]);
        (await TakeAsync("b", "c")).ShouldBe([1]);
        (await TakeAsync("d", "d")).ShouldBe([0]);
        (await TakeAsync("short", "e")).ShouldBe([1]);
        (await TakeAsync("a", "c", "d", "e")).ShouldBeEmpty();

        async Task<List<int>> TakeAsync(params string[] ids)
        {
            List<int> fresh = await new InboxClaims(Db, "billing", ids).TakeAsync(long.MaxValue, Ct);
            await (fresh.Count > 0 ? Db.Database.CommitTransactionAsync(Ct) : Task.CompletedTask);
            return fresh;
        }
    }

    private async Task<bool> IsAnyBlockedAsync()
    {
        await using AsyncServiceScope services = Writer.Services.CreateAsyncScope();
        return (await services.ServiceProvider.GetRequiredService<ShopDb>().Database.SqlQuery<int>(Blocked).ToListAsync(Ct)).Count > 0;
    }
}
