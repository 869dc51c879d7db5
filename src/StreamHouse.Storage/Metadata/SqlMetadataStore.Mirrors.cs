using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <content>Mirrors, seals and active-active topics.</content>
public sealed partial class SqlMetadataStore
{
    /// <inheritdoc/>
    public Task<LinkRows> ReadLinksAsync(CancellationToken ct) =>
        _sql.ReadAsync(s => MirrorSql.Read(s), ct);

    /// <inheritdoc/>
    public Task<LinkProgress> ReadLinkProgressAsync(TopicId? topic, CancellationToken ct) =>
        _sql.ReadAsync(s => LinkProgressSql.Read(s, topic), ct);

    /// <inheritdoc/>
    public Task<Dictionary<int, long>?> ReadFinalOffsetsAsync(TopicId topic, CancellationToken ct) =>
        _sql.ReadAsync(s => GateSql.ReadFinalOffsets(s, topic), ct);

    /// <inheritdoc/>
    public Task CreateMirrorAsync(
        TopicDescription topic, IReadOnlyList<ReplicaSet>? replicas, StoredMirror mirror, TopicId? replaced, long producerIdBase,
        CancellationToken ct, IReadOnlyList<KeptOffsets>? kept = null) =>
        _sql.WriteAsync(s => MirrorSql.Create(s, topic, replicas, mirror, replaced, producerIdBase, kept ?? []), ct);

    /// <inheritdoc/>
    public Task<bool> TurnIntoMirrorAsync(StoredMirror mirror, Dictionary<int, long> finalOffsets, long producerIdBase, CancellationToken ct) =>
        _sql.WriteAsync(s => MirrorSql.TurnInto(s, mirror, finalOffsets, producerIdBase), ct);

    /// <inheritdoc/>
    public Task<bool> GrowMirrorAsync(TopicId topic, int partitions, IReadOnlyList<ReplicaSet>? replicas, CancellationToken ct) =>
        _sql.WriteAsync(s => MirrorSql.Grow(s, topic, partitions, replicas), ct);

    /// <inheritdoc/>
    public Task<bool> TryChangeMirrorAsync(StoredMirror mirror, IReadOnlyList<CopiedOffset> offsets, CancellationToken ct) =>
        _sql.WriteAsync(s => MirrorSql.TryChange(s, mirror, offsets), ct);

    /// <inheritdoc/>
    public Task<bool> ForgetMirrorAsync(TopicId topic, CancellationToken ct) =>
        _sql.WriteAsync(s => MirrorSql.TryForget(s, topic), ct);

    /// <inheritdoc/>
    public Task CopyOffsetsAsync(IReadOnlyList<CopiedOffset> offsets, CancellationToken ct) =>
        _sql.WriteAsync(s => MirrorSql.CopyOffsets(s, offsets), ct);

    /// <inheritdoc/>
    public Task<WriteGate?> SettleGateAsync(GateChange change, CancellationToken ct) =>
        _sql.WriteAsync(s => GateSql.Settle(s, change), ct);

    /// <inheritdoc/>
    public Task<bool> StoreSourceEpochAsync(Guid holder, HeldLease lease, int epoch, long fromOffset, CancellationToken ct) =>
        _sql.WriteAsync(s => LinkProgressSql.StoreEpoch(s, holder, lease, epoch, fromOffset), ct);

    /// <inheritdoc/>
    public Task StoreLinkProgressAsync(Guid holder, IReadOnlyList<LinkReport> reports, IReadOnlyList<TombstoneFence> fences, CancellationToken ct) =>
        _sql.WriteAsync(s => LinkProgressSql.Store(s, holder, reports, fences), ct);

    /// <inheritdoc/>
    public Task<bool> TryChangePatternAsync(StoredPattern pattern, CancellationToken ct) =>
        _sql.WriteAsync(s => MirrorSql.TryChange(s, pattern), ct);

    /// <inheritdoc/>
    public Task DeletePatternAsync(Guid id, CancellationToken ct) =>
        _sql.WriteAsync(s => MirrorSql.DeletePattern(s, id), ct);

    /// <inheritdoc/>
    public Task<bool> TryChangeRegionAsync(StoredRegion region, CancellationToken ct) =>
        _sql.WriteAsync(s => MirrorSql.TryChange(s, region), ct);
}
