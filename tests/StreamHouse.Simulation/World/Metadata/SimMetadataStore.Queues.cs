using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Simulation.World.Metadata;

internal sealed partial class SimMetadataStore
{
    public Task<IReadOnlyList<QueueRow>> ListQueuesAsync(string? group, TopicId? topic, CancellationToken ct) =>
        CallAsync(nameof(ListQueuesAsync), s => s.ListQueuesAsync(group, topic, ct), ct);

    public Task<QueueLoad> LoadQueueAsync(QueueClaim claim, CancellationToken ct) =>
        CallAsync(nameof(LoadQueueAsync), s => s.LoadQueueAsync(claim, ct), ct);

    public Task<IReadOnlyList<bool>> WriteQueuesAsync(IReadOnlyList<QueueWrite> writes, CancellationToken ct) =>
        CallAsync(nameof(WriteQueuesAsync), s => s.WriteQueuesAsync(writes, ct), ct);

    public Task<bool> StartQueueAsync(QueueStarts starts, CancellationToken ct) =>
        CallAsync(nameof(StartQueueAsync), s => s.StartQueueAsync(starts, ct), ct);

    public Task DeleteQueuesAsync(string group, TopicId? topic, string resetsName, CancellationToken ct) =>
        CallAsync(nameof(DeleteQueuesAsync), s => s.DeleteQueuesAsync(group, topic, resetsName, ct), ct);

    public Task RemoveQueueAsync(string group, TopicId topic, IReadOnlyList<string> settings, string resetsName, CancellationToken ct) =>
        CallAsync(nameof(RemoveQueueAsync), s => s.RemoveQueueAsync(group, topic, settings, resetsName, ct), ct);
}
