using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.World.Metadata;

/// <summary>
/// One process's connection to the real SQL store, including all its faults. The store commits or refuses at a single moment of virtual time. The
/// caller may learn the result later, or never.
/// </summary>
/// <param name="database">The store.</param>
/// <param name="process">The process that owns the connection.</param>
/// <param name="embedded">Whether the store runs in the process, as SQLite does in a unified server. Calls then die with it.</param>
internal sealed partial class SimMetadataStore(SimDatabase database, SimProcess process, bool embedded = false) : IMetadataStore
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    private TimeSpan _lastOffsetCommit;

    public Task<IReadOnlyList<bool>> CommitOffsetsAsync(
        string group, IReadOnlyList<GroupOffset> offsets, CancellationToken ct, CoordinatorLease? lease = null) =>
        CallAsync(nameof(CommitOffsetsAsync), s => s.CommitOffsetsAsync(group, offsets, ct, database.Mutated.Required(lease)), ct, (group, offsets));

    public Task<IReadOnlyList<bool>> StageOffsetsAsync(
        string group, IReadOnlyList<GroupOffset> offsets, StagingTransaction transaction, CancellationToken ct, CoordinatorLease? lease = null) =>
        CallAsync(nameof(StageOffsetsAsync), s => s.StageOffsetsAsync(group, offsets, transaction, ct, database.Mutated.Required(lease)), ct);

    public Task<IReadOnlyList<StagedOffset>> ListStagedOffsetsAsync(string group, CancellationToken ct) =>
        CallAsync(nameof(ListStagedOffsetsAsync), s => s.ListStagedOffsetsAsync(group, ct), ct);

    public Task<StoredTransaction?> FindTransactionAsync(string agentGroup, string transactionalId, CancellationToken ct) =>
        CallAsync(nameof(FindTransactionAsync), s => s.FindTransactionAsync(agentGroup, transactionalId, ct), ct);

    public Task<IReadOnlyList<StoredTransaction>> ListTransactionsAsync(string agentGroup, bool onlyUnfinished, CancellationToken ct) =>
        CallAsync(nameof(ListTransactionsAsync), s => s.ListTransactionsAsync(agentGroup, onlyUnfinished, ct), ct);

    public Task<bool> TryAddTransactionAsync(string agentGroup, StoredTransaction added, int idsMax, CancellationToken ct) =>
        CallAsync(nameof(TryAddTransactionAsync), s => s.TryAddTransactionAsync(agentGroup, added, idsMax, ct), ct);

    public Task<bool> TryChangeTransactionAsync(string agentGroup, TransactionChange change, CancellationToken ct) =>
        CallAsync(nameof(TryChangeTransactionAsync), s => s.TryChangeTransactionAsync(agentGroup, change, ct), ct, change);

    public Task<int> ExpireTransactionsAsync(string agentGroup, DateTimeOffset before, CancellationToken ct) =>
        CallAsync(nameof(ExpireTransactionsAsync), s => s.ExpireTransactionsAsync(agentGroup, before, ct), ct);

    public Task<IReadOnlyList<GroupOffset>> FetchOffsetsAsync(string group, CancellationToken ct) =>
        CallAsync(nameof(FetchOffsetsAsync), s => s.FetchOffsetsAsync(group, ct), ct);

    public Task<IReadOnlyList<CommittedOffset>> ListOffsetsAsync(CancellationToken ct) =>
        CallAsync(nameof(ListOffsetsAsync), s => s.ListOffsetsAsync(ct), ct);

    public Task<OffsetPage> ListOffsetPageAsync(string from, int limit, CancellationToken ct) =>
        CallAsync(nameof(ListOffsetPageAsync), s => s.ListOffsetPageAsync(from, limit, ct), ct);

    public Task DeleteOffsetsAsync(
        string group, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct, CoordinatorLease? lease = null) =>
        CallAsync(nameof(DeleteOffsetsAsync), s => s.DeleteOffsetsAsync(group, partitions, ct, database.Mutated.Required(lease)), ct);

    public Task<StoredGroup?> FindGroupAsync(string group, CancellationToken ct) =>
        CallAsync(nameof(FindGroupAsync), s => s.FindGroupAsync(group, ct), ct);

    public Task<IReadOnlyList<StoredGroup>> ListGroupsAsync(CancellationToken ct) =>
        CallAsync(nameof(ListGroupsAsync), s => s.ListGroupsAsync(ct), ct);

    public Task<IReadOnlyList<StoredMembers>> ListMembersAsync(CancellationToken ct, Func<string, bool>? isWanted = null) =>
        CallAsync(nameof(ListMembersAsync), _ => database.Mutated.ListMembersAsync(isWanted), ct);

    public Task SaveGenerationAsync(StoredGroup group, byte[]? members, CancellationToken ct, CoordinatorLease? lease = null) =>
        CallAsync(nameof(SaveGenerationAsync), s => s.SaveGenerationAsync(group, members, ct, database.Mutated.Required(lease)), ct);

    public Task SetEmptiedAsync(string group, DateTimeOffset? emptiedAt, CancellationToken ct, CoordinatorLease? lease = null) =>
        CallAsync(nameof(SetEmptiedAsync), s => s.SetEmptiedAsync(group, emptiedAt, ct, database.Mutated.Required(lease)), ct);

    public Task<int> ExpireAsync(string group, DateTimeOffset before, CancellationToken ct, CoordinatorLease? lease = null) =>
        CallAsync(nameof(ExpireAsync), s => s.ExpireAsync(group, before, ct, database.Mutated.Required(lease)), ct);

    public Task<bool> DeleteGroupAsync(string group, CancellationToken ct, CoordinatorLease? lease = null) =>
        CallAsync(nameof(DeleteGroupAsync), s => s.DeleteGroupAsync(group, ct, database.Mutated.Required(lease)), ct);

    public Task<IReadOnlyDictionary<string, string>> ReadSettingsAsync(CancellationToken ct) =>
        CallAsync(nameof(ReadSettingsAsync), s => s.ReadSettingsAsync(ct), ct);

    public Task<IReadOnlyDictionary<string, string>> ReadStartsAsync(CancellationToken ct) =>
        CallAsync(nameof(ReadStartsAsync), s => s.ReadStartsAsync(ct), ct);

    public Task<SettingChanges> ReadSettingChangesAsync(long since, CancellationToken ct) =>
        CallAsync(nameof(ReadSettingChangesAsync), s => s.ReadSettingChangesAsync(since, ct), ct);

    public Task ChangeSettingsAsync(IReadOnlyDictionary<string, string?> changes, CancellationToken ct) =>
        CallAsync(nameof(ChangeSettingsAsync), s => s.ChangeSettingsAsync(changes, ct), ct);

    public Task AddUsageAsync(UsageReport report, CancellationToken ct) =>
        CallAsync(nameof(AddUsageAsync), s => s.AddUsageAsync(report, ct), ct);

    public Task<UsagePeriod> ReadUsageAsync(string? agentGroup, int hours, CancellationToken ct) =>
        CallAsync(nameof(ReadUsageAsync), s => s.ReadUsageAsync(agentGroup, hours, ct), ct);

    public Task<(IReadOnlyList<CommittedOffset> Offsets, long Total)> ListLaggingOffsetsAsync(Guid holder, int limit, CancellationToken ct) =>
        CallAsync(nameof(ListLaggingOffsetsAsync), s => s.ListLaggingOffsetsAsync(holder, limit, ct), ct);

    public Task<int> NumberAgentAsync(string agentId, CancellationToken ct) =>
        CallAsync(nameof(NumberAgentAsync), s => s.NumberAgentAsync(agentId, ct), ct, agentId);

    public Task<int> RegisterSessionAsync(Session session, TimeSpan? timeToLive, CancellationToken ct) =>
        CallAsync(nameof(RegisterSessionAsync), s => s.RegisterSessionAsync(session, timeToLive, ct), ct, (session.Incarnation, timeToLive));

    public Task<SessionRenewal> RenewSessionAsync(Guid incarnation, TimeSpan timeToLive, SessionReport report, CancellationToken ct) =>
        CallAsync(nameof(RenewSessionAsync), _ => database.Mutated.RenewAsync(incarnation, timeToLive, report), ct, (incarnation, (TimeSpan?)timeToLive));

    public Task<bool> CloseSessionAsync(Guid incarnation, CancellationToken ct) =>
        CallAsync(nameof(CloseSessionAsync), s => s.CloseSessionAsync(incarnation, ct), ct, incarnation);

    public Task<int> EndExpiredSessionsAsync(Guid me, TimeSpan steadyFor, CancellationToken ct) =>
        CallAsync(nameof(EndExpiredSessionsAsync), _ => database.Mutated.EndExpiredAsync(me, steadyFor), ct);

    public Task<bool> SetDrainingAsync(string agentId, bool draining, CancellationToken ct) =>
        CallAsync(nameof(SetDrainingAsync), s => s.SetDrainingAsync(agentId, draining, ct), ct);

    public Task<bool> SetImpairedAsync(string agentId, bool impaired, CancellationToken ct) =>
        CallAsync(nameof(SetImpairedAsync), s => s.SetImpairedAsync(agentId, impaired, ct), ct);

    public Task<IReadOnlyList<ClusterNode>> ListNodesAsync(CancellationToken ct) =>
        CallAsync(nameof(ListNodesAsync), s => s.ListNodesAsync(ct), ct);

    public Task<ClusterChanges> ReadChangesAsync(long version, CancellationToken ct) =>
        CallAsync(
            nameof(ReadChangesAsync),
            s => database.StuckViews.Contains(process.Name) ? Task.FromResult(new ClusterChanges(version, HasExpiredSessions: false))
                : database.SharedChanges?.ReadAsync(s, version) ?? s.ReadChangesAsync(version, ct),
            ct);

    public Task<IReadOnlyList<Lease>> TakeAllLeasesAsync(Guid incarnation, Guid nodeLog, CancellationToken ct) =>
        CallAsync(nameof(TakeAllLeasesAsync), s => s.TakeAllLeasesAsync(incarnation, nodeLog, ct), ct);

    public Task<IReadOnlyList<Lease>> TakeTopicLeasesAsync(TopicId topic, Guid incarnation, Guid? nodeLog, CancellationToken ct) =>
        CallAsync(nameof(TakeTopicLeasesAsync), s => s.TakeTopicLeasesAsync(topic, incarnation, nodeLog, ct), ct);

    public Task<IReadOnlyList<Lease>> TakeLeasesAsync(Guid incarnation, IReadOnlyCollection<HeldLease> observed, CancellationToken ct) =>
        CallAsync(nameof(TakeLeasesAsync), _ => database.Mutated.TakeAsync(incarnation, observed), ct);

    public Task<IReadOnlyList<TopicPartition>> ReleaseLeasesAsync(
        Guid incarnation, IReadOnlyCollection<HeldLease> held, Guid? successor, TimeSpan reservation, CancellationToken ct) =>
        CallAsync(nameof(ReleaseLeasesAsync), s => s.ReleaseLeasesAsync(incarnation, held, successor, reservation, ct), ct);

    public Task CreateQuorumTopicAsync(TopicDescription topic, IReadOnlyList<ReplicaSet> replicas, CancellationToken ct) =>
        CallAsync(nameof(CreateQuorumTopicAsync), s => s.CreateQuorumTopicAsync(topic, replicas, ct), ct);

    public Task AddQuorumPartitionsAsync(TopicId topic, int partitions, IReadOnlyList<ReplicaSet> replicas, CancellationToken ct) =>
        CallAsync(nameof(AddQuorumPartitionsAsync), s => s.AddQuorumPartitionsAsync(topic, partitions, replicas, ct), ct);

    public Task<IReadOnlyList<Lease>> TakeQuorumLeasesAsync(Guid incarnation, IReadOnlyList<LeaderClaim> claims, CancellationToken ct) =>
        CallAsync(nameof(TakeQuorumLeasesAsync), _ => database.Mutated.TakeAsLeaderAsync(incarnation, claims), ct);

    public Task<IReadOnlyList<bool>> ChangeReplicasAsync(IReadOnlyList<ReplicaChange> changes, CancellationToken ct) =>
        CallAsync(nameof(ChangeReplicasAsync), s => s.ChangeReplicasAsync(changes, ct), ct);

    public Task<bool> RefoundAsync(Refounding plan, CancellationToken ct) =>
        CallAsync(nameof(RefoundAsync), s => s.RefoundAsync(plan, ct), ct);

    public Task ForgetHolderAsync(int holder, CancellationToken ct) =>
        CallAsync(nameof(ForgetHolderAsync), s => s.ForgetHolderAsync(holder, ct), ct);

    public Task<IReadOnlyList<TopicId>> FilterDeletedTopicsAsync(IReadOnlyList<TopicId> topics, CancellationToken ct) =>
        CallAsync(nameof(FilterDeletedTopicsAsync), s => s.FilterDeletedTopicsAsync(topics, ct), ct);

    public Task<bool> PreferAgentAsync(TopicPartition partition, string? agentId, CancellationToken ct) =>
        CallAsync(nameof(PreferAgentAsync), s => s.PreferAgentAsync(partition, agentId, ct), ct);

    public Task<IReadOnlyList<Lease>> ReadLeasesAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct) =>
        CallAsync(nameof(ReadLeasesAsync), s => s.ReadLeasesAsync(partitions, ct), ct);

    public Task<IReadOnlyList<Lease>> ListLeasesAsync(CancellationToken ct) =>
        CallAsync(nameof(ListLeasesAsync), s => s.ListLeasesAsync(ct), ct);

    public Task<IReadOnlyList<DeletedGroup>> ListDeletedGroupsAsync(CancellationToken ct) =>
        CallAsync(nameof(ListDeletedGroupsAsync), s => s.ListDeletedGroupsAsync(ct), ct);

    public Task ForgetDeletedGroupsAsync(IReadOnlyList<long> groups, CancellationToken ct) =>
        CallAsync(nameof(ForgetDeletedGroupsAsync), s => s.ForgetDeletedGroupsAsync(groups, ct), ct);

    public Task<IReadOnlyList<SliceOutcome>> CommitAsync(ObjectCommit commit, CancellationToken ct) =>
        CallAsync(nameof(CommitAsync), _ => database.Mutated.CommitAsync(commit), ct, commit);

    public Task<IReadOnlyList<SmallSlice>> ListSlicesFromAsync(IReadOnlyList<PageStart> starts, int limit, CancellationToken ct) =>
        CallAsync(nameof(ListSlicesFromAsync), s => s.ListSlicesFromAsync(starts, limit, ct), ct);

    public Task<IReadOnlyList<SmallSlice>> ListSmallSlicesAsync(
        TopicPartition partition, long fromOffset, long largeBytes, int limit, CancellationToken ct) =>
        CallAsync(nameof(ListSmallSlicesAsync), s => s.ListSmallSlicesAsync(partition, fromOffset, largeBytes, limit, ct), ct);

    public Task<IReadOnlyList<ObjectUse>> ListObjectUsesAsync(Guid after, int limit, CancellationToken ct) =>
        CallAsync(nameof(ListObjectUsesAsync), s => s.ListObjectUsesAsync(after, limit, ct), ct);

    public Task<IReadOnlyList<LiveSlice>> ListLiveSlicesAsync(Guid objectId, CancellationToken ct) =>
        CallAsync(nameof(ListLiveSlicesAsync), s => s.ListLiveSlicesAsync(objectId, ct), ct);

    public Task<DeadTotals> MeasureDeadBytesAsync(CancellationToken ct) =>
        CallAsync(nameof(MeasureDeadBytesAsync), s => s.MeasureDeadBytesAsync(ct), ct);

    public Task<int> ForgetDeletedTopicsAsync(TimeSpan age, CancellationToken ct) =>
        CallAsync(nameof(ForgetDeletedTopicsAsync), s => s.ForgetDeletedTopicsAsync(age, ct), ct);

    public Task<long> MeasureHeldBytesAsync(CancellationToken ct) => CallAsync(nameof(MeasureHeldBytesAsync), s => s.MeasureHeldBytesAsync(ct), ct);

    public Task<bool> CommitMoveAsync(MoveCommit move, CancellationToken ct) =>
        CallAsync(nameof(CommitMoveAsync), s => s.CommitMoveAsync(move, ct), ct, move);

    public Task<bool> CommitMergeAsync(MergeCommit merge, CancellationToken ct) =>
        CallAsync(nameof(CommitMergeAsync), s => s.CommitMergeAsync(merge, ct), ct, merge);

    public Task<IReadOnlySet<Guid>> FilterRestoredAsync(IReadOnlyCollection<Guid> objectIds, CancellationToken ct) =>
        CallAsync(nameof(FilterRestoredAsync), s => s.FilterRestoredAsync(objectIds, ct), ct);

    public Task<bool> AdoptAsync(long milestone, Adoption adoption, CancellationToken ct) =>
        CallAsync(nameof(AdoptAsync), s => s.AdoptAsync(milestone, adoption, ct), ct);

    public Task TakeVerdictsAsync(long milestone, CancellationToken ct) =>
        CallAsync(nameof(TakeVerdictsAsync), s => s.TakeVerdictsAsync(milestone, ct), ct);

    public Task<int> CutAsync(long milestone, NodeLogTails tails, CancellationToken ct) =>
        CallAsync(nameof(CutAsync), _ => database.Mutated.CutAsync(milestone, tails), ct);

    public Task<bool> FinishCutAsync(HeldLease lease, Guid holder, CancellationToken ct) =>
        CallAsync(nameof(FinishCutAsync), s => s.FinishCutAsync(lease, holder, ct), ct);

    public Task<CompactionState?> ReadCompactionStateAsync(TopicPartition partition, long stableOffset, long lagMs, CancellationToken ct) =>
        CallAsync(nameof(ReadCompactionStateAsync), s => s.ReadCompactionStateAsync(partition, stableOffset, lagMs, ct), ct);

    public Task<IReadOnlyList<CompactionSlice>> ListCompactionSlicesAsync(
        TopicPartition partition, long fromOffset, int limit, CancellationToken ct) =>
        CallAsync(nameof(ListCompactionSlicesAsync), s => s.ListCompactionSlicesAsync(partition, fromOffset, limit, ct), ct);

    public Task<CompactionOutcome> CommitCompactionAsync(CompactionCommit commit, CancellationToken ct) =>
        CallAsync(nameof(CommitCompactionAsync), _ => database.Mutated.CompactAsync(commit), ct, commit);

    public Task<bool> HoldMaintenanceAsync(Guid incarnation, TimeSpan timeToLive, CancellationToken ct) =>
        CallAsync(nameof(HoldMaintenanceAsync), s => s.HoldMaintenanceAsync(incarnation, timeToLive, ct), ct);

    public Task<IReadOnlyList<SegmentRow>> ListSegmentsAsync(TopicPartition partition, long fromOffset, int limit, CancellationToken ct) =>
        CallAsync(nameof(ListSegmentsAsync), s => s.ListSegmentsAsync(partition, fromOffset, limit, ct), ct);

    public Task<IReadOnlyList<SegmentRow>> ListSegmentPagesAsync(IReadOnlyList<PageStart> starts, int limit, CancellationToken ct) =>
        CallAsync(nameof(ListSegmentPagesAsync), s => s.ListSegmentPagesAsync(starts, limit, ct), ct);

    public Task<IReadOnlyDictionary<TopicPartition, long>> ReadSliceBytesAsync(CancellationToken ct) =>
        CallAsync(nameof(ReadSliceBytesAsync), s => s.ReadSliceBytesAsync(ct), ct);

    public Task<IReadOnlyList<ProducerStateSlices?>> FindProducerStatesAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct) =>
        CallAsync(nameof(FindProducerStatesAsync), _ => database.Mutated.FindProducersAsync(partitions), ct);

    public Task<IReadOnlyList<byte[]?>> ReadSnapshotsAsync(IReadOnlyCollection<SegmentRow> slices, CancellationToken ct) =>
        CallAsync(nameof(ReadSnapshotsAsync), s => s.ReadSnapshotsAsync(slices, ct), ct);

    public Task<IReadOnlyList<LeaderEpochRow>> ListLeaderEpochsAsync(TopicPartition partition, CancellationToken ct) =>
        CallAsync(nameof(ListLeaderEpochsAsync), s => s.ListLeaderEpochsAsync(partition, ct), ct);

    public Task<IReadOnlyList<AbortedTransaction>> ListAbortedAsync(TopicPartition partition, long fromOffset, long toOffset, CancellationToken ct) =>
        CallAsync(nameof(ListAbortedAsync), s => s.ListAbortedAsync(partition, fromOffset, toOffset, ct), ct);

    public Task<long> ReadStableOffsetAsync(TopicPartition partition, CancellationToken ct) =>
        CallAsync(nameof(ReadStableOffsetAsync), s => s.ReadStableOffsetAsync(partition, ct), ct);

    public Task<long?> AdvanceLogStartAsync(TopicPartition partition, Guid holder, long epoch, long logStart, CancellationToken ct) =>
        CallAsync(nameof(AdvanceLogStartAsync), s => s.AdvanceLogStartAsync(partition, holder, epoch, logStart, ct), ct);

    public Task<int> PruneAsync(int limit, CancellationToken ct) =>
        CallAsync(nameof(PruneAsync), _ => database.Mutated.PruneAsync(limit), ct);

    public Task<IReadOnlySet<Guid>> FilterKnownAsync(IReadOnlyCollection<Guid> objectIds, CancellationToken ct) =>
        CallAsync(nameof(FilterKnownAsync), s => s.FilterKnownAsync(objectIds, ct), ct);

    public Task<IReadOnlyList<PartitionKnowledge>> ReadKnowledgeAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct) =>
        CallAsync(nameof(ReadKnowledgeAsync), s => s.ReadKnowledgeAsync(partitions, ct), ct);

    public Task<long> CountPendingDeletesAsync(CancellationToken ct) =>
        CallAsync(nameof(CountPendingDeletesAsync), s => s.CountPendingDeletesAsync(ct), ct);

    public Task<bool> HasObjectsAsync(CancellationToken ct) => CallAsync(nameof(HasObjectsAsync), s => s.HasObjectsAsync(ct), ct);

    public Task<ObjectTotals> MeasureObjectsAsync(CancellationToken ct) =>
        CallAsync(nameof(MeasureObjectsAsync), s => s.MeasureObjectsAsync(ct), ct);

    public Task<bool> TombstoneAsync(Guid objectId, string key, long bytes, CancellationToken ct) =>
        CallAsync(nameof(TombstoneAsync), s => s.TombstoneAsync(objectId, key, bytes, ct), ct);

    public Task<IReadOnlyList<PendingObject>> ListPendingDeletesAsync(TimeSpan age, int limit, CancellationToken ct) =>
        CallAsync(nameof(ListPendingDeletesAsync), s => s.ListPendingDeletesAsync(age, limit, ct), ct);

    public Task MarkDeletedAsync(IReadOnlyCollection<Guid> objectIds, CancellationToken ct) =>
        CallAsync(nameof(MarkDeletedAsync), s => s.MarkDeletedAsync(objectIds, ct), ct);

    public Task<int> ForgetTombstonesAsync(TimeSpan age, CancellationToken ct) =>
        CallAsync(nameof(ForgetTombstonesAsync), s => s.ForgetTombstonesAsync(age, ct), ct);

    public Task<(Guid ClusterId, bool Created)> GetOrCreateClusterAsync(Guid candidate, CancellationToken ct) =>
        CallAsync(nameof(GetOrCreateClusterAsync), s => s.GetOrCreateClusterAsync(candidate, ct), ct);

    public Task<Exception> Failed { get; } = new TaskCompletionSource<Exception>().Task;

    public Task CheckAsync(CancellationToken ct) =>
        CallAsync(nameof(CheckAsync), s => s.CheckAsync(ct), ct);

    public Task<long> ReadMilestoneAsync(CancellationToken ct) =>
        CallAsync(nameof(ReadMilestoneAsync), s => s.ReadMilestoneAsync(ct), ct);

    public Task<long> RaiseMilestoneAsync(CancellationToken ct) =>
        CallAsync(nameof(RaiseMilestoneAsync), s => s.RaiseMilestoneAsync(ct), ct);

    public Task<OwnerState?> ReadOwnerAsync(TopicPartition? partition, CancellationToken ct) =>
        CallAsync(nameof(ReadOwnerAsync), s => s.ReadOwnerAsync(partition, ct), ct);

    public Task StoreTimelineAsync(CancellationToken ct) => CallAsync(nameof(StoreTimelineAsync), s => s.StoreTimelineAsync(ct), ct);

    public Task MarkLostAsync(Guid clusterId, long nextEra, string? lostChanges, CancellationToken ct) =>
        CallAsync(nameof(MarkLostAsync), s => s.MarkLostAsync(clusterId, nextEra, lostChanges, ct), ct);

    public Task<long?> RaiseLastMilestoneAsync(CancellationToken ct) =>
        CallAsync(nameof(RaiseLastMilestoneAsync), s => s.RaiseLastMilestoneAsync(ct), ct);

    public Task<bool> HoldTakeOverAsync(Guid taker, TimeSpan timeToLive, bool force, CancellationToken ct) =>
        CallAsync(nameof(HoldTakeOverAsync), s => s.HoldTakeOverAsync(taker, timeToLive, force, ct), ct);

    public Task<bool> FinishTakeOverAsync(Guid taker, long milestone, CancellationToken ct) =>
        CallAsync(nameof(FinishTakeOverAsync), _ => database.Mutated.FinishTakeOverAsync(taker, milestone), ct);

    public Task DiscardAsync(IReadOnlyList<PendingObject> unused, CancellationToken ct) =>
        CallAsync(nameof(DiscardAsync), s => s.DiscardAsync(unused, ct), ct, unused);

    public Task<long> AllocateProducerIdsAsync(int count, CancellationToken ct) =>
        CallAsync(nameof(AllocateProducerIdsAsync), s => s.AllocateProducerIdsAsync(count, ct), ct);

    public Task CreateTopicAsync(TopicDescription topic, CancellationToken ct) =>
        CallAsync(nameof(CreateTopicAsync), s => s.CreateTopicAsync(topic, ct), ct);

    public Task<IReadOnlyList<TopicDescription>> ListTopicsAsync(CancellationToken ct) =>
        CallAsync(nameof(ListTopicsAsync), s => s.ListTopicsAsync(ct), ct);

    public Task<bool> OwnsObjectAsync(string agentGroup, Guid objectId, CancellationToken ct) =>
        CallAsync(nameof(OwnsObjectAsync), s => s.OwnsObjectAsync(agentGroup, objectId, ct), ct);

    public Task<IReadOnlyList<TopicId>> ListDeletedTopicsAsync(CancellationToken ct) =>
        CallAsync(nameof(ListDeletedTopicsAsync), s => s.ListDeletedTopicsAsync(ct), ct);

    public Task<EarlierLog> FindEarlierLogAsync(TopicId topic, TimeSpan age, CancellationToken ct) =>
        CallAsync(nameof(FindEarlierLogAsync), s => s.FindEarlierLogAsync(topic, age, ct), ct);

    public Task<TopicConfig> ChangeTopicConfigAsync(TopicId topic, Func<TopicConfig, TopicConfig> change, CancellationToken ct) =>
        CallAsync(nameof(ChangeTopicConfigAsync), _ => database.Mutated.ChangeConfigAsync(topic, change), ct);

    public Task AddPartitionsAsync(TopicId topic, int partitions, CancellationToken ct) =>
        CallAsync(nameof(AddPartitionsAsync), s => s.AddPartitionsAsync(topic, partitions, ct), ct);

    public Task DeleteTopicAsync(TopicId topic, CancellationToken ct) =>
        CallAsync(nameof(DeleteTopicAsync), _ => database.Mutated.DeleteAsync(topic), ct, topic);

    private async Task CallAsync(string name, Func<IMetadataStore, Task> run, CancellationToken ct, object? argument = null) => await CallAsync(name, async s =>
    {
        await run(s);
        return true;
    }, ct, argument);

    private Task<T> CallAsync<T>(string name, Func<IMetadataStore, Task<T>> run, CancellationToken ct, object? argument = null)
    {
        if (ct.IsCancellationRequested)
        {
            return Task.FromCanceled<T>(ct);
        }
        database.Calling?.Invoke(process, name);
        MetadataFaults faults = database.Faults;
        TimeSpan pause = faults.PausedUntil - process.Kernel.Now;
        TimeSpan there = database.Random.Duration(faults.Latency.First, faults.Latency.Last) + (pause > TimeSpan.Zero ? pause : TimeSpan.Zero);
        if (name is nameof(CommitOffsetsAsync) or nameof(StageOffsetsAsync))
        {
            // The store gives one guarantee for concurrent calls: the commits of a group take effect in call order.
            there = TimeSpan.FromTicks(Math.Max(there.Ticks, (_lastOffsetCommit - process.Kernel.Now).Ticks + 1));
            _lastOffsetCommit = process.Kernel.Now + there;
        }
        bool isCutOff = !embedded && database.CutOff.GetValueOrDefault(process.Name) > process.Kernel.Now;
        bool before = database.Random.Chance(faults.FailsBefore) || isCutOff;
        bool lost = database.Random.Chance(faults.LosesReply);
        if (database.Links.TryGetValue(process.Name, out BrokenLink link))
        {
            (before, lost) = (link != BrokenLink.LosesResponses, true);
            return WorldCall.RunAsync(process, there, Act, link == BrokenLink.Refuses ? there : CallTimeout, embedded, ct);
        }
        return WorldCall.RunAsync(process, there, Act, there / 4, embedded, ct);

        T Act()
        {
            if (before)
            {
                throw new MetadataUnavailableException("The simulated metadata store did nothing.");
            }
            T result = database.Run(process, name, run, argument);
            return lost ? throw new MetadataUnavailableException("The simulated answer of the metadata store was lost.") : result;
        }
    }
}
