using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <content>Holds and branches.</content>
public sealed partial class SqlMetadataStore
{
    /// <inheritdoc/>
    public Task<RecoveryState> ReadRecoveryAsync(bool withChanges, CancellationToken ct) =>
        _sql.ReadAsync(s => HoldSql.Read(s, withChanges), ct);

    /// <inheritdoc/>
    public Task<long> RequestCheckpointAsync(CancellationToken ct) =>
        _sql.WriteAsync(HoldSql.Request, ct);

    /// <inheritdoc/>
    /// <remarks>Dropping the checkpoints on a full disk uses the reserve. If new ones began in the freed space, the next drops would use it up.</remarks>
    public Task<long> BeginCheckpointAsync(Guid hold, CancellationToken ct) => _sql.TryRegainReserve()
        ? _sql.WriteAsync(s => HoldSql.Begin(s, hold), ct)
        : Task.FromException<long>(new BrokerException(BrokerErrorCode.NoSpace, "The disk of the metadata has no space for checkpoints."));

    /// <inheritdoc/>
    public Task<bool> CompleteCheckpointAsync(Guid hold, CheckpointInfo checkpoint, ChangeMarks marks, long version, CancellationToken ct) =>
        _sql.WriteAsync(s => HoldSql.Complete(s, hold, checkpoint, marks, version), ct);

    /// <inheritdoc/>
    public Task FailCheckpointAsync(Guid hold, string reason, CancellationToken ct) =>
        _sql.WriteAsync(s => HoldSql.Fail(s, hold, reason), ct);

    /// <inheritdoc/>
    public Task<bool> PinCheckpointAsync(Guid hold, HoldKind kind, long number, CancellationToken ct) =>
        _sql.WriteAsync(s => HoldSql.Pin(s, hold, kind, number), ct);

    /// <inheritdoc/>
    public Task<bool> RenewHoldAsync(Guid hold, CancellationToken ct) =>
        _sql.WriteAsync(s => HoldSql.Renew(s, hold), ct);

    /// <inheritdoc/>
    public Task ReleaseHoldAsync(Guid hold, bool isBackedUp, CancellationToken ct) =>
        _sql.FreeAsync(s => HoldSql.Release(s, hold, isBackedUp), ct);

    /// <inheritdoc/>
    public Task RetireCheckpointsAsync(IReadOnlyList<long> numbers, CancellationToken ct) =>
        _sql.FreeAsync(s => HoldSql.Retire(s, numbers), ct);

    /// <inheritdoc/>
    public Task StopCheckpointsAsync(CheckpointMode mode, string reason, CancellationToken ct) =>
        _sql.FreeAsync(s => HoldSql.Stop(s, mode, reason), ct);

    /// <inheritdoc/>
    public Task ForgetCheckpointsAsync(IReadOnlyList<long> numbers, CancellationToken ct) =>
        _sql.FreeAsync(s => HoldSql.Forget(s, numbers), ct);

    /// <inheritdoc/>
    public Task<bool> ClearRestoreNoteAsync(CancellationToken ct) =>
        _sql.WriteAsync(HoldSql.ClearNote, ct);

    /// <inheritdoc/>
    public Task BeginBranchAsync(TopicDescription topic, TopicId source, CancellationToken ct) =>
        _sql.WriteAsync(s => BranchSql.Begin(s, topic, source), ct);

    /// <inheritdoc/>
    public Task AddToBranchAsync(TopicId topic, byte[] page, CancellationToken ct) =>
        _sql.WriteAsync(s => BranchSql.Add(s, topic, page), ct);

    /// <inheritdoc/>
    public Task FinishBranchAsync(
        TopicDescription topic, TopicId? replaced, IReadOnlyList<ReplicaSet>? replicas, CancellationToken ct, TopicId? undeleted = null) =>
        EndTransactionsAsync(s => BranchSql.Finish(s, topic, replaced, undeleted, replicas), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> ListBranchesAsync(TopicId topic, CancellationToken ct) =>
        await _sql.ReadAsync(s => BranchSql.ListRelatives(s, topic), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<KeptTopic>> ListKeptTopicsAsync(string? agentGroup, string? name, CancellationToken ct) =>
        await _sql.ReadAsync(s => BranchSql.ListKept(s, agentGroup, name), ct);
}
