using Microsoft.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore;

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
}
