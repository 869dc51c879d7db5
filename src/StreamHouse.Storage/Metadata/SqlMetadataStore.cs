using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Schemas;
using StreamHouse.Contracts.Security;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.Storage.Metadata;

/// <summary>
/// Stores a cluster's metadata in an SQL database. The transactions of each port have their own file (<c>TopicSql</c>, <c>LeaseSql</c>, …). The
/// dialect covers the differences between databases; the executor owns connections and threads.
/// </summary>
public sealed partial class SqlMetadataStore : IMetadataStore, IOwnerStore, IAccessStore, ISchemaStore, IAsyncDisposable
{
    // Null if other processes share the database.
    private readonly RecentTransactions? _recent;
    private ISqlExecutor _sql;

    /// <summary>Leaves the schema as it is.</summary>
    internal SqlMetadataStore(ISqlExecutor sql) => (_sql, _recent) = (sql, sql is SqliteExecutor ? new() : null);

    /// <summary>The executor, for tests that inspect the tables.</summary>
    internal ISqlExecutor Executor => _sql;

    /// <summary>Opens or creates a SQLite file and upgrades its schema.</summary>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.DataDamaged"/> if the file is damaged or not a database, <see cref="BrokerErrorCode.StorageFailed"/>
    /// if it cannot be opened or has a newer version, <see cref="BrokerErrorCode.NoSpace"/> if the disk is full.
    /// </exception>
    public static Task<SqlMetadataStore> OpenSqliteAsync(SqliteOptions options, TimeProvider clock, CancellationToken ct) =>
        OpenSqliteAsync(options, clock, Platform.Native, ct);

    /// <inheritdoc cref="OpenSqliteAsync(SqliteOptions, TimeProvider, CancellationToken)"/>
    public static Task<SqlMetadataStore> OpenSqliteAsync(SqliteOptions options, TimeProvider clock, Platform platform, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(clock);
        return OpenAsync(SqliteExecutor.Open(options, clock, platform), ct);
    }

    /// <summary>Opens an empty in-memory SQLite database that runs on its callers' threads. For tests and simulation.</summary>
    public static Task<SqlMetadataStore> OpenInMemoryAsync(TimeProvider clock, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(clock);
        return OpenAsync(EmptyDatabase.Shared.Copy(clock), ct);
    }

    /// <summary>Connects to a PostgreSQL database and upgrades its schema.</summary>
    /// <exception cref="FormatException">The URL is invalid.</exception>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.StorageFailed"/> if the database cannot be used. The message says what to do.
    /// </exception>
    /// <exception cref="MetadataUnavailableException">The server does not respond now.</exception>
    public static Task<SqlMetadataStore> OpenPostgresAsync(PostgresOptions options, ILogger<SqlMetadataStore> logger, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(options);
        DatabaseUrl url = DatabaseUrl.Parse(options.Url);
        return OpenPostgresAsync(options, url, new PostgresDialect(url.ToString()), logger, ct);
    }

    internal static async Task<SqlMetadataStore> OpenPostgresAsync(
        PostgresOptions options, DatabaseUrl url, SqlDialect dialect, ILogger logger, CancellationToken ct)
    {
        PostgresServers servers = new(url, options.CallTimeout, dialect, logger);
        try
        {
            await Task.Run(() => servers.Check(options.AllowLossyFailover), ct);
        }
        catch
        {
            servers.Dispose();
            throw;
        }
        return await OpenAsync(new PostgresExecutor(options, servers), ct);
    }

    internal static async Task<SqlMetadataStore> OpenAsync(ISqlExecutor sql, CancellationToken ct)
    {
        try
        {
            await sql.WriteAsync(OldReleases.MigrateWithoutThem, ct);
            if (sql is PostgresExecutor)
            {
                await sql.QueryAsync(PostgresRights.Require, ct);
            }
            return new SqlMetadataStore(sql);
        }
        catch
        {
            await sql.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Reserves some disk space, so that topics can be deleted on a full disk. Opening the store has freed the reserve, because a start needs space
    /// too. Call this once the start is complete.
    /// </summary>
    public void FillReserve() => _sql.FillReserve();

    /// <summary>Measures all further calls, and the pool of connections. Call it once, before the store is shared.</summary>
    public void Observe(BrokerMetrics metrics)
    {
        (_sql as PostgresExecutor)?.Observe(metrics);
        _sql = new MeteredSqlExecutor(_sql, metrics);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _sql.DisposeAsync();

    /// <inheritdoc/>
    public Task<(Guid ClusterId, bool Created)> GetOrCreateClusterAsync(Guid candidate, CancellationToken ct) =>
        _sql.WriteAsync(s => ClusterSql.GetOrCreate(s, candidate), ct);

    /// <inheritdoc/>
    public Task<Exception> Failed => _sql.Failed;

    /// <inheritdoc/>
    public Task CheckAsync(CancellationToken ct) => _sql.WriteAsync(ClusterSql.Check, ct);

    /// <inheritdoc/>
    public Task<long> ReadMilestoneAsync(CancellationToken ct) => _sql.ReadAsync(ClusterSql.ReadMilestone, ct);

    /// <inheritdoc/>
    public Task<long> RaiseMilestoneAsync(CancellationToken ct) => _sql.WriteAsync(ClusterSql.RaiseMilestone, ct);

    /// <inheritdoc/>
    public Task<OwnerState?> ReadOwnerAsync(TopicPartition? partition, CancellationToken ct) => _sql.QueryAsync(
        session => OwnerSql.Read(session, partition) is { } state
            ? state with { DistrustsFailovers = _sql is PostgresExecutor { TrustsFailovers: false } } : null,
        ct);

    /// <inheritdoc/>
    public Task StoreTimelineAsync(CancellationToken ct) => _sql.WriteAsync(OwnerSql.StoreTimeline, ct);

    /// <inheritdoc/>
    public Task MarkLostAsync(Guid clusterId, long nextEra, string? lostChanges, CancellationToken ct) =>
        _sql.FreeAsync(s => OwnerSql.MarkLost(s, clusterId, nextEra, lostChanges), ct);

    /// <inheritdoc/>
    public Task<long?> RaiseLastMilestoneAsync(CancellationToken ct) => _sql.WriteAsync(OwnerSql.RaiseLastMilestone, ct);

    /// <inheritdoc/>
    public Task<bool> HoldTakeOverAsync(Guid taker, TimeSpan timeToLive, bool force, CancellationToken ct) =>
        _sql.WriteAsync(s => OwnerSql.HoldTakeOver(s, taker, timeToLive, force), ct);

    /// <inheritdoc/>
    public Task<bool> FinishTakeOverAsync(Guid taker, long milestone, CancellationToken ct) =>
        _sql.WriteAsync(s => OwnerSql.FinishTakeOver(s, taker, milestone), ct);

    /// <inheritdoc/>
    public Task<long> AllocateProducerIdsAsync(int count, CancellationToken ct)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(count);
        return _sql.WriteAsync(s => ClusterSql.AllocateProducerIds(s, count), ct);
    }

    /// <inheritdoc/>
    public Task CreateTopicAsync(TopicDescription topic, CancellationToken ct) => _sql.WriteAsync(s => TopicSql.Create(s, topic), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<TopicDescription>> ListTopicsAsync(CancellationToken ct) => await _sql.ReadAsync(TopicSql.List, ct);

    /// <inheritdoc/>
    public Task<bool> OwnsObjectAsync(string agentGroup, Guid objectId, CancellationToken ct) =>
        _sql.ReadAsync(s => TopicSql.OwnsObject(s, agentGroup, objectId), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<TopicId>> ListDeletedTopicsAsync(CancellationToken ct) => await _sql.ReadAsync(TopicSql.ListDeleted, ct);

    /// <inheritdoc/>
    public Task<TopicConfig> ChangeTopicConfigAsync(TopicId topic, Func<TopicConfig, TopicConfig> change, CancellationToken ct) =>
        _sql.WriteAsync(s => TopicSql.ChangeConfig(s, topic, change), ct);

    /// <inheritdoc/>
    public Task AddPartitionsAsync(TopicId topic, int partitions, CancellationToken ct) =>
        _sql.WriteAsync(s => TopicSql.AddPartitions(s, topic, partitions), ct);

    /// <inheritdoc/>
    public Task<EarlierLog> FindEarlierLogAsync(TopicId topic, TimeSpan age, CancellationToken ct) =>
        _sql.ReadAsync(s => EarlierLogSql.Find(s, topic, age), ct);

    /// <inheritdoc/>
    public Task DeleteTopicAsync(TopicId topic, CancellationToken ct) =>
        _sql.FreeAsync(s => TopicSql.Delete(s, topic) && QueueSettingSql.Release(s, topic), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<string, string>> ReadSettingsAsync(CancellationToken ct) =>
        await _sql.ReadAsync(SettingSql.ReadWithStarts, ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<string, string>> ReadStartsAsync(CancellationToken ct) =>
        await _sql.ReadAsync(SettingSql.ReadStartsWithVersion, ct);

    /// <inheritdoc/>
    public Task<SettingChanges> ReadSettingChangesAsync(long since, CancellationToken ct) =>
        _sql.ReadAsync(s => SettingSql.ReadChanges(s, since, ClusterVersion.Read(s)), ct);

    /// <inheritdoc/>
    public Task ChangeSettingsAsync(IReadOnlyDictionary<string, string?> changes, CancellationToken ct) =>
        _sql.WriteAsync(s => SettingSql.Change(s, changes), ct);

    /// <inheritdoc/>
    public async Task<AccessDocuments?> ReadAccessAsync(long knownVersion, bool? takesChanges, CancellationToken ct) =>
        await _sql.QueryAsync(AccessSql.ReadVersion, ct) == knownVersion ? null
        : await _sql.ReadAsync(s => takesChanges == true ? AccessSql.ReadSince(s, knownVersion) : AccessSql.Read(s), ct);

    /// <inheritdoc/>
    public Task<bool> TryChangeAccessAsync(long knownVersion, IReadOnlyDictionary<string, string?> changes, CancellationToken ct) =>
        _sql.WriteAsync(s => AccessSql.TryChange(s, knownVersion, changes), ct);

    /// <inheritdoc/>
    public async Task<SchemaPage> ReadSchemasAsync(long afterRevision, CancellationToken ct) =>
        await _sql.QueryAsync(RegistrySql.ReadHead, ct) is var head && head.Revision <= afterRevision
            ? head : await _sql.ReadAsync(s => RegistrySql.Read(s, afterRevision), ct);

    /// <inheritdoc/>
    public Task<bool> TryChangeSchemasAsync(long knownRevision, long lastId, IReadOnlyList<SchemaDocument> changes, CancellationToken ct) =>
        _sql.WriteAsync(s => RegistrySql.TryChange(s, knownRevision, lastId, changes), ct);

    /// <inheritdoc/>
    public Task AddUsageAsync(UsageReport report, CancellationToken ct) =>
        _sql.WriteAsync(s => UsageSql.Add(s, report), ct);

    /// <inheritdoc/>
    public Task<UsagePeriod> ReadUsageAsync(string? agentGroup, int hours, CancellationToken ct) =>
        _sql.ReadAsync(s => UsageSql.Read(s, agentGroup, hours), ct);

    /// <inheritdoc/>
    public Task<(IReadOnlyList<CommittedOffset> Offsets, long Total)> ListLaggingOffsetsAsync(Guid holder, int limit, CancellationToken ct) =>
        _sql.QueryAsync(s => UsageSql.ListLagging(s, holder, limit), ct);

    /// <inheritdoc/>
    public Task<int> NumberAgentAsync(string agentId, CancellationToken ct) => _sql.WriteAsync(s => SessionSql.NumberAgent(s, agentId), ct);

    /// <inheritdoc/>
    public Task<int> RegisterSessionAsync(Session session, TimeSpan? timeToLive, CancellationToken ct) =>
        _sql.WriteAsync(s => SessionSql.Register(s, session, timeToLive), ct);

    /// <inheritdoc/>
    public Task<SessionRenewal> RenewSessionAsync(Guid incarnation, TimeSpan timeToLive, SessionReport report, CancellationToken ct) =>
        _sql.WriteAsync(s => SessionSql.Renew(s, incarnation, timeToLive, report), ct);

    /// <inheritdoc/>
    public Task<bool> CloseSessionAsync(Guid incarnation, CancellationToken ct) => _sql.WriteAsync(s => SessionSql.Close(s, incarnation), ct);

    /// <inheritdoc/>
    public Task<int> EndExpiredSessionsAsync(Guid me, TimeSpan steadyFor, CancellationToken ct) =>
        _sql.WriteAsync(s => SessionSql.EndExpired(s, me, steadyFor), ct);

    /// <inheritdoc/>
    public Task<bool> SetDrainingAsync(string agentId, bool draining, CancellationToken ct) =>
        _sql.WriteAsync(s => SessionSql.SetDraining(s, agentId, draining), ct);

    /// <inheritdoc/>
    public Task<bool> SetImpairedAsync(string agentId, bool impaired, CancellationToken ct) =>
        _sql.WriteAsync(s => SessionSql.SetImpaired(s, agentId, impaired), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<ClusterNode>> ListNodesAsync(CancellationToken ct) => await _sql.ReadAsync(SessionSql.ListNodes, ct);

    /// <inheritdoc/>
    public async Task<ClusterChanges> ReadChangesAsync(long version, CancellationToken ct)
    {
        ClusterChanges seen = await _sql.QueryAsync(SessionSql.ReadVersion, ct);
        if (seen.Version < version)
        {
            MetadataUnavailableException lost = new(
                $"The metadata has lost changes: its version is {seen.Version}, but {version} was read before. Start the server again.");
            _sql.Distrust(lost);
            throw lost;
        }
        return seen.Version == version ? seen : await _sql.ReadAsync(s => SessionSql.ReadChanges(s, version), ct);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<Lease>> TakeAllLeasesAsync(Guid incarnation, Guid nodeLog, CancellationToken ct) =>
        await _sql.WriteAsync(s => SplitSql.AddTo(s, LeaseSql.TakeAll(s, incarnation, nodeLog)), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<Lease>> TakeTopicLeasesAsync(TopicId topic, Guid incarnation, Guid? nodeLog, CancellationToken ct) =>
        await _sql.WriteAsync(s => SplitSql.AddTo(s, LeaseSql.TakeTopic(s, topic, incarnation, nodeLog)), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<Lease>> TakeLeasesAsync(Guid incarnation, IReadOnlyCollection<HeldLease> observed, CancellationToken ct) =>
        await _sql.WriteAsync(s => SplitSql.AddTo(s, LeaseSql.TakeFree(s, incarnation, observed)), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<TopicPartition>> ReleaseLeasesAsync(
        Guid incarnation, IReadOnlyCollection<HeldLease> held, Guid? successor, TimeSpan reservation, CancellationToken ct) =>
        await _sql.WriteAsync(s => LeaseSql.Release(s, incarnation, held, successor, reservation), ct);

    /// <inheritdoc/>
    public Task<bool> PreferAgentAsync(TopicPartition partition, string? agentId, CancellationToken ct) =>
        _sql.WriteAsync(s => LeaseSql.Prefer(s, partition, agentId), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<Lease>> ReadLeasesAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct) =>
        await _sql.ReadAsync(s => LeaseSql.Read(s, partitions), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<Lease>> ListLeasesAsync(CancellationToken ct) => await _sql.ReadAsync(LeaseSql.List, ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<DeletedGroup>> ListDeletedGroupsAsync(CancellationToken ct) =>
        await _sql.ReadAsync(LeaseSql.ListDeletedGroups, ct);

    /// <inheritdoc/>
    public Task ForgetDeletedGroupsAsync(IReadOnlyList<long> groups, CancellationToken ct) =>
        _sql.WriteAsync(s => LeaseSql.ForgetDeletedGroups(s, groups), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<SliceOutcome>> CommitAsync(ObjectCommit commit, CancellationToken ct) =>
        await _sql.TryCommitAsync(commit, ct)
            ? [.. commit.Slices.Select(_ => SliceOutcome.Committed)]
            : await _sql.FreeAsync(s => CommitSql.Commit(s, commit), ct, sparing: true);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<SegmentRow>> ListSegmentsAsync(TopicPartition partition, long fromOffset, int limit, CancellationToken ct) =>
        await _sql.ReadAsync(s => ManifestSql.List(s, partition, fromOffset, limit), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<SegmentRow>> ListSegmentPagesAsync(IReadOnlyList<PageStart> starts, int limit, CancellationToken ct) =>
        await _sql.ReadAsync(s => ManifestSql.ListPages(s, starts, limit), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<AbortedTransaction>> ListAbortedAsync(TopicPartition partition, long fromOffset, long toOffset, CancellationToken ct) =>
        await _sql.ReadAsync(s => PartitionTransactionSql.ListAborted(s, partition, fromOffset, toOffset), ct);

    /// <inheritdoc/>
    public async Task<long> ReadStableOffsetAsync(TopicPartition partition, CancellationToken ct) =>
        await ReadLeasesAsync([partition], ct) is [Lease lease] ? lease.FirstOpenOffset ?? lease.EndOffset : 0;

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<TopicPartition, long>> ReadSliceBytesAsync(CancellationToken ct) =>
        await _sql.ReadAsync(ManifestSql.ReadBytes, ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<ProducerStateSlices?>> FindProducerStatesAsync(
        IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct) =>
        await _sql.ReadAsync(s => partitions.Select(p => ManifestSql.FindProducerState(s, p)).ToArray(), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<byte[]?>> ReadSnapshotsAsync(IReadOnlyCollection<SegmentRow> slices, CancellationToken ct) =>
        await _sql.ReadAsync(s => slices.Select(slice => ManifestSql.ReadSnapshot(s, slice)).ToArray(), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<LeaderEpochRow>> ListLeaderEpochsAsync(TopicPartition partition, CancellationToken ct) =>
        await _sql.ReadAsync(s => ManifestSql.ListEpochs(s, partition), ct);

    /// <inheritdoc/>
    public Task<long?> AdvanceLogStartAsync(TopicPartition partition, Guid holder, long epoch, long logStart, CancellationToken ct) =>
        _sql.FreeAsync(s => ManifestSql.AdvanceLogStart(s, partition, holder, epoch, logStart), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<SmallSlice>> ListSmallSlicesAsync(
        TopicPartition partition, long fromOffset, long largeBytes, int limit, CancellationToken ct) =>
        await _sql.QueryAsync(s => MergeSql.ListSmall(s, partition, fromOffset, largeBytes, limit), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<SmallSlice>> ListSlicesFromAsync(IReadOnlyList<PageStart> starts, int limit, CancellationToken ct) =>
        await _sql.QueryAsync(s => MergeSql.ListFrom(s, starts, limit), ct);

    /// <inheritdoc/>
    public async Task<bool> CommitMergeAsync(MergeCommit merge, CancellationToken ct)
    {
        try
        {
            return await _sql.WriteAsync(s => MergeSql.Commit(s, merge), ct);
        }
        catch (MergeOutdatedException)
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlySet<Guid>> FilterRestoredAsync(IReadOnlyCollection<Guid> objectIds, CancellationToken ct) =>
        await _sql.ReadAsync(s => RepairSql.FilterRestored(s, objectIds), ct);

    /// <inheritdoc/>
    public Task<bool> AdoptAsync(long milestone, Adoption adoption, CancellationToken ct) =>
        _sql.WriteAsync(s => RepairSql.Adopt(s, milestone, adoption), ct);

    /// <inheritdoc/>
    public Task TakeVerdictsAsync(long milestone, CancellationToken ct) => EndTransactionsAsync(s => CutSql.TakeVerdicts(s, milestone), ct);

    /// <inheritdoc/>
    public Task<int> CutAsync(long milestone, NodeLogTails tails, CancellationToken ct) =>
        EndTransactionsAsync(s => CutSql.Cut(s, milestone, tails), ct);

    /// <inheritdoc/>
    public Task<bool> FinishCutAsync(HeldLease lease, Guid holder, CancellationToken ct) => _sql.WriteAsync(s => CutSql.Finish(s, lease, holder), ct);

    /// <inheritdoc/>
    public Task<CompactionState?> ReadCompactionStateAsync(TopicPartition partition, long stableOffset, long lagMs, CancellationToken ct) =>
        _sql.ReadAsync(s => CompactionSql.ReadState(s, partition, stableOffset, lagMs), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<CompactionSlice>> ListCompactionSlicesAsync(
        TopicPartition partition, long fromOffset, int limit, CancellationToken ct) =>
        await _sql.QueryAsync(s => CompactionSql.List(s, partition, fromOffset, limit), ct);

    /// <inheritdoc/>
    public async Task<CompactionOutcome> CommitCompactionAsync(CompactionCommit commit, CancellationToken ct)
    {
        try
        {
            return await _sql.WriteAsync(s => CompactionSql.Commit(s, commit), ct);
        }
        catch (MergeOutdatedException)
        {
            return CompactionOutcome.Outdated;
        }
    }

    /// <inheritdoc/>
    public Task<bool> HoldMaintenanceAsync(Guid incarnation, TimeSpan timeToLive, CancellationToken ct) =>
        _sql.WriteAsync(s => ClusterSql.HoldMaintenance(s, incarnation, timeToLive), ct);

    /// <inheritdoc/>
    public Task<int> PruneAsync(int limit, CancellationToken ct) => _sql.FreeAsync(s => ObjectSql.Prune(s, limit), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlySet<Guid>> FilterKnownAsync(IReadOnlyCollection<Guid> objectIds, CancellationToken ct) =>
        await _sql.ReadAsync(s => ObjectSql.FilterKnown(s, objectIds), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<PartitionKnowledge>> ReadKnowledgeAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct) =>
        await _sql.ReadAsync(s => ObjectSql.ReadKnowledge(s, partitions), ct);

    /// <inheritdoc/>
    public Task<long> CountPendingDeletesAsync(CancellationToken ct) => _sql.ReadAsync(ObjectSql.CountPending, ct);

    /// <inheritdoc/>
    public Task<bool> HasObjectsAsync(CancellationToken ct) => _sql.ReadAsync(ObjectSql.HasAny, ct);

    /// <inheritdoc/>
    public Task<ObjectTotals> MeasureObjectsAsync(CancellationToken ct) => _sql.ReadAsync(ObjectSql.Measure, ct);

    /// <inheritdoc/>
    public Task<bool> TombstoneAsync(Guid objectId, string key, long bytes, CancellationToken ct) =>
        _sql.FreeAsync(s => ObjectSql.Tombstone(s, objectId, key, bytes), ct);

    /// <inheritdoc/>
    public Task DiscardAsync(IReadOnlyList<PendingObject> unused, CancellationToken ct) =>
        _sql.WriteAsync(s => unused.OrderBy(o => o.ObjectId).Count(o => ObjectSql.Tombstone(s, o.ObjectId, o.Key, o.Bytes)), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<PendingObject>> ListPendingDeletesAsync(TimeSpan age, int limit, CancellationToken ct) =>
        await _sql.ReadAsync(s => ObjectSql.ListPending(s, age, limit), ct);

    /// <inheritdoc/>
    public Task MarkDeletedAsync(IReadOnlyCollection<Guid> objectIds, CancellationToken ct) =>
        _sql.FreeAsync(s => ObjectSql.MarkDeleted(s, objectIds), ct);

    /// <inheritdoc/>
    public Task<int> ForgetTombstonesAsync(TimeSpan age, CancellationToken ct) => _sql.FreeAsync(s => ObjectSql.Forget(s, age), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<bool>> CommitOffsetsAsync(
        string group, IReadOnlyList<GroupOffset> offsets, CancellationToken ct, CoordinatorLease? lease = null) =>
        await WriteAsync(group, lease, s => GroupSql.Commit(s, group, offsets), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<GroupOffset>> FetchOffsetsAsync(string group, CancellationToken ct) =>
        await _sql.ReadAsync(s => GroupSql.Fetch(s, group), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<CommittedOffset>> ListOffsetsAsync(CancellationToken ct) => await _sql.ReadAsync(GroupSql.ListOffsets, ct);

    /// <inheritdoc/>
    public Task<OffsetPage> ListOffsetPageAsync(string from, int limit, CancellationToken ct) =>
        _sql.ReadAsync(s => GroupSql.ListOffsetPage(s, from, limit), ct);

    /// <inheritdoc/>
    public Task DeleteOffsetsAsync(
        string group, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct, CoordinatorLease? lease = null) =>
        WriteAsync(group, lease, s => GroupSql.DeleteOffsets(s, group, partitions), ct);

    /// <inheritdoc/>
    public Task<StoredGroup?> FindGroupAsync(string group, CancellationToken ct) => _sql.ReadAsync(s => ShareGroupSql.FindAny(s, group), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredGroup>> ListGroupsAsync(CancellationToken ct) => await _sql.ReadAsync(ShareGroupSql.ListAll, ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredMembers>> ListMembersAsync(CancellationToken ct, Func<string, bool>? isWanted = null) =>
        await _sql.ReadAsync(s => ShareGroupSql.ListAllMembers(s, isWanted), ct);

    /// <inheritdoc/>
    public Task SaveGenerationAsync(StoredGroup group, byte[]? members, CancellationToken ct, CoordinatorLease? lease = null) =>
        group.IsShare ? _sql.WriteInOrderAsync(group.Group, s => ShareGroupSql.Save(s, group, members, lease), ct)
            : WriteAsync(group.Group, lease, s => GroupSql.SaveGeneration(s, group, members), ct);

    /// <inheritdoc/>
    public Task SetEmptiedAsync(string group, DateTimeOffset? emptiedAt, CancellationToken ct, CoordinatorLease? lease = null) =>
        WriteAsync(group, lease, s => GroupSql.SetEmptied(s, group, emptiedAt), ct);

    /// <inheritdoc/>
    public Task<int> ExpireAsync(string group, DateTimeOffset before, CancellationToken ct, CoordinatorLease? lease = null) =>
        WriteAsync(group, lease, s => GroupSql.Expire(s, group, before), ct);

    /// <inheritdoc/>
    public Task<bool> DeleteGroupAsync(string group, CancellationToken ct, CoordinatorLease? lease = null) =>
        WriteAsync(group, lease, s => GroupSql.DeleteGroup(s, group), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<bool>> StageOffsetsAsync(
        string group, IReadOnlyList<GroupOffset> offsets, StagingTransaction transaction, CancellationToken ct, CoordinatorLease? lease = null) =>
        await WriteAsync(group, lease, s => StagedOffsetSql.Stage(s, group, offsets, transaction), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StagedOffset>> ListStagedOffsetsAsync(string group, CancellationToken ct) =>
        await _sql.QueryAsync(s => StagedOffsetSql.List(s, group), ct);

    /// <inheritdoc/>
    public Task<StoredTransaction?> FindTransactionAsync(string agentGroup, string transactionalId, CancellationToken ct) =>
        _recent?.Find(agentGroup, transactionalId) is { } row ? Task.FromResult<StoredTransaction?>(row)
        : _sql.QueryAsync(s => TransactionSql.Find(s, agentGroup, transactionalId), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredTransaction>> ListTransactionsAsync(string agentGroup, bool onlyUnfinished, CancellationToken ct) =>
        await _sql.QueryAsync(s => TransactionSql.List(s, agentGroup, onlyUnfinished), ct);

    /// <inheritdoc/>
    public Task<bool> TryAddTransactionAsync(string agentGroup, StoredTransaction added, int idsMax, CancellationToken ct) =>
        _sql.WriteAsync(s => TransactionSql.TryAdd(s, agentGroup, added, idsMax), ct);

    /// <inheritdoc/>
    public Task<bool> TryChangeTransactionAsync(string agentGroup, TransactionChange change, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(change);
        return _recent?.ChangeAsync(agentGroup, change.After, WriteAsync) ?? WriteAsync();

        Task<bool> WriteAsync() => _sql.WriteAsync(s => TransactionSql.TryChange(s, agentGroup, change), ct);
    }

    /// <inheritdoc/>
    public async Task<int> ExpireTransactionsAsync(string agentGroup, DateTimeOffset before, CancellationToken ct) =>
        await _sql.QueryAsync(s => TransactionSql.HasExpired(s, agentGroup, before), ct)
            ? await _sql.WriteAsync(s => TransactionSql.Expire(s, agentGroup, before), ct) : 0;

    private Task<T> WriteAsync<T>(string group, CoordinatorLease? lease, Func<SqlSession, T> work, CancellationToken ct) => _sql.WriteInOrderAsync(
        group,
        session =>
        {
            if (lease is not null)
            {
                GroupSql.LockLease(session, lease);
            }
            return work(session);
        },
        ct);

    // Runs a write that may abort or remove unfinished transactions.
    private Task<T> EndTransactionsAsync<T>(Func<SqlSession, T> work, CancellationToken ct) =>
        _recent is null ? _sql.WriteAsync(work, ct) : _recent.ForgetAfterAsync(_sql.WriteAsync(work, ct));
}
