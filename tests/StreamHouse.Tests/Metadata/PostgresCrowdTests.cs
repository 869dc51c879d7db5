using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metadata;

/// <summary>Many servers share the connections of one PostgreSQL.</summary>
[Full]
public sealed class PostgresCrowdTests
{
    // Each server always has eight calls in flight. So the first twelve would keep all connections.
    [Fact]
    [Long("It keeps both cores busy for long.")]
    public async Task Forty_busy_servers_join_and_commit_with_the_default_of_100_connections()
    {
        string folder = Path.Combine(Path.GetTempPath(), $"streamhouse-postgres-{Guid.NewGuid():N}");
        int port = new Uri(await PostgresServer.ScriptAsync("start", folder, "", "max_connections=100")).Port;
        try
        {
            string administrator = $"Host=127.0.0.1;Port={port};Username=streamhouse;Database=postgres";
            await PostgresServer.QueryAsync(administrator, "CREATE ROLE fleet LOGIN; GRANT CREATE ON SCHEMA public TO fleet");
            await using BusyStores servers = new($"postgres://fleet@127.0.0.1:{port}/postgres");
            using CancellationTokenSource done = new();
            List<Task> load = [];
            try
            {
                for (int i = 0; i < 40; i++)
                {
                    await servers.AddAsync(1);
                    SqlMetadataStore store = servers.All.Last();
                    load.AddRange(Enumerable.Range(0, 8).Select(_ => KeepBusyAsync(store, done.Token)));
                }
                await servers.CommitAsync(rounds: 2);
            }
            finally
            {
                await done.CancelAsync();
                await Task.WhenAll(load);
            }

            (await PostgresServer.QueryAsync(administrator, "SELECT count(*) FROM segments")).ShouldBe(80L);
        }
        finally
        {
            await PostgresServer.ScriptAsync("remove", folder);
        }
    }

    [Theory]
    [InlineData("DATABASE")]
    [InlineData("ROLE")]
    public async Task The_limit_of_a_database_or_a_user_counts_too(string limited)
    {
        string database = await PostgresServer.CreateDatabaseAsync();
        string name = DatabaseUrl.Parse(database).Database;
        await PostgresServer.QueryAsync(database, $"CREATE ROLE {name} LOGIN; ALTER {limited} {name} CONNECTION LIMIT 1");
        using PostgresHost host = new(DatabaseUrl.Parse($"{database};Username={name}"), 0, TimeSpan.FromSeconds(10));
        await Eventually.TrueAsync(async () => await PostgresServer.QueryAsync(
            $"{database};Database=postgres", $"SELECT count(*) FROM pg_stat_activity WHERE datname = '{name}'") is 0L);

        using PostgresConnection connection = new(host.Open().Connection, new PostgresDialect(name));

        connection.MeasureRoom().ShouldBe(new ConnectionRoom(Free: 0, Limit: 1));
    }

    [Fact]
    public void A_server_closes_one_connection_at_a_time_and_grows_again_when_there_is_room()
    {
        ManualTimeProvider clock = new();
        ConnectionBudget budget = new(8, clock);

        budget.Adjust(open: 8, new ConnectionRoom(9, 97));
        budget.Limit.ShouldBe(7);
        budget.Adjust(open: 7, new ConnectionRoom(15, 97));
        budget.Limit.ShouldBe(7);
        budget.Adjust(open: 2, ConnectionRoom.None);
        budget.Limit.ShouldBe(2);

        clock.Advance(TimeSpan.FromMinutes(1));
        budget.TryBeginMeasuring(open: 2, isNew: false).ShouldBeFalse("A server at rest sends no statement for this.");
        budget.MayOpen(2).ShouldBeFalse();
        budget.TryBeginMeasuring(open: 2, isNew: false).ShouldBeTrue();
        budget.Adjust(open: 2, new ConnectionRoom(50, 97));
        budget.Limit.ShouldBe(8);
    }

    private static async Task KeepBusyAsync(SqlMetadataStore store, CancellationToken done)
    {
        while (!done.IsCancellationRequested)
        {
            await store.Executor.QueryAsync(session => session.Execute("SELECT pg_sleep(0.1)"), Ct);
        }
    }
}
