using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

public sealed partial class SqlMetadataStore
{
    /// <inheritdoc/>
    public Task<IReadOnlyList<QueueRow>> ListQueuesAsync(string? group, TopicId? topic, CancellationToken ct) =>
        _sql.ReadAsync<IReadOnlyList<QueueRow>>(s => QueueSql.List(s, group, topic), ct);

    /// <inheritdoc/>
    public Task<QueueLoad> LoadQueueAsync(QueueClaim claim, CancellationToken ct) =>
        _sql.WriteAsync(s => QueueSql.Load(s, claim), ct);

    /// <inheritdoc/>
    public Task<IReadOnlyList<bool>> WriteQueuesAsync(IReadOnlyList<QueueWrite> writes, CancellationToken ct) =>
        _sql.WriteAsync<IReadOnlyList<bool>>(s => QueueSql.Write(s, writes), ct);

    /// <inheritdoc/>
    public Task<bool> StartQueueAsync(QueueStarts starts, CancellationToken ct) =>
        _sql.WriteAsync(s => QueueAdminSql.Start(s, starts), ct);

    /// <inheritdoc/>
    public Task DeleteQueuesAsync(string group, TopicId? topic, string resetsName, CancellationToken ct) =>
        _sql.WriteAsync(s => QueueAdminSql.Delete(s, group, topic, resetsName), ct);

    /// <inheritdoc/>
    public Task RemoveQueueAsync(string group, TopicId topic, IReadOnlyList<string> settings, string resetsName, CancellationToken ct) =>
        _sql.WriteAsync(s => QueueAdminSql.Remove(s, group, topic, settings, resetsName), ct);
}
