using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>What leaders have stored under their leases about partitions that follow other clusters.</summary>
public sealed record LinkProgress(
    IReadOnlyList<LinkReport> Reports, IReadOnlyList<SourceEpoch> Epochs, IReadOnlyList<PromotedPartition> Promotions,
    IReadOnlyList<TombstoneFence> Fences);

/// <summary>How a partition follows a link.</summary>
/// <param name="Lease">The reporter's lease.</param>
/// <param name="Link">The link.</param>
/// <param name="State">The state. A later leader keeps <c>Behind</c> and <c>Diverged</c>.</param>
/// <param name="Offset">See <see cref="Client.MirrorPartitionInfo.Offset"/>.</param>
/// <param name="SourceOffset">See <see cref="Client.MirrorPartitionInfo.SourceOffset"/>.</param>
/// <param name="CompleteAt">When the partition last had everything.</param>
/// <param name="ReportedAt">When the report was made.</param>
/// <param name="Problem">See <see cref="Client.MirrorPartitionInfo.Problem"/>.</param>
public sealed record LinkReport(
    HeldLease Lease, string Link, Client.MirroringState State, long Offset, long SourceOffset, DateTimeOffset CompleteAt, DateTimeOffset ReportedAt,
    string? Problem);

/// <summary>An epoch of a source, and the mirror's end before the epoch's first batch. -1 stands for batches without an epoch.</summary>
public sealed record SourceEpoch(TopicPartition Partition, int Epoch, long FromOffset);

/// <summary>Where a mirror's partition was promoted.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The first offset of the local producers.</param>
/// <param name="SourceEpoch">The source's epoch of the last copied batch, or -1.</param>
/// <param name="SourceOffset">The source's high watermark as last seen before, or -1.</param>
public sealed record PromotedPartition(TopicPartition Partition, long Offset, int SourceEpoch, long SourceOffset);

/// <summary>Which tombstones of an active-active partition may expire.</summary>
/// <param name="Lease">The writer's lease.</param>
/// <param name="Offset">Those below this offset.</param>
/// <param name="Candidate">All regions have had the records below this offset since <paramref name="CandidateAt"/>.</param>
/// <param name="CandidateAt">When the leader learned that.</param>
public sealed record TombstoneFence(HeldLease Lease, long Offset, long Candidate, DateTimeOffset CandidateAt);
