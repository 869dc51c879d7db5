using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metadata;

/// <summary>How the store uses a server that it shares with others. The clock is the server's.</summary>
[Full]
public sealed class PostgresRuleTests : IAsyncLifetime
{
    private const string Ours = "FROM pg_stat_activity WHERE application_name = 'streamhouse' AND datname = current_database()";

    private string _database = "";
    private SqlMetadataStore _store = null!;

    public async ValueTask InitializeAsync()
    {
        _database = await PostgresServer.CreateDatabaseAsync();
        await OpenAsync();
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task Of_two_topics_with_one_name_that_are_created_at_once_one_exists()
    {
        bool[] created = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(async () =>
        {
            try
            {
                await CreateTopicAsync("t");
                return true;
            }
            catch (BrokerException e) when (e.Code == BrokerErrorCode.TopicAlreadyExists)
            {
                return false;
            }
        })));

        created.Count(c => c).ShouldBe(1);
    }

    [Fact]
    public async Task An_agent_that_several_processes_number_at_once_has_one_number() =>
        (await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(() => _store.NumberAgentAsync("a", Ct))))).Distinct().Count().ShouldBe(1);

    [Fact]
    public async Task A_call_survives_a_lock_timeout_and_a_lost_connection()
    {
        await _store.DisposeAsync();
        await OpenAsync(";Options=-c lock_timeout=2s");
        await using NpgsqlConnection other = await LockMembershipAsync();
        Task creating = CreateTopicAsync("t");
        await EventuallyAsync($"SELECT count(*) > 0 {Ours} AND wait_event_type = 'Lock'");
        await PostgresServer.QueryAsync(_database, $"SELECT pg_terminate_backend(pid) {Ours}");
        await RealTime.PassAsync(TimeSpan.FromSeconds(2.5), Ct);
        await other.CloseAsync();

        await creating;
        (await _store.ListTopicsAsync(Ct)).Count.ShouldBe(1);
    }

    [Fact]
    public async Task A_commit_of_an_object_survives_a_lock_timeout()
    {
        await _store.DisposeAsync();
        await OpenAsync(";Options=-c lock_timeout=2s");
        TopicPartition partition = new(await CreateTopicAsync("t"), 0);
        Guid me = Guid.NewGuid();
        await _store.RegisterSessionAsync(new Session(me, "a", new Dictionary<string, string>()), TimeSpan.FromMinutes(1), Ct);
        await _store.TakeLeasesAsync(me, [new HeldLease(partition, 0)], Ct);
        await using NpgsqlConnection other = await LockAsync("partition_leases");
        SliceCommit slice = new(partition, 1, 0, 5, 0, 10, 1000, 5, [new(1, 0)]);
        Task<IReadOnlyList<SliceOutcome>> commit = _store.CommitAsync(new ObjectCommit(Guid.NewGuid(), "key", 100, me, [slice]), Ct);
        await RealTime.PassAsync(TimeSpan.FromSeconds(2.5), Ct);
        await other.CloseAsync();

        (await commit).ShouldBe([SliceOutcome.Committed]);
    }

    [Fact]
    public async Task Connections_are_few_and_statements_have_a_time_limit()
    {
        await using NpgsqlConnection other = await LockMembershipAsync();
        Task[] creating = [.. Enumerable.Range(0, 30).Select(i => CreateTopicAsync($"t{i}"))];
        await EventuallyAsync($"SELECT count(*) = 8 {Ours} AND wait_event_type = 'Lock'");
        await other.CloseAsync();
        await Task.WhenAll(creating);

        (await PostgresServer.QueryAsync(_database, $"SELECT count(*) {Ours}")).ShouldBe(8L);
        string[] limits = await ((PostgresExecutor)_store.Executor).ReadAsync(
            s => s.Query(
                """
                SELECT current_setting(s)
                  FROM unnest(ARRAY['statement_timeout', 'lock_timeout', 'idle_in_transaction_session_timeout', 'synchronous_commit']) s
                """,
                row => row.Text(0)).ToArray(),
            Ct);
        limits.ShouldBe(["45s", "15s", "45s", "on"]);
    }

    [Fact]
    public async Task Slow_reads_do_not_delay_writes()
    {
        using ManualResetEventSlim isRead = new();
        Task[] reads = [.. Enumerable.Range(0, 8).Select(_ => _store.Executor.ReadAsync(_ => isRead.Wait(Timeout.Infinite), Ct))];
        try
        {
            await _store.Executor.WriteAsync(_ => true, Ct).WaitAsync(Eventually.Limit, Ct);
        }
        finally
        {
            isRead.Set();
            await Task.WhenAll(reads);
        }
    }

    // A transaction would end with COMMIT each time. A worker's own look at the server can follow any call, so one try is not enough.
    [Fact]
    public async Task A_look_for_changes_is_one_statement()
    {
        long version = (await _store.ReadChangesAsync(0, Ct)).Version;

        List<string> last = [];
        for (int look = 0; look < 10; look++)
        {
            await _store.ReadChangesAsync(version, Ct);
            last.Add((string)(await PostgresServer.QueryAsync(_database, $"SELECT query {Ours} ORDER BY query_start DESC LIMIT 1"))!);
        }

        last.ShouldContain(statement => statement.Contains("FROM membership", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_database_that_has_lost_changes_is_no_longer_trusted()
    {
        long version = (await _store.ReadChangesAsync(0, Ct)).Version;
        await CreateTopicAsync("t");
        long later = (await _store.ReadChangesAsync(version, Ct)).Version;
        await PostgresServer.QueryAsync(_database, $"UPDATE membership SET version = {version}");

        (await Should.ThrowAsync<MetadataUnavailableException>(() => _store.ReadChangesAsync(later, Ct))).Message.ShouldContain("lost changes");
        (await _store.Failed.WaitAsync(Eventually.Limit, Ct)).Message.ShouldContain("lost changes");
    }

    // Such updates touch neither an index nor another page, so commits stay fast however many partitions there are.
    [Fact]
    public async Task Rows_that_change_often_are_updated_in_place()
    {
        const int Partitions = 300;
        Guid me = Guid.NewGuid();
        TopicId topic = await CreateTopicAsync("t", Partitions);
        await _store.RegisterSessionAsync(new Session(me, "a", new Dictionary<string, string>()), TimeSpan.FromMinutes(1), Ct);
        await _store.TakeLeasesAsync(me, [.. Enumerable.Range(0, Partitions).Select(p => new HeldLease(new(topic, p), 0))], Ct);
        await CommitAsync(0);

        // The server counts when a connection ends.
        await _store.DisposeAsync();
        await EventuallyAsync($"SELECT count(*) = 0 {Ours}");
        await PostgresServer.QueryAsync(_database, "VACUUM FULL");
        await PostgresServer.QueryAsync(_database, "SELECT pg_stat_reset()");
        await OpenAsync();

        await CommitAsync(5);
        await _store.RenewSessionAsync(me, TimeSpan.FromMinutes(1), SessionReport.None, Ct);

        await _store.DisposeAsync();
        await EventuallyAsync($"SELECT sum(n_tup_upd) > {Partitions} FROM pg_stat_user_tables");
        (await PostgresServer.QueryAsync(_database, "SELECT sum(n_tup_upd - n_tup_hot_upd)::bigint FROM pg_stat_user_tables")).ShouldBe(0L);

        async Task CommitAsync(long from)
        {
            SliceCommit[] slices = [.. Enumerable.Range(0, Partitions)
                .Select(p => new SliceCommit(new(topic, p), 1, from, from + 5, 0, 10, 1000, 5, [new(1, 0)]))];
            (await _store.CommitAsync(new ObjectCommit(Guid.NewGuid(), "key", 100, me, slices), Ct)).ShouldAllBe(o => o == SliceOutcome.Committed);
        }
    }

    private async Task OpenAsync(string more = "") =>
        _store = await SqlMetadataStore.OpenPostgresAsync(
            new PostgresOptions { Url = _database + more, CallTimeout = TimeSpan.FromSeconds(45) }, NullLogger<SqlMetadataStore>.Instance, Ct);

    private Task<NpgsqlConnection> LockMembershipAsync() => LockAsync("membership");

    private async Task<NpgsqlConnection> LockAsync(string table)
    {
        NpgsqlConnection connection = new(_database + ";Pooling=false");
        await connection.OpenAsync(Ct);
        await using NpgsqlCommand command = new($"BEGIN; SELECT 1 FROM {table} FOR UPDATE", connection);
        await command.ExecuteNonQueryAsync(Ct);
        return connection;
    }

    private Task EventuallyAsync(string condition) =>
        Eventually.TrueAsync(async () => await PostgresServer.QueryAsync(_database, condition) is true, condition);

    private async Task<TopicId> CreateTopicAsync(string name, int partitions = 1)
    {
        TopicId id = new(Guid.NewGuid());
        await _store.CreateTopicAsync(
            new TopicDescription(id, name, partitions, Durability.Object, TopicConfig.Default, DateTimeOffset.UnixEpoch), Ct);
        return id;
    }
}
