using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Reading;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Requests;

/// <summary>Serves requests for all partitions in a process that leads none: it sends appends to the leaders, and reads objects itself.</summary>
internal sealed class RemotePartitions(
    Guid clusterId, string? agentGroup, BrokerPorts ports, TopicCatalog catalog, Forwarder forwarder, FollowedPartitions followed,
    FollowerReads reads, LinearizableReads linearizable, OffsetFinder offsets, EpochHistory epochs, PartitionMarks marks, MarkerSender markers)
    : StoredPartitions(clusterId, agentGroup, ports, catalog, markers), IPartitions
{
    private readonly ITracer? _tracer = ports.Tracer;

    public Task<AppendResult> Append(in AppendRequest request)
    {
        IAppendTrace? trace = _tracer?.StartForward(request);
        Task<AppendResult> answer = forwarder.Append(request with { Trace = trace });
        trace?.EndWith(answer);
        return answer;
    }

    // The leader may already have stored the batch.
    public bool Withdraw(TopicPartition partition, Task<AppendResult> append) => false;

    public ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(request);
        return request.Consistency == ReadConsistency.Linearizable ? linearizable.FetchAsync(request, ct) : reads.FetchAsync(request, ct);
    }

    // A client that has just got an acknowledgement expects its records below the end, so the marks come from the metadata or the leader.
    public Task<OffsetResult> FindOffsetAsync(
        TopicPartition partition, OffsetQuery query, long timestampMs, ReadConsistency consistency, OffsetPatience patience, CancellationToken ct) =>
        StorageFaults.TranslateAsync(async () =>
        {
            FollowedPartition found = Follow(partition);
            if (found.HasRemoteTail || consistency == ReadConsistency.Eventual)
            {
                return await reads.FindOffsetAsync(found, query, timestampMs, consistency, patience, ct);
            }
            await linearizable.ConfirmAsync(found, ct);
            if (OffsetFinder.NeedsNewest(query))
            {
                await followed.AskForAnsweredAsync(found, patience);
            }
            return await offsets.FindAsync(found, query, timestampMs, patience, ct);
        });

    public Task<EpochEnd> FindEpochEndAsync(TopicPartition partition, long epoch, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => reads.FindEpochEndAsync(Follow(partition), epochs, epoch, ct));

    public IReadOnlyList<PartitionStatus> Describe(TopicId topic) => [.. PartitionsOf(topic).Select(Describe)];

    public PartitionStatus Describe(TopicPartition partition) => Follow(partition).Describe();

    public Task<IReadOnlyList<PartitionStatus>> ReadAsync(
        TopicId topic, CancellationToken ct, bool needsOffsets = true) => StorageFaults.TranslateAsync(() =>
    {
        PartitionStatus[] unknown = [.. PartitionsOf(topic).Select(PartitionStatus.Offline)];
        return needsOffsets ? marks.ReadAsync(unknown, ct) : marks.TryReadAsync(unknown, ct);
    });

    public Task<IReadOnlyList<PartitionStatus>> ReadAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => marks.ReadAsync([.. partitions.Select(PartitionStatus.Offline)], ct));

    public Task<long> FindTimeAsync(PartitionStatus partition, long timestampMs, CancellationToken ct) =>
        StorageFaults.TranslateAsync(async () => followed.Find(partition.Partition) is { HasRemoteTail: true } found
            ? (await reads.Tails.FindOffsetAsync(found, OffsetQuery.ByTimestamp, timestampMs, ReadConsistency.Strong, ct)).Offset
            : await offsets.FindInObjectsAsync(partition, timestampMs, ct));

    public Task<IReadOnlyList<ProducerEntry>> ListProducersAsync(TopicPartition partition, CancellationToken ct) =>
        StorageFaults.TranslateAsync(
            () => forwarder.AskLeaderAsync(Require(partition), (peers, leader) => peers.ListProducersAsync(leader, partition, ct)));

    public Task<long> DeleteRecordsAsync(TopicPartition partition, long offset, CancellationToken ct) =>
        StorageFaults.TranslateAsync(
            () => forwarder.AskLeaderAsync(Require(partition), (peers, leader) => peers.DeleteRecordsAsync(leader, partition, offset, ct)));

    private FollowedPartition Follow(TopicPartition partition) => followed.Find(partition) ?? throw Refuse(partition);
}
