using System.Globalization;
using StreamHouse.Contracts;

namespace StreamHouse.Storage.Metadata;

/// <summary>Upgrades a database to the current schema. The steps are numbered and run in order under a lock. There are no downgrades.</summary>
internal static class Migrations
{
    /// <summary>The version of a database that a migration to a fleet has closed. Older programs refuse it too, because it is so high.</summary>
    public const int Closed = 1_000_000;

    private static readonly Func<SqlDialect, string[]>[] Steps =
    [
        FirstTables, ConsumerGroups, Checks, DeletedGroups, Milestones, GroupMembers, Compression, ProducerStates, Fleet, Memberships, Drains,
        DeletedObjects, Merging, SessionFaults, Usage, References, Access, PartitionTransactions,
        TransactionalIds, Compaction, OffsetTurns, Owner, Repairs, ImplicitTransactions, BrokerIds, RaftClusters, Quorums, Checkpoints,
        Regions, Splits, Balancing, Registry, Queues, PartitionsView, ChangeIndexes,
    ];

    /// <summary>The schema version of this program.</summary>
    public static int Current => Steps.Length;

    /// <summary>The first version that counts the usage of topics.</summary>
    public static int WithUsage => Array.IndexOf(Steps, Usage) + 1;

    /// <summary>The first version that records which database owns the bucket.</summary>
    public static int WithOwner => Array.IndexOf(Steps, Owner) + 1;

    /// <summary>The first version with holds and branches.</summary>
    public static int WithCheckpoints => Array.IndexOf(Steps, Checkpoints) + 1;

    /// <summary>The first version with queues. It is that of release 0.6.0.</summary>
    public static int WithQueues => Array.IndexOf(Steps, Queues) + 1;

    /// <summary>The first version whose servers keep the <see cref="SettingJournal"/>.</summary>
    public static int WithChangeIndexes => Array.IndexOf(Steps, ChangeIndexes) + 1;

    /// <summary>The tables of the current schema.</summary>
    public static string[] TableNames(SqlDialect dialect) =>
        [.. Steps.SelectMany(step => step(dialect)).Where(sql => sql.StartsWith("CREATE TABLE ", StringComparison.Ordinal))
            .Select(sql => sql.Split(' ')[2])];

    /// <summary>Reads the version from the table <c>schema_version</c>.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.StorageFailed"/> if this program cannot use that version.</exception>
    public static int ReadVersion(SqlSession session)
    {
        SqlDialect dialect = session.Dialect;
        int found = (int)(session.Scalar("SELECT max(version) FROM schema_version") ?? 0);
        if (found == Closed)
        {
            string explanation = session.Query("SELECT explanation FROM fleet_migration", row => row.Text(0))[0];
            throw new BrokerException(BrokerErrorCode.StorageFailed, $"The metadata in {dialect.Source} is closed. {explanation}");
        }
        if (found > Current)
        {
            throw new BrokerException(BrokerErrorCode.StorageFailed, string.Create(CultureInfo.InvariantCulture,
                $"The metadata in {dialect.Source} has schema version {found}, but this program only knows up to {Current}. Upgrade it."));
        }
        return found;
    }

    /// <summary>Keeps other migrations out until the end of the transaction. An empty database has version 0.</summary>
    public static int LockAndReadVersion(SqlSession session)
    {
        session.Dialect.LockSchema(session);
        session.Execute("CREATE TABLE IF NOT EXISTS schema_version (version integer PRIMARY KEY, applied_at bigint NOT NULL)");
        return ReadVersion(session);
    }

    /// <summary>Applies the missing steps.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.StorageFailed"/> if the database has a newer version.</exception>
    public static int Apply(SqlSession session) => ApplyUpTo(session, Current);

    /// <summary>Does the same up to an earlier version, such as that of a checkpoint.</summary>
    public static int ApplyUpTo(SqlSession session, int last)
    {
        SqlDialect dialect = session.Dialect;
        int found = LockAndReadVersion(session);
        for (int version = found + 1; version <= last; version++)
        {
            foreach (string statement in Steps[version - 1](dialect))
            {
                session.ExecuteOnce(statement);
            }
            session.Execute($"INSERT INTO schema_version (version, applied_at) VALUES (@version, {dialect.Now})", ("@version", version));
        }
        return last;
    }

    // All tables store times as milliseconds since 1970, so that comparisons are the same in every database.
    private static string[] FirstTables(SqlDialect d) =>
    [
        $"""
        CREATE TABLE cluster (
            only_row integer PRIMARY KEY CHECK (only_row = 1),
            id {d.UuidType} NOT NULL,
            created_at bigint NOT NULL)
        """,
        $"""
        CREATE TABLE topics (
            id {d.UuidType} PRIMARY KEY,
            name {d.NameType} NOT NULL,
            partitions integer NOT NULL CHECK (partitions > 0),
            durability text NOT NULL CHECK (durability IN ('local', 'object')),
            config {d.JsonType} NOT NULL,
            agent_group text,
            created_at bigint NOT NULL,
            deleted_at bigint)
        """,
        "CREATE UNIQUE INDEX topics_live_name ON topics (name) WHERE deleted_at IS NULL",
        $"""
        CREATE TABLE sessions (
            incarnation {d.UuidType} PRIMARY KEY,
            agent_id text NOT NULL,
            endpoints {d.JsonType} NOT NULL,
            zone text,
            agent_group text,
            expires_at bigint){d.HotTable}
        """,
        $"""
        CREATE TABLE partition_leases (
            topic_id {d.UuidType} NOT NULL,
            partition integer NOT NULL,
            group_id bigint NOT NULL UNIQUE,
            epoch bigint NOT NULL,
            holder {d.UuidType},
            node_log {d.UuidType},
            end_offset bigint NOT NULL,
            log_start_offset bigint NOT NULL,
            PRIMARY KEY (topic_id, partition),
            CHECK (log_start_offset >= 0 AND log_start_offset <= end_offset)){d.HotTable}
        """,
        $"""
        CREATE TABLE leader_epochs (
            topic_id {d.UuidType} NOT NULL,
            partition integer NOT NULL,
            epoch bigint NOT NULL,
            start_offset bigint NOT NULL,
            PRIMARY KEY (topic_id, partition, epoch))
        """,
        $"""
        CREATE TABLE segments (
            topic_id {d.UuidType} NOT NULL,
            partition integer NOT NULL,
            base_offset bigint NOT NULL,
            end_offset bigint NOT NULL,
            epoch bigint NOT NULL,
            object_id {d.UuidType} NOT NULL,
            position bigint NOT NULL,
            length bigint NOT NULL,
            max_timestamp bigint NOT NULL,
            records bigint NOT NULL,
            PRIMARY KEY (topic_id, partition, base_offset),
            UNIQUE (object_id, topic_id, partition),
            CHECK (end_offset > base_offset))
        """,
        $"""
        CREATE TABLE objects (
            id {d.UuidType} PRIMARY KEY,
            key text NOT NULL,
            bytes bigint NOT NULL,
            state text NOT NULL CHECK (state IN ('live', 'pending_delete')),
            changed_at bigint NOT NULL,
            deleted_at bigint)
        """,
        "CREATE INDEX objects_pending ON objects (changed_at) WHERE state = 'pending_delete'",
        $"""
        CREATE TABLE group_offsets (
            group_id {d.NameType} NOT NULL,
            topic_id {d.UuidType} NOT NULL,
            partition integer NOT NULL,
            "offset" bigint NOT NULL,
            leader_epoch integer NOT NULL,
            metadata text,
            committed_at bigint NOT NULL,
            PRIMARY KEY (group_id, topic_id, partition)){d.HotTable}
        """,
        "CREATE INDEX group_offsets_topic ON group_offsets (topic_id)",
        "CREATE TABLE producer_ids (only_row integer PRIMARY KEY CHECK (only_row = 1), next_id bigint NOT NULL)",
        "INSERT INTO producer_ids (only_row, next_id) VALUES (1, 1)",
        "CREATE TABLE group_ids (only_row integer PRIMARY KEY CHECK (only_row = 1), next_id bigint NOT NULL)",
        "INSERT INTO group_ids (only_row, next_id) VALUES (1, 1)",
    ];

    // A group's offsets outlive its members. To expire them, a restarted process needs to know when the group lost its last member.
    private static string[] ConsumerGroups(SqlDialect d) =>
    [
        $"""
        CREATE TABLE consumer_groups (
            group_id {d.NameType} PRIMARY KEY,
            generation integer NOT NULL CHECK (generation > 0),
            protocol_type text NOT NULL,
            emptied_at bigint)
        """,
    ];

    // A column to update when checking that the store accepts writes.
    private static string[] Checks(SqlDialect d) => ["ALTER TABLE cluster ADD COLUMN checks bigint NOT NULL DEFAULT 0"];

    // Groups whose lease rows are gone, but whose batches may still be in a node log. Older versions did not record them, so the migration treats every
    // unknown id that was given out as deleted.
    private static string[] DeletedGroups(SqlDialect d) =>
    [
        $"CREATE TABLE deleted_groups (group_id bigint PRIMARY KEY, node_log {d.UuidType}, deleted_at bigint NOT NULL)",
        """
        INSERT INTO deleted_groups (group_id, deleted_at)
        WITH RECURSIVE given (id) AS (SELECT CAST(0 AS bigint) UNION ALL SELECT id + 1 FROM given WHERE id + 1 < (SELECT next_id FROM group_ids))
        SELECT id, 0 FROM given WHERE id > 0 AND NOT EXISTS (SELECT 1 FROM partition_leases l WHERE l.group_id = given.id)
        """,
    ];

    // Compared with the object store at startup. See Lifecycle/Milestones.
    private static string[] Milestones(SqlDialect d) => ["ALTER TABLE cluster ADD COLUMN milestone bigint NOT NULL DEFAULT 0"];

    // Whom a restarted server waits for. Groups of older versions get one member with the default session timeout of Java's consumers, 45 s.
    private static string[] GroupMembers(SqlDialect d) =>
    [
        "ALTER TABLE consumer_groups ADD COLUMN members integer NOT NULL DEFAULT 1",
        "ALTER TABLE consumer_groups ADD COLUMN session_timeout_ms bigint NOT NULL DEFAULT 45000",
    ];

    // Null for segments of older versions.
    private static string[] Compression(SqlDialect d) =>
        ["ALTER TABLE segments ADD COLUMN codecs integer", "ALTER TABLE segments ADD COLUMN uncompressed_length bigint"];

    // The older slices that complete the producer state of the newest one; see StateSlices. Null until the partition's next slice, because older
    // versions kept no list.
    private static string[] ProducerStates(SqlDialect d) => ["ALTER TABLE partition_leases ADD COLUMN state_slices text"];

    // Lets the processes of a cluster follow each other's changes. See ClusterVersion.
    private static string[] Fleet(SqlDialect d) =>
    [
        "CREATE TABLE membership (only_row integer PRIMARY KEY CHECK (only_row = 1), version bigint NOT NULL, next_node_id integer NOT NULL)",
        "INSERT INTO membership (only_row, version, next_node_id) VALUES (1, 1, 1)",
        "CREATE TABLE agents (agent_id text PRIMARY KEY, node_id integer NOT NULL UNIQUE)",
        "CREATE TABLE cluster_settings (name text PRIMARY KEY, value text NOT NULL)",
        "ALTER TABLE topics ADD COLUMN changed bigint NOT NULL DEFAULT 1",
        "DELETE FROM sessions",
        "ALTER TABLE sessions ADD COLUMN capacity integer NOT NULL DEFAULT 1",
        "ALTER TABLE sessions ADD COLUMN program_version text NOT NULL DEFAULT ''",
        "ALTER TABLE sessions ADD COLUMN shared_settings text NOT NULL DEFAULT '{}'",
        "ALTER TABLE sessions ADD COLUMN draining integer NOT NULL DEFAULT 0",
        "ALTER TABLE sessions ADD COLUMN alone integer NOT NULL DEFAULT 0",
        "ALTER TABLE sessions ADD COLUMN steady_since bigint NOT NULL DEFAULT 0",
        "ALTER TABLE sessions ADD COLUMN object_written_at bigint",
        "ALTER TABLE sessions ADD COLUMN unreachable text NOT NULL DEFAULT ''",
        "ALTER TABLE partition_leases ADD COLUMN changed bigint NOT NULL DEFAULT 1",
        $"ALTER TABLE partition_leases ADD COLUMN successor {d.UuidType}",
        "ALTER TABLE partition_leases ADD COLUMN reserved_until bigint",
        "ALTER TABLE partition_leases ADD COLUMN preferred_agent text",
    ];

    // Stores the members of a group with their assignments. Null for groups of older versions, whose members join again.
    private static string[] Memberships(SqlDialect d) =>
    [
        $"ALTER TABLE consumer_groups ADD COLUMN membership {d.BytesType}",
        "ALTER TABLE consumer_groups DROP COLUMN members",
        "ALTER TABLE consumer_groups DROP COLUMN session_timeout_ms",
    ];

    // A session ends when its process hangs. The process then gets a new one, which must drain too.
    private static string[] Drains(SqlDialect d) => ["ALTER TABLE agents ADD COLUMN draining integer NOT NULL DEFAULT 0"];

    // The rows of deleted objects stay for a month, but the collector must not read them all every minute. The old index goes first, because that
    // takes the strongest lock. Taken later, it could cause a deadlock with other servers.
    private static string[] DeletedObjects(SqlDialect d) =>
    [
        "DROP INDEX objects_pending",
        "CREATE INDEX objects_pending ON objects (changed_at) WHERE state = 'pending_delete' AND deleted_at IS NULL",
        "CREATE INDEX objects_deleted ON objects (deleted_at) WHERE deleted_at IS NOT NULL",
    ];

    // Running servers of the previous version ignore all of this. "committed_at" is null unless the slice is older than its object.
    private static string[] Merging(SqlDialect d) =>
    [
        "ALTER TABLE segments ADD COLUMN level integer NOT NULL DEFAULT 0",
        "ALTER TABLE segments ADD COLUMN committed_at bigint",
        $"CREATE TABLE maintenance (only_row integer PRIMARY KEY CHECK (only_row = 1), holder {d.UuidType}, expires_at bigint NOT NULL)",
        "INSERT INTO maintenance (only_row, expires_at) VALUES (1, 0)",
    ];

    // Lets any server tell an operator what fails in another one, without a connection to it. Sessions of older versions report nothing.
    private static string[] SessionFaults(SqlDialect d) => ["ALTER TABLE sessions ADD COLUMN fault text"];

    // Requests and traffic of each topic by hours since 1970, and the last report of each process. See ADR 0015.
    private static string[] Usage(SqlDialect d) =>
    [
        $"""
        CREATE TABLE topic_usage (
            hour bigint NOT NULL,
            topic_id {d.UuidType} NOT NULL,
            puts double precision NOT NULL,
            gets double precision NOT NULL,
            cross_zone_bytes bigint NOT NULL,
            PRIMARY KEY (hour, topic_id)){d.HotTable}
        """,
        $"CREATE TABLE usage_reports (reporter {d.UuidType} PRIMARY KEY, number bigint NOT NULL, hour bigint NOT NULL){d.HotTable}",
    ];

    // Appends by reference, see ADR 0013. "producers" is null for other slices. API servers use it only when all sessions can read it.
    private static string[] References(SqlDialect d) =>
    [
        $"ALTER TABLE segments ADD COLUMN producers {d.BytesType}",
        "ALTER TABLE objects ADD COLUMN shared_until bigint",
        "CREATE INDEX objects_shared ON objects (shared_until) WHERE shared_until IS NOT NULL",
        "ALTER TABLE sessions ADD COLUMN reads_references integer NOT NULL DEFAULT 0",
    ];

    // Users, ACLs and quotas, see ADR 0020. Running servers of older versions do not send the fleet's secret.
    private static string[] Access(SqlDialect d) =>
    [
        "CREATE TABLE access_rules (id text PRIMARY KEY, document text NOT NULL)",
        "CREATE TABLE access_version (only_row integer PRIMARY KEY CHECK (only_row = 1), version bigint NOT NULL)",
        "INSERT INTO access_version (only_row, version) VALUES (1, 0)",
        "ALTER TABLE sessions ADD COLUMN sends_secret integer NOT NULL DEFAULT 0",
    ];

    // What readers of committed records need, as of the end of each partition's manifest. See PartitionTransactionSql.
    private static string[] PartitionTransactions(SqlDialect d) =>
    [
        "ALTER TABLE partition_leases ADD COLUMN open_transactions text NOT NULL DEFAULT ''",
        "ALTER TABLE partition_leases ADD COLUMN aborted_end_offset bigint NOT NULL DEFAULT 0",
        $"""
        CREATE TABLE aborted_transactions (
            topic_id {d.UuidType} NOT NULL,
            partition integer NOT NULL,
            last_offset bigint NOT NULL,
            producer_id bigint NOT NULL,
            first_offset bigint NOT NULL,
            stable_offset bigint NOT NULL,
            PRIMARY KEY (topic_id, partition, last_offset))
        """,
    ];

    // The coordinator's side of transactions, see ADR 0022. Producers can use them only when all sessions know them.
    private static string[] TransactionalIds(SqlDialect d) =>
    [
        $"""
        CREATE TABLE transactional_ids (
            agent_group {d.NameType} NOT NULL,
            id {d.NameType} NOT NULL,
            producer_id bigint NOT NULL UNIQUE,
            epoch integer NOT NULL,
            timeout_ms bigint NOT NULL,
            changed_at bigint NOT NULL,
            version bigint NOT NULL,
            previous_id bigint NOT NULL,
            previous_epoch integer NOT NULL,
            state integer NOT NULL,
            number integer NOT NULL,
            started_at bigint NOT NULL,
            partitions {d.BytesType} NOT NULL,
            PRIMARY KEY (agent_group, id)){d.HotTable}
        """,
        "CREATE INDEX transactional_ids_unfinished ON transactional_ids (agent_group, id) WHERE state IN (1, 2, 3)",
        $"""
        CREATE TABLE staged_offsets (
            group_id {d.NameType} NOT NULL,
            topic_id {d.UuidType} NOT NULL,
            partition integer NOT NULL,
            producer_id bigint NOT NULL,
            "offset" bigint NOT NULL,
            leader_epoch integer NOT NULL,
            metadata text,
            PRIMARY KEY (group_id, topic_id, partition, producer_id))
        """,
        "CREATE INDEX staged_offsets_producer ON staged_offsets (producer_id)",
        "ALTER TABLE sessions ADD COLUMN knows_transactions integer NOT NULL DEFAULT 0",
    ];

    // Compaction, see ADR 0021. Running servers of the previous version read compacted slices like any other, and never merge them.
    private static string[] Compaction(SqlDialect d) =>
    [
        "ALTER TABLE partition_leases ADD COLUMN compacted_offset bigint NOT NULL DEFAULT 0",
        "ALTER TABLE segments ADD COLUMN tombstones_since bigint",
    ];

    // The order of staged and committed offsets, see StagedOffsetSql, and since when members hold their partitions. Running servers of the previous
    // version ignore these columns.
    private static string[] OffsetTurns(SqlDialect d) =>
    [
        "ALTER TABLE group_offsets ADD COLUMN turn bigint NOT NULL DEFAULT 0",
        "ALTER TABLE staged_offsets ADD COLUMN turn bigint NOT NULL DEFAULT 0",
        "ALTER TABLE staged_offsets ADD COLUMN staged_at bigint",
        $"ALTER TABLE consumer_groups ADD COLUMN partition_epochs {d.BytesType}",
    ];

    // Which database owns the bucket, see OwnerSql. The start fills "identity". Running servers of the previous version ignore these columns.
    private static string[] Owner(SqlDialect d) =>
    [
        "ALTER TABLE cluster ADD COLUMN identity text",
        "ALTER TABLE cluster ADD COLUMN lost_changes text",
        "ALTER TABLE cluster ADD COLUMN timeline bigint NOT NULL DEFAULT 0",
        "ALTER TABLE cluster ADD COLUMN quiet_since bigint",
        "ALTER TABLE cluster ADD COLUMN stopped_milestone bigint",
        $"ALTER TABLE cluster ADD COLUMN take_over {d.UuidType}",
        $"ALTER TABLE cluster ADD COLUMN taker {d.UuidType}",
        "ALTER TABLE cluster ADD COLUMN taker_until bigint",
    ];

    // Both are empty, except while restored metadata is repaired. See RepairSql and CutSql.
    private static string[] Repairs(SqlDialect d) =>
        ["ALTER TABLE partition_leases ADD COLUMN verdicts text", $"CREATE TABLE replayed_objects (id {d.UuidType} PRIMARY KEY)"];

    // The number of a transaction for which StoredTransaction.IsImplicit holds. It is not a flag, because older servers would not reset one.
    private static string[] ImplicitTransactions(SqlDialect d) =>
        ["ALTER TABLE transactional_ids ADD COLUMN implicit_number integer NOT NULL DEFAULT -1"];

    // The ids of the addresses of API servers, see BrokerIdSql. Running servers of older versions go by the numbers of agents.
    private static string[] BrokerIds(SqlDialect d) =>
    [
        "CREATE TABLE broker_ids (listener text NOT NULL, address text NOT NULL, broker_id integer NOT NULL, PRIMARY KEY (listener, address))",
        "ALTER TABLE sessions ADD COLUMN broker_ids text",
    ];

    // The nodes of a Raft cluster and the objects in their folders. Other servers leave these tables empty.
    private static string[] RaftClusters(SqlDialect d) =>
    [
        """
        CREATE TABLE raft_cluster (
          only_row       integer PRIMARY KEY CHECK (only_row = 1),
          roster_version bigint NOT NULL,
          next_node_id   integer NOT NULL,
          voters         integer NOT NULL,
          copies         integer NOT NULL,
          phase          integer NOT NULL,
          leaderships    bigint NOT NULL)
        """,
        $"""
        CREATE TABLE raft_nodes (
          id              integer PRIMARY KEY,
          folder          {d.UuidType} NOT NULL UNIQUE,
          name            text NOT NULL,
          address         text NOT NULL,
          zone            text NOT NULL,
          program_version text NOT NULL,
          schema_version  integer NOT NULL,
          starts          bigint NOT NULL,
          run             {d.UuidType} NOT NULL,
          state           integer NOT NULL,
          seated          integer NOT NULL DEFAULT 0,
          successor       integer NOT NULL DEFAULT 0,
          forced          integer NOT NULL DEFAULT 0)
        """,
        $"""
        CREATE TABLE object_copies (
          key       {d.NameType} NOT NULL,
          node_id   integer NOT NULL,
          state     integer NOT NULL,
          put       bigint NOT NULL,
          checksum  bigint,
          bytes     bigint NOT NULL,
          stored_at bigint NOT NULL,
          PRIMARY KEY (key, node_id))
        """,
        "CREATE INDEX object_copies_unsound ON object_copies (node_id, key) WHERE state <> 0",
        $"CREATE TABLE control_objects (key {d.NameType} PRIMARY KEY, content {d.BytesType} NOT NULL, stored_at bigint NOT NULL)",
    ];

    // SQLite cannot change a constraint, so the durability moves to a new column. See ReplicaSql and HolderSql for the rest.
    private static string[] Quorums(SqlDialect d) =>
    [
        "ALTER TABLE topics ADD COLUMN any_durability text NOT NULL DEFAULT 'object' CHECK (any_durability IN ('local', 'quorum', 'object'))",
        "UPDATE topics SET any_durability = durability",
        "ALTER TABLE topics DROP COLUMN durability",
        "ALTER TABLE topics RENAME COLUMN any_durability TO durability",
        "ALTER TABLE partition_leases ADD COLUMN replicas text",
        "ALTER TABLE partition_leases ADD COLUMN replicas_revision bigint NOT NULL DEFAULT 0",
        "ALTER TABLE partition_leases ADD COLUMN raft_term bigint NOT NULL DEFAULT 0",
        "ALTER TABLE sessions ADD COLUMN knows_quorums integer NOT NULL DEFAULT 0",
        "ALTER TABLE sessions ADD COLUMN holder_id integer NOT NULL DEFAULT 0",
        """
        CREATE TABLE replica_holders (
          id          integer PRIMARY KEY,
          agent_id    text NOT NULL,
          agent_group text NOT NULL,
          zone        text NOT NULL,
          address     text NOT NULL,
          endpoints   text NOT NULL,
          state       integer NOT NULL,
          successor   text)
        """,
    ];

    // See HoldSql and BranchSql. "kept_in" is the checkpoint with the rows of a deleted topic, or 0 if they may go without one.
    private static string[] Checkpoints(SqlDialect d) =>
    [
        $"""
        CREATE TABLE holds (
            id         {d.UuidType} PRIMARY KEY,
            kind       integer NOT NULL,
            number     bigint NOT NULL,
            began_at   bigint NOT NULL,
            expires_at bigint,
            name       text,
            taken_at   bigint,
            row_count  bigint,
            bytes      bigint,
            marks      text)
        """,
        """
        CREATE TABLE recovery (
            only_row    integer PRIMARY KEY CHECK (only_row = 1),
            mode        integer NOT NULL DEFAULT 0,
            next_number bigint NOT NULL DEFAULT 1,
            wanted      bigint NOT NULL DEFAULT 0,
            attempts    bigint NOT NULL DEFAULT 0,
            due_since   bigint,
            failure     text,
            backup_at   bigint,
            rebuilt     integer NOT NULL DEFAULT 0,
            note        text)
        """,
        "INSERT INTO recovery (only_row, next_number) VALUES (1, 1 + coalesce((SELECT milestone - milestone % 1000000000 FROM cluster), 0))",
        "ALTER TABLE topics ADD COLUMN kept_in bigint",
        "ALTER TABLE topics ADD COLUMN last_epoch bigint NOT NULL DEFAULT 0",
        $"ALTER TABLE topics ADD COLUMN origin {d.UuidType}",
        "UPDATE topics SET kept_in = 0 WHERE deleted_at IS NOT NULL",
        "ALTER TABLE partition_leases ADD COLUMN own_from bigint NOT NULL DEFAULT 0",
        "ALTER TABLE sessions ADD COLUMN knows_checkpoints integer NOT NULL DEFAULT 0",
    ];

    // See MirrorSql, GateSql and LinkProgressSql. "promoted_partitions" is 0 until the promotion.
    private static string[] Regions(SqlDialect d) =>
    [
        "ALTER TABLE partition_leases ADD COLUMN gate integer NOT NULL DEFAULT 0",
        "ALTER TABLE partition_leases ADD COLUMN gate_turn bigint NOT NULL DEFAULT 0",
        "ALTER TABLE group_offsets ADD COLUMN copied integer NOT NULL DEFAULT 0",
        "ALTER TABLE sessions ADD COLUMN knows_regions integer NOT NULL DEFAULT 0",
        $"CREATE TABLE mirrors (topic_id {d.UuidType} PRIMARY KEY, version bigint NOT NULL, promoted_partitions integer NOT NULL, document text NOT NULL)",
        $"CREATE TABLE mirror_patterns (id {d.UuidType} PRIMARY KEY, version bigint NOT NULL, document text NOT NULL)",
        $"CREATE TABLE region_topics (topic_id {d.UuidType} PRIMARY KEY, version bigint NOT NULL, replica bigint NOT NULL, document text NOT NULL)",
        $"""
        CREATE TABLE mirror_epochs (
            topic_id    {d.UuidType} NOT NULL,
            partition   integer NOT NULL,
            epoch       integer NOT NULL,
            from_offset bigint NOT NULL,
            PRIMARY KEY (topic_id, partition, epoch))
        """,
        $"""
        CREATE TABLE mirror_promotions (
            topic_id      {d.UuidType} NOT NULL,
            partition     integer NOT NULL,
            "offset"      bigint NOT NULL,
            source_epoch  integer NOT NULL,
            source_offset bigint NOT NULL,
            PRIMARY KEY (topic_id, partition))
        """,
        $"""
        CREATE TABLE link_reports (
            topic_id      {d.UuidType} NOT NULL,
            partition     integer NOT NULL,
            link          text NOT NULL,
            lease_epoch   bigint NOT NULL,
            state         text NOT NULL,
            "offset"      bigint NOT NULL,
            source_offset bigint NOT NULL,
            complete_at   bigint NOT NULL,
            reported_at   bigint NOT NULL,
            problem       text,
            PRIMARY KEY (topic_id, partition, link)){d.HotTable}
        """,
        $"""
        CREATE TABLE tombstone_fences (
            topic_id     {d.UuidType} NOT NULL,
            partition    integer NOT NULL,
            "offset"     bigint NOT NULL,
            candidate    bigint NOT NULL,
            candidate_at bigint NOT NULL,
            PRIMARY KEY (topic_id, partition))
        """,
    ];

    // See SplitSql. A row belongs to a child. "split_offset" is null until the child opens.
    private static string[] Splits(SqlDialect d) =>
    [
        "ALTER TABLE sessions ADD COLUMN knows_elasticity integer NOT NULL DEFAULT 0",
        "ALTER TABLE sessions ADD COLUMN is_cold integer NOT NULL DEFAULT 0",
        $"""
        CREATE TABLE splits (
            topic_id     {d.UuidType} NOT NULL,
            partition    integer NOT NULL,
            parent       integer NOT NULL,
            partitioner  text NOT NULL,
            started_at   bigint NOT NULL,
            split_offset bigint,
            opened_at    bigint,
            PRIMARY KEY (topic_id, partition))
        """,
    ];

    // See RegistrySql. A removed document keeps its row, so that other servers learn of the removal.
    private static string[] Registry(SqlDialect d) =>
    [
        "CREATE TABLE registry_documents (id text PRIMARY KEY, revision bigint NOT NULL, document text)",
        "CREATE INDEX registry_documents_by_revision ON registry_documents (revision)",
        "CREATE TABLE registry (only_row integer PRIMARY KEY CHECK (only_row = 1), revision bigint NOT NULL, last_id bigint NOT NULL)",
        "INSERT INTO registry (only_row, revision, last_id) VALUES (1, 0, 0)",
    ];

    // See QueueSql and QueueAdminSql.
    private static string[] Queues(SqlDialect d) =>
    [
        "ALTER TABLE sessions ADD COLUMN knows_queues integer NOT NULL DEFAULT 0",
        $"CREATE TABLE queue_groups (group_id {d.NameType} PRIMARY KEY, epoch integer NOT NULL DEFAULT 0, members {d.BytesType})",
        $"""
        CREATE TABLE queue_partitions (
            group_id      {d.NameType} NOT NULL,
            topic_id      {d.UuidType} NOT NULL,
            partition     integer NOT NULL,
            version       bigint NOT NULL,
            epoch         bigint NOT NULL,
            cursor_offset bigint NOT NULL,
            start_offset  bigint NOT NULL,
            ready         bigint NOT NULL DEFAULT 0,
            held          bigint NOT NULL DEFAULT 0,
            waiting       bigint NOT NULL DEFAULT 0,
            rejected      bigint NOT NULL DEFAULT 0,
            dead          bigint NOT NULL DEFAULT 0,
            expired       bigint NOT NULL DEFAULT 0,
            is_full       integer NOT NULL DEFAULT 0,
            copied        integer NOT NULL DEFAULT 0,
            PRIMARY KEY (topic_id, group_id, partition)){d.HotTable}
        """,
        "CREATE INDEX queue_partitions_group ON queue_partitions (group_id)",
        $"""
        CREATE TABLE queue_pages (
            group_id  {d.NameType} NOT NULL,
            topic_id  {d.UuidType} NOT NULL,
            partition integer NOT NULL,
            page      bigint NOT NULL,
            ranges    {d.BytesType} NOT NULL,
            PRIMARY KEY (topic_id, group_id, partition, page)){d.HotTable}
        """,
    ];

    // See BalanceSql. "action" is a BalanceStepKind.
    private static string[] Balancing(SqlDialect d) =>
    [
        "ALTER TABLE sessions ADD COLUMN load_report text",
        "ALTER TABLE sessions ADD COLUMN load_reported_at bigint",
        "ALTER TABLE partition_leases ADD COLUMN balanced_agent text",
        $"""
        CREATE TABLE balance_steps (
            agent_group      text NOT NULL,
            number           bigint NOT NULL,
            action           integer NOT NULL,
            topic_id         {d.UuidType} NOT NULL,
            partition        integer NOT NULL,
            topic_name       text NOT NULL,
            from_agent       text NOT NULL,
            to_agent         text,
            bytes_per_second bigint NOT NULL,
            reason           text NOT NULL,
            refusal          text,
            made_at          bigint NOT NULL,
            PRIMARY KEY (agent_group, number))
        """,
    ];

    // Without these, each new topic costs a scan of all topics and leases.
    private static string[] ChangeIndexes(SqlDialect d) =>
    [
        "CREATE INDEX topics_changed ON topics (changed)",
        "CREATE INDEX topics_deleted_name ON topics (name) WHERE deleted_at IS NOT NULL",
        "CREATE INDEX partition_leases_changed ON partition_leases (changed)",
    ];

    // Only operators read this view. It leaves out the CoordinatorTopic, and names a single server as streamctl does.
    // A step that drops or retypes one of its columns must drop the view first.
    private static string[] PartitionsView(SqlDialect d) =>
    [
        """
        CREATE VIEW partitions AS
        SELECT t.name AS topic, l.partition AS partition, t.durability AS durability,
               CASE WHEN s.alone = 1 THEN 'unified' ELSE s.agent_id END AS leader_agent_id, l.epoch AS lease_epoch,
               s.expires_at AS lease_expires_at, l.log_start_offset AS log_start_offset, l.end_offset AS uploaded_end_offset
          FROM topics t
          JOIN partition_leases l ON l.topic_id = t.id
          LEFT JOIN sessions s ON s.incarnation = l.holder
         WHERE t.deleted_at IS NULL
           AND NOT (t.partitions = 32 AND rtrim(t.name, '~') IN ('__group_coordinators', '__group_coordinators.' || coalesce(t.agent_group, '')))
        """,
    ];
}
