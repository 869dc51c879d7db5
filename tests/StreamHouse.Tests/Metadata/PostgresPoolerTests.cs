using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metadata;

/// <summary>Hosted databases and poolers, which keep part of PostgreSQL from their clients.</summary>
[Full]
public sealed class PostgresPoolerTests
{
    private const string DropsOptions = "ignore_startup_parameters=options,search_path";
    private const string RefusesOptions = "ignore_startup_parameters=extra_float_digits";

    // Two server processes serve all clients in turn, so a prepared statement or a setting of a session would reach the wrong one.
    [Theory]
    [InlineData("pool_mode=transaction", "default_pool_size=2", 100)]
    [InlineData("pool_mode=session", "default_pool_size=30", 3)]
    [Long("It keeps both cores busy for long.")]
    public async Task Servers_commit_through_PgBouncer(string mode, string size, int count)
    {
        DatabaseUrl database = DatabaseUrl.Parse(await PostgresServer.CreateDatabaseAsync());
        await using Pooler pooler = await Pooler.StartAsync(database.Hosts[0].Port, mode, size, DropsOptions, "max_client_conn=1000");

        await using BusyStores servers = new(pooler.Url(database.Database));
        await servers.AddAsync(count);
        await servers.CommitAsync(rounds: 3);

        (await PostgresServer.QueryAsync(database.Settings.ConnectionString, "SELECT count(*) FROM segments")).ShouldBe(3L * count);
    }

    [Theory]
    [InlineData("pool_mode=transaction", DropsOptions)]
    [InlineData("pool_mode=transaction", RefusesOptions)]
    [InlineData("pool_mode=session", DropsOptions)]
    [InlineData("pool_mode=session", RefusesOptions)]
    public async Task Settings_hold_in_every_kind_of_call_and_do_not_reach_other_clients(string mode, string options)
    {
        const string Settings =
            """
            SELECT string_agg(current_setting(s), ' ') FROM unnest(ARRAY['synchronous_commit', 'statement_timeout', 'lock_timeout', 'search_path']) s
            """;
        string direct = await PostgresServer.CreateDatabaseAsync();
        DatabaseUrl database = DatabaseUrl.Parse(direct);
        await PostgresServer.QueryAsync(direct, $"CREATE SCHEMA events; ALTER DATABASE {database.Database} SET synchronous_commit = off");
        await using Pooler pooler = await Pooler.StartAsync(database.Hosts[0].Port, mode, options);

        await using SqlMetadataStore store = await OpenAsync(
            pooler.Url(database.Database) + "?options=" + Uri.EscapeDataString("-c search_path=events --lock-timeout=4s"));

        (await store.Executor.WriteAsync(Read, Ct)).ShouldBe("on 10s 4s events");
        (await store.Executor.ReadAsync(Read, Ct)).ShouldBe("on 10s 4s events");
        (await store.Executor.QueryAsync(Read, Ct)).ShouldBe("on 10s 4s events");
        (await PostgresServer.QueryAsync(direct, "SELECT count(*) > 0 FROM events.schema_version")).ShouldBe(true);
        (await PostgresServer.QueryAsync($"{direct};Port={pooler.Port}", Settings)).ShouldBe("off 0 0 \"$user\", public");

        static string Read(SqlSession session) => session.Query(Settings, row => row.Text(0))[0];
    }

    [Fact]
    public async Task Statement_mode_is_refused_by_name()
    {
        DatabaseUrl database = DatabaseUrl.Parse(await PostgresServer.CreateDatabaseAsync());
        await using Pooler pooler = await Pooler.StartAsync(database.Hosts[0].Port, "pool_mode=statement");

        BrokerException error = await Should.ThrowAsync<BrokerException>(() => OpenAsync(pooler.Url(database.Database)));

        error.Message.ShouldContain("pool_mode to transaction or session");
    }

    [Fact]
    public async Task A_mistyped_option_is_refused_by_name()
    {
        string database = await PostgresServer.CreateDatabaseAsync();

        BrokerException error = await Should.ThrowAsync<BrokerException>(() => OpenAsync($"{database};Options=-c serch_path=x"));

        error.Message.ShouldContain("serch_path");
    }

    [Fact]
    public void A_pooler_that_loses_its_server_in_a_commit_leaves_the_outcome_unknown()
    {
        PostgresException lost = new("server conn crashed?", "ERROR", "ERROR", PostgresErrorCodes.ProtocolViolation);

        PostgresErrors.Translate(lost, "db", committing: true).ShouldBeOfType<MetadataUnavailableException>()
            .Message.ShouldContain("may have taken effect");
        PostgresErrors.IsTransient(lost).ShouldBeTrue();
    }

    // Aurora raises 55000. The function in the schema "hosted" hides the real one.
    [Theory]
    [InlineData("pg_current_wal_lsn", "pg_lsn", "55000")]
    [InlineData("pg_current_wal_lsn", "pg_lsn", "38000")]
    [InlineData("pg_control_system", "TABLE (system_identifier bigint)", "P0001")]
    public async Task A_database_that_refuses_a_function_of_its_history_works(string function, string result, string code)
    {
        string database = await PostgresServer.CreateDatabaseAsync();
        await PostgresServer.QueryAsync(
            database,
            $"""
            CREATE SCHEMA hosted;
            CREATE FUNCTION hosted.{function}() RETURNS {result} LANGUAGE plpgsql AS $$ BEGIN RAISE 'not here' USING ERRCODE = '{code}'; END $$;
            ALTER DATABASE {DatabaseUrl.Parse(database).Database} SET search_path = public, hosted, pg_catalog
            """);

        await using BusyStores servers = new(database);
        await servers.AddAsync(1);
        await servers.CommitAsync(rounds: 1);

        (await PostgresServer.QueryAsync(database, "SELECT count(*) FROM segments")).ShouldBe(1L);
    }

    private static Task<SqlMetadataStore> OpenAsync(string url) =>
        SqlMetadataStore.OpenPostgresAsync(new PostgresOptions { Url = url }, NullLogger<SqlMetadataStore>.Instance, Ct);
}
