using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <content>The port <see cref="IReplicaStore"/>.</content>
public sealed partial class SqlMetadataStore
{
    /// <inheritdoc/>
    public Task CreateQuorumTopicAsync(TopicDescription topic, IReadOnlyList<ReplicaSet> replicas, CancellationToken ct) =>
        _sql.WriteAsync(s => ReplicaSql.CreateTopic(s, topic, replicas), ct);

    /// <inheritdoc/>
    public Task AddQuorumPartitionsAsync(TopicId topic, int partitions, IReadOnlyList<ReplicaSet> replicas, CancellationToken ct) =>
        _sql.WriteAsync(s => ReplicaSql.AddPartitions(s, topic, partitions, replicas), ct);

    /// <inheritdoc/>
    public Task<IReadOnlyList<Lease>> TakeQuorumLeasesAsync(Guid incarnation, IReadOnlyList<LeaderClaim> claims, CancellationToken ct) =>
        _sql.WriteAsync<IReadOnlyList<Lease>>(s => SplitSql.AddTo(s, LeaseSql.TakeAsLeader(s, incarnation, claims)), ct);

    /// <inheritdoc/>
    public Task<IReadOnlyList<bool>> ChangeReplicasAsync(IReadOnlyList<ReplicaChange> changes, CancellationToken ct) =>
        _sql.WriteAsync<IReadOnlyList<bool>>(s => ReplicaSql.Change(s, changes), ct);

    /// <inheritdoc/>
    public Task<bool> RefoundAsync(Refounding plan, CancellationToken ct) => EndTransactionsAsync(s => ReplicaSql.Refound(s, plan), ct);

    /// <inheritdoc/>
    public Task ForgetHolderAsync(int holder, CancellationToken ct) => _sql.WriteAsync(s => HolderSql.Forget(s, holder), ct);

    /// <inheritdoc/>
    public Task<IReadOnlyList<TopicId>> FilterDeletedTopicsAsync(IReadOnlyList<TopicId> topics, CancellationToken ct) =>
        _sql.ReadAsync<IReadOnlyList<TopicId>>(s => ReplicaSql.FilterDeleted(s, topics), ct);
}
