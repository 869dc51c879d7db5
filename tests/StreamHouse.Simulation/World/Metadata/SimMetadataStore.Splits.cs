using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Simulation.World.Metadata;

/// <content>The splits of topics.</content>
internal sealed partial class SimMetadataStore
{
    public Task<TopicDescription> BeginSplitAsync(SplitStart start, CancellationToken ct) =>
        CallAsync(nameof(BeginSplitAsync), s => s.BeginSplitAsync(start, ct), ct);

    public Task<EndedSplits> EndSplitsAsync(TopicId topic, Guid holder, IReadOnlyList<SplitEnd> ends, CancellationToken ct) =>
        CallAsync(nameof(EndSplitsAsync), s => s.EndSplitsAsync(topic, holder, ends, ct), ct);

    public Task<TopicDescription> CopySplitsAsync(TopicId topic, TopicSplits splits, IReadOnlyList<ReplicaSet>? replicas, CancellationToken ct) =>
        CallAsync(nameof(CopySplitsAsync), s => s.CopySplitsAsync(topic, splits, replicas, ct), ct);
}
