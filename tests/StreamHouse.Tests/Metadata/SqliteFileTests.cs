using System.Buffers.Binary;
using Microsoft.Data.Sqlite;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metadata;

/// <summary>Failures of a SQLite file, and how its writer batches transactions.</summary>
public sealed class SqliteFileTests : IDisposable
{
    private readonly TemporaryMetadataFile _file = new();

    public void Dispose() => _file.Dispose();

    [Fact]
    public async Task Everything_is_there_after_opening_again()
    {
        Guid cluster;
        TopicDescription topic = Topic("kept");
        await using (SqlMetadataStore store = await OpenAsync())
        {
            (cluster, bool created) = await store.GetOrCreateClusterAsync(Guid.NewGuid(), Ct);
            created.ShouldBeTrue();
            await store.CreateTopicAsync(topic, Ct);
            (await store.AllocateProducerIdsAsync(100, Ct)).ShouldBe(1);
        }

        await using SqlMetadataStore again = await OpenAsync();
        (await again.GetOrCreateClusterAsync(Guid.NewGuid(), Ct)).ShouldBe((cluster, false));
        (await again.ListTopicsAsync(Ct)).ShouldHaveSingleItem().Id.ShouldBe(topic.Id);
        (await again.AllocateProducerIdsAsync(1, Ct)).ShouldBe(101);
    }

    // Connections that close in any order leave the log in about one round of 150.
    [Fact]
    [Long("It repeats a rare race 600 times.")]
    public async Task A_closed_store_leaves_no_write_ahead_log()
    {
        for (int round = 0; round < 600; round++)
        {
            await using (SqlMetadataStore store = await OpenAsync())
            {
                await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => store.ListTopicsAsync(Ct)));
            }
            File.Exists($"{_file.Path}-wal").ShouldBeFalse($"round {round}");
        }
    }

    [Fact]
    public async Task Metadata_of_an_older_version_is_completed()
    {
        await using (SqlMetadataStore store = await OpenAsync())
        {
            foreach (string name in new[] { "a", "b", "c" })
            {
                await store.CreateTopicAsync(Topic(name), Ct);
            }
            string[] added =
            [
                "partition_leases.compacted_offset", "segments.tombstones_since", "partition_leases.verdicts", "group_offsets.turn",
                "consumer_groups.partition_epochs",
                "cluster.identity", "cluster.lost_changes", "cluster.timeline", "cluster.quiet_since", "cluster.stopped_milestone",
                "cluster.take_over", "cluster.taker", "cluster.taker_until",
                "cluster.milestone", "consumer_groups.membership", "segments.codecs", "segments.uncompressed_length",
                "partition_leases.state_slices", "partition_leases.changed", "partition_leases.successor", "partition_leases.reserved_until",
                "partition_leases.preferred_agent", "topics.changed", "sessions.capacity", "sessions.program_version", "sessions.draining",
                "sessions.alone", "sessions.steady_since", "sessions.object_written_at", "sessions.unreachable",
                "sessions.shared_settings", "segments.level", "segments.committed_at", "sessions.fault",
                "sessions.knows_transactions", "partition_leases.open_transactions", "partition_leases.aborted_end_offset",
                "segments.producers", "objects.shared_until", "sessions.reads_references", "sessions.sends_secret", "sessions.broker_ids",
                "partition_leases.replicas", "partition_leases.replicas_revision", "partition_leases.raft_term", "sessions.knows_quorums",
                "sessions.holder_id", "sessions.knows_checkpoints", "topics.kept_in", "topics.last_epoch", "topics.origin", "partition_leases.own_from",
                "partition_leases.gate", "partition_leases.gate_turn", "group_offsets.copied", "sessions.knows_regions",
                "sessions.knows_queues", "sessions.knows_elasticity", "sessions.is_cold", "sessions.load_report", "sessions.load_reported_at",
                "partition_leases.balanced_agent",
            ];
            string[] undo =
            [
                "DROP VIEW partitions", "DROP INDEX topics_changed", "DROP INDEX topics_deleted_name", "DROP INDEX partition_leases_changed",
                "DELETE FROM partition_leases WHERE group_id = 2", "DROP TABLE deleted_groups", "DROP TABLE membership", "DROP TABLE agents",
                "DROP TABLE cluster_settings", "DROP INDEX objects_deleted", "DROP TABLE maintenance",
                "DROP TABLE transactional_ids", "DROP TABLE staged_offsets", "DROP TABLE aborted_transactions",
                "DROP TABLE topic_usage", "DROP TABLE usage_reports", "DROP INDEX objects_shared", "DROP TABLE access_rules",
                "DROP TABLE access_version", "DROP TABLE broker_ids", "DROP TABLE replayed_objects", "DROP TABLE replica_holders",
                "DROP TABLE raft_cluster", "DROP TABLE raft_nodes", "DROP TABLE object_copies", "DROP TABLE control_objects",
                "DROP TABLE splits", "DROP TABLE balance_steps", "DROP TABLE registry", "DROP TABLE registry_documents",
                "DROP TABLE queue_groups", "DROP TABLE queue_partitions", "DROP TABLE queue_pages",
                "DROP TABLE holds", "DROP TABLE recovery", "DROP TABLE mirror_patterns", .. MirrorSql.Tables.Select(table => $"DROP TABLE {table}"),
                .. added.Select(column => column.Split('.')).Select(c => $"ALTER TABLE {c[0]} DROP COLUMN {c[1]}"),
                "INSERT INTO consumer_groups (group_id, generation, protocol_type) VALUES ('g', 3, 'consumer')",
                "DELETE FROM schema_version WHERE version >= 4",
            ];
            foreach (string statement in undo)
            {
                await store.Executor.WriteAsync(s => s.Execute(statement), Ct);
            }
        }

        await using (SqlMetadataStore upgraded = await OpenAsync())
        {
            (await upgraded.ListDeletedGroupsAsync(Ct)).ShouldBe([new DeletedGroup(2, null)]);
            (await upgraded.FindGroupAsync("g", Ct)).ShouldBe(new StoredGroup("g", 3, "consumer", null));
            (await upgraded.ListMembersAsync(Ct)).ShouldBeEmpty();
            ClusterChanges changes = await upgraded.ReadChangesAsync(0, Ct);
            changes.Topics.Select(t => t.Name).ShouldBe(["a", "b", "c"]);
            changes.Leases.Count.ShouldBe(2);
            (await upgraded.Executor.ReadAsync(s => s.Scalar("SELECT count(*) FROM partitions"), Ct)).ShouldBe(2);
            await upgraded.Executor.WriteAsync(s => s.Execute("DELETE FROM partition_leases WHERE group_id = 3"), Ct);
        }
        await using SqlMetadataStore again = await OpenAsync();
        (await again.ListDeletedGroupsAsync(Ct)).ShouldBe([new DeletedGroup(2, null)], "a lease lost after the upgrade does not count as deleted");
    }

    [Fact]
    public async Task Settings_stored_by_an_older_version_are_loaded()
    {
        const string Stored = """{"cleanup.policy":"delete","compression.type":"gzip","flush.messages":"1","message.format.version":"anything at all"}""";
        await using (SqlMetadataStore store = await OpenAsync())
        {
            await store.CreateTopicAsync(Topic("old"), Ct);
            await store.Executor.WriteAsync(s => s.Execute("UPDATE topics SET config = @config", ("@config", Stored)), Ct);
        }
        await using SqlMetadataStore again = await OpenAsync();

        TopicConfig config = (await again.ListTopicsAsync(Ct)).ShouldHaveSingleItem().Config;

        config["message.format.version"].ShouldBe("anything at all");
        config.Overrides.Count.ShouldBe(4);
    }

    [Fact]
    public async Task Newer_schema_is_refused_naming_both_versions()
    {
        await using (SqlMetadataStore store = await OpenAsync())
        {
            await store.Executor.WriteAsync(s => s.Execute("INSERT INTO schema_version (version, applied_at) VALUES (99, 0)"), Ct);
        }

        BrokerException refused = await Should.ThrowAsync<BrokerException>(OpenAsync);
        refused.Code.ShouldBe(BrokerErrorCode.StorageFailed);
        refused.Message.ShouldContain(_file.Path);
        refused.Message.ShouldContain("schema version 99");
        refused.Message.ShouldContain($"up to {Migrations.Current}");
    }

    [Fact]
    public async Task File_that_is_no_database_is_damaged_by_name()
    {
        byte[] noise = new byte[8192];
        new Random(1).NextBytes(noise);
        await File.WriteAllBytesAsync(_file.Path, noise, Ct);

        BrokerException damaged = await Should.ThrowAsync<BrokerException>(OpenAsync);
        damaged.Code.ShouldBe(BrokerErrorCode.DataDamaged);
        damaged.Message.ShouldContain(_file.Path);
        (await File.ReadAllBytesAsync(_file.Path, Ct)).ShouldBe(noise, "the file must not be changed");
    }

    [Fact]
    public async Task Damaged_pages_are_reported_by_name()
    {
        await using (SqlMetadataStore store = await OpenAsync())
        {
            await store.CreateTopicAsync(Topic("t"), Ct);
        }
        byte[] bytes = await File.ReadAllBytesAsync(_file.Path, Ct);
        bytes.AsSpan(4096).Fill(0xA5);
        await File.WriteAllBytesAsync(_file.Path, bytes, Ct);

        BrokerException damaged = await Should.ThrowAsync<BrokerException>(async () =>
        {
            await using SqlMetadataStore store = await OpenAsync();
            await store.ListTopicsAsync(Ct);
        });
        damaged.Code.ShouldBe(BrokerErrorCode.DataDamaged);
        damaged.Message.ShouldContain(_file.Path);
    }

    [Fact]
    public async Task After_a_failed_sync_nothing_is_written_any_more_and_the_store_says_so()
    {
        const int IoError = 10;
        const int SyncFailed = 1034;
        await using SqlMetadataStore store = await OpenAsync();
        store.Failed.IsCompleted.ShouldBeFalse();

        await Should.ThrowAsync<MetadataUnavailableException>(
            store.Executor.WriteAsync<int>(_ => throw new SqliteException("disk I/O error, says the test", IoError, SyncFailed), Ct));

        (await store.Failed.WaitAsync(Eventually.Limit, Ct)).Message.ShouldContain("says the test");
        (await Should.ThrowAsync<MetadataUnavailableException>(() => store.CreateTopicAsync(Topic("late"), Ct))).Message
            .ShouldContain("sync of it failed");
        (await store.ListTopicsAsync(Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Check_changes_the_file()
    {
        await using SqlMetadataStore store = await OpenAsync();
        await store.GetOrCreateClusterAsync(Guid.NewGuid(), Ct);

        await store.CheckAsync(Ct);
        await store.CheckAsync(Ct);

        (await store.Executor.ReadAsync(s => s.Scalar("SELECT checks FROM cluster"), Ct)).ShouldBe(2);
    }

    [Fact]
    [Full]
    public async Task Full_disk_is_a_clear_error_and_space_heals_it()
    {
        string folder = Directory.CreateTempSubdirectory("streamhouse-full-").FullName;
        try
        {
            Assert.SkipUnless(SmallDisk.TryMount(folder, "2m"), "mounting a small file system needs root");
            string ballast = Path.Combine(folder, "ballast");
            await using SqlMetadataStore store =
                await SqlMetadataStore.OpenSqliteAsync(new SqliteOptions { Path = Path.Combine(folder, "metadata.db") }, TimeProvider.System, Ct);
            await store.CreateTopicAsync(Topic("before"), Ct);
            SmallDisk.Fill(ballast);

            BrokerException full = await Should.ThrowAsync<BrokerException>(async () =>
            {
                for (int i = 0; i < 1000; i++)
                {
                    await store.CreateTopicAsync(Topic($"during-{i}"), Ct);
                }
            });
            full.Code.ShouldBe(BrokerErrorCode.NoSpace);
            full.Message.ShouldContain("metadata.db");
            int topics = (await store.ListTopicsAsync(Ct)).Count;

            File.Delete(ballast);
            await store.CreateTopicAsync(Topic("after"), Ct);
            (await store.ListTopicsAsync(Ct)).Count.ShouldBe(topics + 1);
        }
        finally
        {
            SmallDisk.Unmount(folder);
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public async Task Writes_that_wait_share_one_commit_and_a_refused_one_takes_no_other_with_it()
    {
        await using SqlMetadataStore store = await OpenAsync();
        await store.CreateTopicAsync(Topic("taken"), Ct);
        int before = CountCommits();
        using ManualResetEventSlim release = new();
        Task held = HoldWriterAsync(store, release);
        List<Task<long>> ids = [];
        for (int i = 0; i < 50; i++)
        {
            ids.Add(store.AllocateProducerIdsAsync(1, Ct));
        }
        Task refused = store.CreateTopicAsync(Topic("taken"), Ct);
        Task created = store.CreateTopicAsync(Topic("new"), Ct);
        release.Set();

        await held;
        (await Task.WhenAll(ids)).ShouldBe(Enumerable.Range(1, 50).Select(i => (long)i));
        (await Should.ThrowAsync<BrokerException>(() => refused)).Code.ShouldBe(BrokerErrorCode.TopicAlreadyExists);
        await created;
        (await store.ListTopicsAsync(Ct)).Select(t => t.Name).ShouldBe(["new", "taken"]);
        (CountCommits() - before).ShouldBe(1, "all waiting writes share one commit");
    }

    [Fact]
    public void Deleted_rows_leave_nothing_in_the_file()
    {
        using (SqlSession session = SqliteConnections.OpenWriter(_file.Options, TimeProvider.System))
        {
            session.ExecuteOnce("CREATE TABLE secrets (text TEXT)");
            session.ExecuteOnce("INSERT INTO secrets VALUES ('kept-credential'), ('removed-credential')");
            session.ExecuteOnce("DELETE FROM secrets WHERE text LIKE 'removed%'");
        }

        string bytes = File.ReadAllText(_file.Options.Path, System.Text.Encoding.Latin1);

        (bytes.Contains("kept-credential"), bytes.Contains("removed-credential")).ShouldBe((true, false));
    }

    [Fact]
    public async Task Queue_is_bounded_and_closing_refuses_who_waits_for_a_place()
    {
        SqlMetadataStore store = await SqlMetadataStore.OpenSqliteAsync(_file.Options with { QueueRequestsMax = 2 }, TimeProvider.System, Ct);
        using ManualResetEventSlim release = new();
        Task held = HoldWriterAsync(store, release);
        List<Task<long>> writes = [];
        for (int i = 0; i < 5; i++)
        {
            writes.Add(store.AllocateProducerIdsAsync(1, Ct));
        }
        ValueTask closed = store.DisposeAsync();
        release.Set();

        await held;
        await closed;
        await Task.WhenAll(writes).ContinueWith(_ => { }, TaskScheduler.Default);
        writes.Count(w => w.IsCompletedSuccessfully).ShouldBe(2);
        writes.Where(w => w.IsFaulted).ShouldAllBe(w => w.Exception!.InnerException is MetadataUnavailableException);
        await Should.ThrowAsync<MetadataUnavailableException>(() => store.AllocateProducerIdsAsync(1, Ct));
    }

    [Fact]
    public async Task Write_cancelled_while_it_waits_never_happens()
    {
        await using SqlMetadataStore store = await OpenAsync();
        using ManualResetEventSlim release = new();
        using CancellationTokenSource cancel = new();
        Task held = HoldWriterAsync(store, release);
        Task<long> write = store.AllocateProducerIdsAsync(10, cancel.Token);
        await cancel.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => write);
        release.Set();

        await held;
        (await store.AllocateProducerIdsAsync(1, Ct)).ShouldBe(1);
    }

    private Task<SqlMetadataStore> OpenAsync() => SqlMetadataStore.OpenSqliteAsync(_file.Options, TimeProvider.System, Ct);

    /// <summary>Blocks the writer's thread until released. Returns once the thread is blocked.</summary>
    private static Task HoldWriterAsync(SqlMetadataStore store, ManualResetEventSlim release)
    {
        using ManualResetEventSlim running = new();
        Task held = store.Executor.WriteAsync(
            _ =>
            {
                running.Set();
                release.Wait(Ct);
                return true;
            },
            Ct);
        running.Wait(Ct);
        return held;
    }

    // In the write-ahead log, the last frame of each commit has the database size in pages, https://www.sqlite.org/fileformat.html#walformat
    private int CountCommits()
    {
        using FileStream log = new(_file.Path + "-wal", FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        byte[] wal = new byte[log.Length];
        log.ReadExactly(wal);
        int page = BinaryPrimitives.ReadInt32BigEndian(wal.AsSpan(8));
        int commits = 0;
        for (int at = 32; at + 24 + page <= wal.Length; at += 24 + page)
        {
            commits += BinaryPrimitives.ReadInt32BigEndian(wal.AsSpan(at + 4)) == 0 ? 0 : 1;
        }
        return commits;
    }

    private static TopicDescription Topic(string name) =>
        new(new TopicId(Guid.NewGuid()), name, 1, Durability.Local, TopicConfig.Default, DateTimeOffset.UnixEpoch);
}
