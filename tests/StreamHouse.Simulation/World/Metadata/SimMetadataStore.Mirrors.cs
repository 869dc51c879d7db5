using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Simulation.World.Metadata;

/// <content>Mirrors, seals and active-active topics.</content>
internal sealed partial class SimMetadataStore
{
    public Task<LinkRows> ReadLinksAsync(CancellationToken ct) =>
        CallAsync(nameof(ReadLinksAsync), s => s.ReadLinksAsync(ct), ct);

    public Task<LinkProgress> ReadLinkProgressAsync(TopicId? topic, CancellationToken ct) =>
        CallAsync(nameof(ReadLinkProgressAsync), s => s.ReadLinkProgressAsync(topic, ct), ct);

    public Task<Dictionary<int, long>?> ReadFinalOffsetsAsync(TopicId topic, CancellationToken ct) =>
        CallAsync(nameof(ReadFinalOffsetsAsync), s => s.ReadFinalOffsetsAsync(topic, ct), ct);

    public Task CreateMirrorAsync(
        TopicDescription topic, IReadOnlyList<ReplicaSet>? replicas, StoredMirror mirror, TopicId? replaced, long producerIdBase,
        CancellationToken ct, IReadOnlyList<KeptOffsets>? kept = null) =>
        CallAsync(nameof(CreateMirrorAsync), s => s.CreateMirrorAsync(topic, replicas, mirror, replaced, producerIdBase, ct, kept), ct);

    public Task<bool> TurnIntoMirrorAsync(StoredMirror mirror, Dictionary<int, long> finalOffsets, long producerIdBase, CancellationToken ct) =>
        CallAsync(nameof(TurnIntoMirrorAsync), s => s.TurnIntoMirrorAsync(mirror, finalOffsets, producerIdBase, ct), ct);

    public Task<bool> GrowMirrorAsync(TopicId topic, int partitions, IReadOnlyList<ReplicaSet>? replicas, CancellationToken ct) =>
        CallAsync(nameof(GrowMirrorAsync), s => s.GrowMirrorAsync(topic, partitions, replicas, ct), ct);

    public Task<bool> TryChangeMirrorAsync(StoredMirror mirror, IReadOnlyList<CopiedOffset> offsets, CancellationToken ct) =>
        CallAsync(nameof(TryChangeMirrorAsync), s => s.TryChangeMirrorAsync(mirror, offsets, ct), ct);

    public Task<bool> ForgetMirrorAsync(TopicId topic, CancellationToken ct) =>
        CallAsync(nameof(ForgetMirrorAsync), s => s.ForgetMirrorAsync(topic, ct), ct);

    public Task CopyOffsetsAsync(IReadOnlyList<CopiedOffset> offsets, CancellationToken ct) =>
        CallAsync(nameof(CopyOffsetsAsync), s => s.CopyOffsetsAsync(offsets, ct), ct);

    public Task<WriteGate?> SettleGateAsync(GateChange change, CancellationToken ct) =>
        CallAsync(nameof(SettleGateAsync), s => s.SettleGateAsync(change, ct), ct);

    public Task<bool> StoreSourceEpochAsync(Guid holder, HeldLease lease, int epoch, long fromOffset, CancellationToken ct) =>
        CallAsync(nameof(StoreSourceEpochAsync), s => s.StoreSourceEpochAsync(holder, lease, epoch, fromOffset, ct), ct);

    public Task StoreLinkProgressAsync(Guid holder, IReadOnlyList<LinkReport> reports, IReadOnlyList<TombstoneFence> fences, CancellationToken ct) =>
        CallAsync(nameof(StoreLinkProgressAsync), s => s.StoreLinkProgressAsync(holder, reports, fences, ct), ct);

    public Task<bool> TryChangePatternAsync(StoredPattern pattern, CancellationToken ct) =>
        CallAsync(nameof(TryChangePatternAsync), s => s.TryChangePatternAsync(pattern, ct), ct);

    public Task DeletePatternAsync(Guid id, CancellationToken ct) =>
        CallAsync(nameof(DeletePatternAsync), s => s.DeletePatternAsync(id, ct), ct);

    public Task<bool> TryChangeRegionAsync(StoredRegion region, CancellationToken ct) =>
        CallAsync(nameof(TryChangeRegionAsync), s => s.TryChangeRegionAsync(region, ct), ct);
}
