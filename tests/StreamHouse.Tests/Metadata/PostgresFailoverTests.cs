using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metadata;

/// <summary>A primary with a standby, both real.</summary>
[Full]
public sealed class PostgresFailoverTests : IAsyncLifetime
{
    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"streamhouse-postgres-{Guid.NewGuid():N}");
    private int _primary;
    private int _standby;

    private string Primary => Path.Combine(_folder, "primary");

    private string Standby => Path.Combine(_folder, "standby");

    public async ValueTask InitializeAsync()
    {
        _primary = new Uri(await PostgresServer.ScriptAsync("start", Primary, "", "synchronous_standby_names=standby")).Port;
        _standby = new Uri(await PostgresServer.ScriptAsync("standby", Standby, $"{_primary}")).Port;
        await UntilReplicatedAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await PostgresServer.ScriptAsync("remove", Primary);
        await PostgresServer.ScriptAsync("remove", Standby);
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_store_follows_the_primary_and_refuses_a_former_one()
    {
        await using SqlMetadataStore store = await OpenAsync();
        await CreateTopicAsync(store, "before");
        await A_commit_without_its_standby_is_not_confirmed(store);

        await PostgresServer.ScriptAsync("stop", Primary);
        await PostgresServer.ScriptAsync("promote", Standby);
        await CreateTopicAsync(store, "after");

        // The former primary returns, and accepts changes again.
        await PostgresServer.ScriptAsync("start", Primary, $"{_primary}");
        await PostgresServer.QueryAsync(
            Connect(_standby), "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE application_name = 'streamhouse'");
        (await store.ListTopicsAsync(Ct)).Select(t => t.Name).ShouldContain("after");
        await using (SqlMetadataStore late = await OpenAsync(allowLossyFailover: true))
        {
            (await late.ListTopicsAsync(Ct)).Select(t => t.Name).ShouldContain("after");
        }

        await PostgresServer.ScriptAsync("stop", Standby);
        (await Should.ThrowAsync<MetadataUnavailableException>(() => store.ListTopicsAsync(Ct))).Message.ShouldContain("former primary");
    }

    // The first attempt may be visible although no standby has it. A retry that finds it must still wait for the standby.
    [Fact]
    [Long("It waits for real timeouts.")]
    public async Task A_commit_of_unknown_outcome_is_confirmed_only_once_a_standby_has_it()
    {
        await using SqlMetadataStore store = await OpenAsync();
        Guid me = Guid.NewGuid();
        TopicPartition partition = new(await CreateTopicAsync(store, "t"), 0);
        await store.RegisterSessionAsync(new Session(me, "a", new Dictionary<string, string>()), TimeSpan.FromMinutes(5), Ct);
        await store.TakeLeasesAsync(me, [new HeldLease(partition, 0)], Ct);
        ObjectCommit commit = new(Guid.NewGuid(), "key", 100, me, [new SliceCommit(partition, 1, 0, 5, 0, 10, 1000, 5, [new(1, 0)])]);
        await using SqlMetadataStore hasty = await OpenHastyAsync();
        await PostgresServer.ScriptAsync("stop", Standby);

        await Should.ThrowAsync<MetadataUnavailableException>(() => hasty.CommitAsync(commit, Ct));
        // The connection times out a second after the call. If it cancelled the commit, the object would be visible now.
        await RealTime.PassAsync(TimeSpan.FromSeconds(2), Ct);
        (await PostgresServer.QueryAsync(Connect(_primary), "SELECT count(*) FROM objects")).ShouldBe(0L);
        await PostgresServer.QueryAsync(
            Connect(_primary), "SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
        await Should.ThrowAsync<MetadataUnavailableException>(() => hasty.CommitAsync(commit, Ct));

        await StartStandbyAsync();
        (await store.CommitAsync(commit, Ct)).ShouldBe([SliceOutcome.Committed]);
    }

    [Fact]
    public async Task No_connection_stays_with_a_former_primary_that_still_runs()
    {
        await using SqlMetadataStore store = await OpenAsync();
        (await FindServersAsync(store)).ShouldBe([_primary, _primary]);
        await PromoteAsync();

        // All connections but one. The store may have more than two, and the next calls must use a lost one.
        const string ours = "FROM pg_stat_activity WHERE application_name = 'streamhouse'";
        await PostgresServer.QueryAsync(
            Connect(_primary), $"SELECT count(pg_terminate_backend(pid, 10000)) {ours} AND pid > (SELECT min(pid) {ours})");

        // A lost connection finds the new primary.
        await FindServersAsync(store);

        (await FindServersAsync(store)).ShouldBe([_standby, _standby]);
    }

    [Fact]
    [Long("It starts processes for a rare setting or fault.")]
    public async Task A_failover_behind_one_address_is_trusted_only_with_synchronous_replication()
    {
        using TcpProxy proxy = new(_primary);
        await using SqlMetadataStore safe = await OpenAsync(proxy);
        await using SqlMetadataStore lossy = await OpenAsync(proxy, "?options=-c%20synchronous_commit%3Dlocal");
        await PromoteAsync();
        proxy.SwitchTo(_standby);

        await CreateTopicAsync(safe, "t");
        safe.Failed.IsCompleted.ShouldBeFalse();
        await CreateTopicAsync(lossy, "u");
        (await lossy.Failed.WaitAsync(Eventually.Limit, Ct)).Message.ShouldContain("may have lost changes");
    }

    [Fact]
    [Long("It starts processes for a rare setting or fault.")]
    public async Task A_failover_behind_a_pooler_is_noticed_although_the_connection_stays()
    {
        using TcpProxy proxy = new(_primary);
        await using Pooler pooler = await Pooler.StartAsync(proxy.Port);
        PostgresOptions options = new() { Url = pooler.Url("postgres") + "?options=-c%20synchronous_commit%3Dlocal", AllowLossyFailover = true };
        await using SqlMetadataStore lossy = await SqlMetadataStore.OpenPostgresAsync(options, NullLogger<SqlMetadataStore>.Instance, Ct);
        await PromoteAsync();
        proxy.SwitchTo(_standby);

        await lossy.ListTopicsAsync(Ct);

        (await lossy.Failed.WaitAsync(Eventually.Limit, Ct)).Message.ShouldContain("may have lost changes");
    }

    // Patroni turns synchronous replication off while no standby is up.
    [Fact]
    public void A_failover_is_judged_by_the_replication_that_was_seen_last()
    {
        ManualTimeProvider clock = new();
        LogLines log = new();
        ReplicationWatch watch = new("db", clock, log.CreateLogger("test"));
        using PostgresHost host = new(DatabaseUrl.Parse(Connect(_primary)), 0, TimeSpan.FromSeconds(10));
        using PostgresConnection connection = new(host.Open().Connection, new PostgresDialect("db"));
        Commit("local");
        watch.Read(connection).ShouldBeFalse();
        watch.MayHaveLost(failovers: 1).ShouldBeTrue();

        Commit("on");
        watch.MayHaveLost(failovers: 1).ShouldBeFalse();

        Commit("local");
        watch.MayHaveLost(failovers: 0).ShouldBeFalse();
        watch.MayHaveLost(failovers: 1).ShouldBeTrue();
        log.All.Last().ShouldContain("no longer replicates synchronously");

        void Commit(string level)
        {
            connection.Query(session => session.Execute($"SET synchronous_commit = {level}"));
            clock.Advance(ReplicationWatch.Interval);
            watch.Refresh(connection);
        }
    }

    [Fact]
    [Long("It starts processes for a rare setting or fault.")]
    public async Task An_upgraded_server_is_no_former_primary()
    {
        await PromoteAsync();
        using TcpProxy proxy = new(_standby);
        await using SqlMetadataStore store = await OpenAsync(proxy);

        proxy.SwitchTo(DatabaseUrl.Parse(await PostgresServer.CreateDatabaseAsync()).Hosts[0].Port);

        (await store.Executor.QueryAsync(s => s.Scalar("SELECT CAST(1 AS bigint)"), Ct)).ShouldBe(1);
        (await store.Failed.WaitAsync(Eventually.Limit, Ct)).Message.ShouldContain("another installation");
    }

    // A standby accepts connections before it streams. And a commit with synchronous_commit=local does not wait for it.
    private Task UntilReplicatedAsync() => Eventually.TrueAsync(async () => await PostgresServer.QueryAsync(
        Connect(_primary),
        "SELECT bool_or(sync_state = 'sync' AND state = 'streaming' AND flush_lsn >= pg_current_wal_flush_lsn()) FROM pg_stat_replication") is true);

    private async Task PromoteAsync()
    {
        await UntilReplicatedAsync();
        await PostgresServer.ScriptAsync("promote", Standby);
    }

    private async Task StartStandbyAsync()
    {
        await PostgresServer.ScriptAsync("start", Standby, $"{_standby}");
        await UntilReplicatedAsync();
    }

    // On a busy machine the start itself can exceed the short timeout. A real server repeats its start, too.
    private async Task<SqlMetadataStore> OpenHastyAsync(int attempts = 5)
    {
        try
        {
            return await OpenAsync(callTimeout: TimeSpan.FromSeconds(2));
        }
        catch (MetadataUnavailableException) when (attempts > 1)
        {
            return await OpenHastyAsync(attempts - 1);
        }
    }

    // Asks on two connections at once.
    private static async Task<int[]> FindServersAsync(SqlMetadataStore store)
    {
        using CountdownEvent begun = new(2);
        return await Task.WhenAll(FindAsync(), FindAsync());

        Task<int> FindAsync()
        {
            int attempts = 0;
            return store.Executor.ReadAsync(
                session =>
                {
                    if (attempts++ == 0)
                    {
                        begun.Signal();
                    }
                    begun.Wait(Ct);
                    return (int)session.Scalar("SELECT CAST(inet_server_port() AS bigint)")!.Value;
                },
                Ct);
        }
    }

    // PostgreSQL reports success for a cancelled commit, although the standby does not have it.
    private async Task A_commit_without_its_standby_is_not_confirmed(SqlMetadataStore store)
    {
        const string Waiting = "FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
        await PostgresServer.ScriptAsync("stop", Standby);
        Task commit = CreateTopicAsync(store, "unsure");
        await Eventually.TrueAsync(async () =>
        {
            commit.IsCompleted.ShouldBeFalse();
            return await PostgresServer.QueryAsync(Connect(_primary), $"SELECT count(*) > 0 {Waiting}") is true;
        });
        await PostgresServer.QueryAsync(Connect(_primary), $"SELECT pg_cancel_backend(pid) {Waiting}");

        (await Should.ThrowAsync<MetadataUnavailableException>(() => commit)).Message.ShouldContain("without its standbys");
        await StartStandbyAsync();
    }

    private static async Task<TopicId> CreateTopicAsync(SqlMetadataStore store, string name)
    {
        TopicId id = new(Guid.NewGuid());
        await store.CreateTopicAsync(new TopicDescription(id, name, 1, Durability.Object, TopicConfig.Default, DateTimeOffset.UnixEpoch), Ct);
        return id;
    }

    private static string Connect(int port) => $"Host=127.0.0.1;Port={port};Username=streamhouse;Database=postgres";

    private static Task<SqlMetadataStore> OpenAsync(TcpProxy proxy, string parameters = "") => SqlMetadataStore.OpenPostgresAsync(
        new PostgresOptions { Url = $"postgres://streamhouse@127.0.0.1:{proxy.Port}/postgres{parameters}", AllowLossyFailover = true },
        NullLogger<SqlMetadataStore>.Instance, Ct);

    private Task<SqlMetadataStore> OpenAsync(bool allowLossyFailover = false, TimeSpan? callTimeout = null) => SqlMetadataStore.OpenPostgresAsync(
        new PostgresOptions
        {
            Url = $"postgres://streamhouse@127.0.0.1:{_standby},127.0.0.1:{_primary}/postgres", AllowLossyFailover = allowLossyFailover,
            CallTimeout = callTimeout ?? TimeSpan.FromSeconds(15),
        },
        NullLogger<SqlMetadataStore>.Instance, Ct);
}
