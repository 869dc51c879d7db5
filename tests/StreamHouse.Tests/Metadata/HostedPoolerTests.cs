using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Metadata;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metadata;

/// <summary>A hosted database that refuses a function, behind a pooler. Every call is a transaction there, which the refusal must not end.</summary>
[Full]
public sealed class HostedPoolerTests
{
    // The check of the stores reads the owner first. So does a running server after a lock timeout, which makes it try the functions again.
    [Fact]
    public async Task The_owner_can_be_read_before_any_write()
    {
        string direct = await PostgresServer.CreateDatabaseAsync();
        DatabaseUrl database = DatabaseUrl.Parse(direct);
        await PostgresServer.QueryAsync(
            direct,
            $"""
            CREATE SCHEMA hosted;
            CREATE FUNCTION hosted.pg_current_wal_lsn() RETURNS pg_lsn LANGUAGE plpgsql AS $$ BEGIN RAISE 'not here' USING ERRCODE = '55000'; END $$;
            ALTER DATABASE {database.Database} SET search_path = public, hosted, pg_catalog
            """);
        await using Pooler pooler = await Pooler.StartAsync(database.Hosts[0].Port);
        await using (SqlMetadataStore first = await OpenAsync())
        {
            await first.GetOrCreateClusterAsync(Guid.NewGuid(), Ct);
        }
        await using SqlMetadataStore store = await OpenAsync();

        OwnerState state = (await store.ReadOwnerAsync(null, Ct)).ShouldNotBeNull();

        (state.IsSameDatabase, state.Timeline).ShouldBe((true, 0L));

        Task<SqlMetadataStore> OpenAsync() => SqlMetadataStore.OpenPostgresAsync(
            new PostgresOptions { Url = pooler.Url(database.Database) }, NullLogger<SqlMetadataStore>.Instance, Ct);
    }

    // A pooler can move a connection to a standby. The functions stand in for that: they behave as they do during recovery.
    [Fact]
    public async Task A_standby_does_not_end_the_reading_of_the_timeline()
    {
        string direct = await PostgresServer.CreateDatabaseAsync();
        DatabaseUrl database = DatabaseUrl.Parse(direct);
        await PostgresServer.QueryAsync(
            direct,
            $"""
            CREATE SCHEMA hosted;
            CREATE TABLE hosted.recovery ();
            CREATE FUNCTION hosted.pg_is_in_recovery() RETURNS boolean LANGUAGE sql AS 'SELECT EXISTS (SELECT FROM hosted.recovery)';
            CREATE FUNCTION hosted.pg_current_wal_lsn() RETURNS pg_lsn LANGUAGE plpgsql AS $$ BEGIN
                IF hosted.pg_is_in_recovery() THEN RAISE 'recovery is in progress' USING ERRCODE = '55000'; END IF;
                RETURN pg_catalog.pg_current_wal_lsn();
            END $$;
            ALTER DATABASE {database.Database} SET search_path = public, hosted, pg_catalog
            """);
        await using SqlMetadataStore store =
            await SqlMetadataStore.OpenPostgresAsync(new PostgresOptions { Url = direct }, NullLogger<SqlMetadataStore>.Instance, Ct);
        await store.GetOrCreateClusterAsync(Guid.NewGuid(), Ct);
        PostgresIdentity identity = new();

        long[] timelines = await store.Executor.WriteAsync(
            session =>
            {
                session.ExecuteOnce("INSERT INTO hosted.recovery DEFAULT VALUES");
                long onStandby = ReadTimeline(session);
                session.ExecuteOnce("DELETE FROM hosted.recovery");
                return new[] { onStandby, ReadTimeline(session) };
            },
            Ct);

        timelines.ShouldBe([0, 1]);

        long ReadTimeline(SqlSession session) =>
            identity.Read(session, isInTransaction: true, columns => session.Query($"SELECT {columns}", row => row.Long(3)))![0];
    }
}
