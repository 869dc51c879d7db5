using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <content>The splits of topics.</content>
public sealed partial class SqlMetadataStore
{
    /// <inheritdoc/>
    public Task<TopicDescription> BeginSplitAsync(SplitStart start, CancellationToken ct) => _sql.WriteAsync(s => SplitSql.Begin(s, start), ct);

    /// <inheritdoc/>
    public Task<EndedSplits> EndSplitsAsync(TopicId topic, Guid holder, IReadOnlyList<SplitEnd> ends, CancellationToken ct) =>
        _sql.WriteAsync(s => SplitSql.End(s, topic, holder, ends), ct);

    /// <inheritdoc/>
    public Task<TopicDescription> CopySplitsAsync(TopicId topic, TopicSplits splits, IReadOnlyList<ReplicaSet>? replicas, CancellationToken ct) =>
        _sql.WriteAsync(s => SplitSql.Copy(s, topic, splits, replicas), ct);
}
