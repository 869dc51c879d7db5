using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Reading;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Topics;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Requests;

/// <summary>
/// Serves requests for partitions that this process leads. Refuses the others with the reason, except reads that any process may serve.
/// </summary>
internal sealed class LocalPartitions(
    Guid clusterId, string? agentGroup, BrokerPorts ports, TopicCatalog catalog, LedPartitions led, FetchCoordinator fetches,
    FollowerReads? followerReads, LinearizableReads linearizable, OffsetFinder offsets, EpochHistory epochs, PartitionMarks marks,
    Func<PartitionWriter, SegmentUploader> uploaderOf, MarkerSender markers)
    : StoredPartitions(clusterId, agentGroup, ports, catalog, markers), IPartitions
{
    private readonly LogStarts _logStarts = new(ports.Metadata);
    private readonly IPeerCalls? _peers = ports.PeerCalls;
    private bool _stopping;

    /// <summary>Refuses all further appends.</summary>
    public void Stop() => Volatile.Write(ref _stopping, true);

    public Task<AppendResult> Append(in AppendRequest request) => Append(request, led.Find(request.Partition));

    /// <summary>Appends to a writer that the caller has checked. Refuses the batch if there is no writer.</summary>
    private Task<AppendResult> Append(AppendRequest request, PartitionWriter? writer)
    {
        if (Volatile.Read(ref _stopping))
        {
            return Task.FromResult(AppendResult.Refused(BrokerErrorCode.ShuttingDown, "The server is shutting down. Retry until it is back."));
        }
        if (writer is not null)
        {
            return writer.Append(request);
        }
        (BrokerErrorCode code, string message) = Explain(request.Partition);
        AppendResult refusal = AppendResult.Refused(code, message);
        return code == BrokerErrorCode.NotLeader ? led.Refuse(request, refusal) : Task.FromResult(refusal);
    }

    /// <summary>Appends a batch or a reference that another process has sent.</summary>
    public Task<AppendResult> AppendForPeer(PeerAppend append, PartitionWriter? writer) =>
        append.Reference is not { } reference ? Append(append.Request, writer)
        : writer is null || Volatile.Read(ref _stopping) ? Task.FromResult(PartitionWriter.Declined)
        : writer.AppendReference(reference, append.Request.Batch.Span);

    public bool Withdraw(TopicPartition partition, Task<AppendResult> append) => led.Find(partition)?.Withdraw(append) ?? false;

    public ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(request);
        return request.Consistency == ReadConsistency.Linearizable ? linearizable.FetchAsync(request, ct)
            : request.ReadsAsFollower && followerReads is not null ? followerReads.FetchAsync(request, ct)
            : fetches.FetchAsync(request, ct);
    }

    public Task<OffsetResult> FindOffsetAsync(
        TopicPartition partition, OffsetQuery query, long timestampMs, ReadConsistency consistency, OffsetPatience patience, CancellationToken ct) =>
        StorageFaults.TranslateAsync(async () =>
        {
            if (consistency == ReadConsistency.Eventual && followerReads?.FindFollowed(partition) is { } followed)
            {
                return await followerReads.FindOffsetAsync(followed, query, timestampMs, consistency, patience, ct);
            }
            if (consistency == ReadConsistency.Linearizable)
            {
                await linearizable.ConfirmAsync(RequireLed(partition), ct);
            }
            return await offsets.FindAsync(RequireLed(partition), query, timestampMs, patience, ct);
        });

    public Task<OffsetResult> FindOffsetAsFollowerAsync(
        TopicPartition partition, OffsetQuery query, long timestampMs, OffsetPatience patience, CancellationToken ct) =>
        followerReads?.FindFollowed(partition) is not { } followed
            ? FindOffsetAsync(partition, query, timestampMs, ReadConsistency.Strong, patience, ct)
            : followerReads.FindOffsetAsync(followed, query, timestampMs, ReadConsistency.Strong, patience, ct);

    public Task<EpochEnd> FindEpochEndAsync(TopicPartition partition, long epoch, CancellationToken ct) =>
        StorageFaults.TranslateAsync(async () =>
        {
            // Only the leader knows where its epoch ends. A former leader could return a lower offset, which looks like a truncated log.
            await linearizable.ConfirmAsync(RequireLed(partition), ct);
            return await epochs.FindEndAsync(RequireLed(partition), epoch, ct);
        });

    public Task<EpochEnd> FindEpochEndAsFollowerAsync(TopicPartition partition, long epoch, CancellationToken ct) =>
        followerReads?.FindFollowed(partition) is { } followed
            ? StorageFaults.TranslateAsync(() => followerReads.FindEpochEndAsync(followed, epochs, epoch, ct)) : FindEpochEndAsync(partition, epoch, ct);

    public IReadOnlyList<PartitionStatus> Describe(TopicId topic) => [.. PartitionsOf(topic).Select(led.Describe)];

    public PartitionStatus Describe(TopicPartition partition) => led.Describe(Require(partition));

    public Task<IReadOnlyList<PartitionStatus>> ReadAsync(TopicId topic, CancellationToken ct, bool needsOffsets = true) =>
        StorageFaults.TranslateAsync(() => needsOffsets ? marks.ReadAsync(Describe(topic), ct) : marks.TryReadAsync(Describe(topic), ct));

    public Task<IReadOnlyList<PartitionStatus>> ReadAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => marks.ReadAsync([.. partitions.Select(led.Describe)], ct));

    public Task<long> FindTimeAsync(PartitionStatus partition, long timestampMs, CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
        led.Find(partition.Partition) is { IsOpen: true } writer
            ? (await offsets.FindAsync(writer, OffsetQuery.ByTimestamp, timestampMs, new OffsetPatience(), ct)).Offset
            : followerReads?.FindFollowed(partition.Partition) is { HasRemoteTail: true } found
            ? (await followerReads.Tails.FindOffsetAsync(found, OffsetQuery.ByTimestamp, timestampMs, ReadConsistency.Strong, ct)).Offset
            : await offsets.FindInObjectsAsync(partition, timestampMs, ct));

    public Task<IReadOnlyList<ProducerEntry>> ListProducersAsync(TopicPartition partition, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => RequireLed(partition).ListProducersAsync(ct));

    public Task<IReadOnlyList<ProducerEntry>> ListProducersAsFollowerAsync(TopicPartition partition, CancellationToken ct) =>
        followerReads?.FindFollowed(partition) is null
            ? ListProducersAsync(partition, ct) : StorageFaults.TranslateAsync(() => followerReads.Tails.ListProducersAsync(partition, _peers!, ct));

    public Task<long> DeleteRecordsAsync(TopicPartition partition, long offset, CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
    {
        PartitionWriter writer = RequireLed(partition);
        if (writer.Gate.IsCopying || writer.Config.Merge != MergeKind.None)
        {
            throw new BrokerException(BrokerErrorCode.TopicReadOnly, writer.Config.Merge == MergeKind.None
                ? $"'{writer.Topic}' is a mirror. Trim its source, and it follows."
                : $"'{writer.Topic}' is active-active, so it cannot be trimmed. The regions would differ.");
        }

        // A deposed leader does not know the end of the log, and would refuse a valid offset.
        if (offset > writer.Describe().HighWatermark)
        {
            await linearizable.ConfirmAsync(writer, ct);
        }
        return await _logStarts.AdvanceAsync(writer, uploaderOf(writer), offset, ct);
    });

    /// <summary>Uploads what a partition has now. See <see cref="SegmentUploader.FlushAsync"/>.</summary>
    public Task FlushAsync(TopicPartition partition, CancellationToken ct)
    {
        PartitionWriter writer = RequireLed(partition);
        return uploaderOf(writer).FlushAsync([writer], ct);
    }

    private PartitionWriter RequireLed(TopicPartition partition)
    {
        PartitionWriter writer = led.Find(partition) ?? throw Refuse(partition);
        writer.ThrowIfNotLed();
        return writer;
    }
}
