using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using StreamHouse.Client.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Tables;
using StreamHouse.ShopService;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>No record tells of work that was undone, and no work commits without its record.</summary>
[Quick]
public sealed class UndoneWorkTests() : OutboxRig(new SqliteDatabase())
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Notes_of_a_transaction_that_is_rolled_back_are_never_published(bool callsRollback)
    {
        await using (IDbContextTransaction transaction = await Db.Database.BeginTransactionAsync(Ct))
        {
            Db.Publish("orders", "ann", "cancelled");
            await (callsRollback ? transaction.RollbackAsync(Ct) : Task.CompletedTask);
        }
        Db.Add(new Invoice());

        Exception? refusal = await Xunit.Record.ExceptionAsync(() => Db.SaveChangesAsync(Ct));

        (refusal?.Message.Contains("ChangeTracker.Clear", StringComparison.Ordinal)).ShouldBe(callsRollback ? null : true);
        (await Db.Set<OutboxRecord>().CountAsync(Ct)).ShouldBe(0);
    }

    [Fact]
    public async Task A_commit_publishes_no_record_whose_entity_is_unsaved()
    {
        await using IDbContextTransaction transaction = await Db.Database.BeginTransactionAsync(Ct);
        Db.Place("ann", 1);

        (await Should.ThrowAsync<InvalidOperationException>(transaction.CommitAsync(Ct))).Message.ShouldContain("Call SaveChanges");

        await Db.SaveChangesAsync(Ct);
        await transaction.CommitAsync(Ct);
        (await Db.Orders.CountAsync(Ct), await Db.Set<OutboxRecord>().CountAsync(Ct)).ShouldBe((1, 1));
    }

    [Fact]
    public async Task Without_savepoints_a_failed_save_ends_its_transaction()
    {
        Db.Database.AutoSavepointsEnabled = false;
        await using IDbContextTransaction transaction = await Db.Database.BeginTransactionAsync(Ct);
        Hooks.After(Insert, () => throw new FormatException());
        await Should.ThrowAsync<DbUpdateException>(PlaceAsync(1));

        (await Should.ThrowAsync<InvalidOperationException>(Db.SaveChangesAsync(Ct))).Message.ShouldContain("Roll it back");
        Db.ChangeTracker.Clear();
        await Should.ThrowAsync<InvalidOperationException>(transaction.CommitAsync(Ct));

        await transaction.RollbackAsync(Ct);
        await PlaceAsync(1);
        (await Db.Orders.CountAsync(Ct), await Db.Set<OutboxRecord>().CountAsync(Ct)).ShouldBe((1, 1));
    }

    [Fact]
    public async Task A_rollback_drops_only_the_records_since_its_savepoint_or_its_begin()
    {
        Db.Publish("before", "ann", "");
        await using (IDbContextTransaction undone = await Db.Database.BeginTransactionAsync(Ct))
        {
            Db.Publish("undone", "ann", "");
            await undone.RollbackAsync(Ct);
        }
        await using IDbContextTransaction transaction = await Db.Database.BeginTransactionAsync(Ct);
        foreach (string step in (string[])["kept", "first", "second"])
        {
            await transaction.CreateSavepointAsync(step, Ct);
            Db.Publish(step, "ann", "");
        }

        await transaction.RollbackToSavepointAsync("first", Ct);
        await transaction.CommitAsync(Ct);

        (await Db.Set<OutboxRecord>().OrderBy(row => row.Number).Select(row => row.Topic).ToListAsync(Ct)).ShouldBe(["before", "kept"]);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_transaction_cannot_commit_after_the_record_of_its_statement_was_cleared(bool addsEntity, bool failsSave)
    {
        await using IDbContextTransaction transaction = await Db.Database.BeginTransactionAsync(Ct);
        await Db.Orders.ExecuteDeleteAsync(Ct);
        Db.Publish("orders", "ann", "cancelled");
        if (addsEntity)
        {
            Db.Add(new Invoice());
        }
        if (failsSave)
        {
            Hooks.After(Insert, () => throw new FormatException());
            await Should.ThrowAsync<DbUpdateException>(Db.SaveChangesAsync(Ct));
        }

        Db.ChangeTracker.Clear();

        (await Should.ThrowAsync<InvalidOperationException>(transaction.CommitAsync(Ct))).Message.ShouldContain("ChangeTracker.Clear");
    }

    [Fact]
    public async Task A_transaction_can_repeat_work_whose_record_was_cleared_with_its_entity()
    {
        await using IDbContextTransaction transaction = await Db.Database.BeginTransactionAsync(Ct);
        Hooks.After(Insert, () => throw new FormatException());
        await Should.ThrowAsync<DbUpdateException>(PlaceAsync(1));

        Db.ChangeTracker.Clear();
        await PlaceAsync(1);
        await transaction.CommitAsync(Ct);

        (await Db.Orders.CountAsync(Ct), await Db.Set<OutboxRecord>().CountAsync(Ct)).ShouldBe((1, 1));
    }

    [Fact]
    public async Task Publishing_in_the_middle_of_an_edit_makes_EF_detect_no_changes()
    {
        await PlaceAsync(1);
        await using IDbContextTransaction transaction = await Db.Database.BeginTransactionAsync(Ct);
        int detections = 0;
        Db.ChangeTracker.DetectingAllChanges += (_, _) => detections++;

        Db.Publish("orders", "ann", "moved");

        detections.ShouldBe(0);
    }

    [Fact]
    public async Task A_savepoint_is_refused_if_a_record_may_belong_before_or_after_it()
    {
        await using IDbContextTransaction transaction = await Db.Database.BeginTransactionAsync(Ct);
        await Db.Orders.ExecuteDeleteAsync(Ct);
        Db.Publish("orders", "ann", "cancelled");
        Db.Add(new Invoice());

        (await Should.ThrowAsync<InvalidOperationException>(transaction.CreateSavepointAsync("s", Ct))).Message.ShouldContain("Call SaveChanges");
    }

    [Theory]
    [InlineData("the same save", 1)]
    [InlineData("detach", 0)]
    [InlineData("publish again", 0)]
    public async Task The_records_of_a_failed_save_follow_only_with_the_same_save(string next, int records)
    {
        Hooks.After(Insert, () => throw new FormatException());
        Order order = Db.Place("ann", 1);
        await Should.ThrowAsync<DbUpdateException>(Db.SaveChangesAsync(Ct));
        Db.Entry(order).State = next == "detach" ? EntityState.Detached : EntityState.Added;
        if (next == "publish again")
        {
            Db.Publish("orders", "ann", order);
        }

        Exception? refusal = await Xunit.Record.ExceptionAsync(() => Db.SaveChangesAsync(Ct));

        (refusal is InvalidOperationException, await Db.Set<OutboxRecord>().CountAsync(Ct)).ShouldBe((records == 0, records));
    }
}
