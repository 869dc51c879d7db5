using System.Text.Json.Serialization;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>
/// Stores mirrors, seals and active-active topics. A method that begins with <c>Try</c> changes a row only if it still has the given version, and then
/// raises the version by one. Version 0 stands for a missing row.
/// </summary>
public interface IMirrorStore
{
    /// <summary>Reads the mirrors and the active-active topics among the live topics, and all patterns.</summary>
    Task<LinkRows> ReadLinksAsync(CancellationToken ct);

    /// <summary>Reads what leaders have stored about the partitions of one topic, or of all.</summary>
    Task<LinkProgress> ReadLinkProgressAsync(TopicId? topic, CancellationToken ct);

    /// <summary>Reads the final offsets of a sealed topic, by partition. Null if the topic is not sealed.</summary>
    Task<Dictionary<int, long>?> ReadFinalOffsetsAsync(TopicId topic, CancellationToken ct);

    /// <summary>Creates a topic whose partitions only copy, and deletes the one that it replaces.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="replicas">The replicas of a quorum topic.</param>
    /// <param name="mirror">Its mirror.</param>
    /// <param name="replaced">A live topic with the same name.</param>
    /// <param name="producerIdBase">The cluster's next producer id, if that is still below <see cref="StoredMirror.ProducerIdMin"/>.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <param name="kept">The partitions whose group offsets pass from the replaced topic to the new one.</param>
    /// <exception cref="BrokerException">The name is taken, or a server has an older version.</exception>
    Task CreateMirrorAsync(
        TopicDescription topic, IReadOnlyList<ReplicaSet>? replicas, StoredMirror mirror, TopicId? replaced, long producerIdBase,
        CancellationToken ct, IReadOnlyList<KeptOffsets>? kept = null);

    /// <summary>Makes a sealed topic a mirror, removes the seal, and marks its group offsets as copied.</summary>
    /// <returns>False if it does not have these final offsets.</returns>
    Task<bool> TurnIntoMirrorAsync(StoredMirror mirror, Dictionary<int, long> finalOffsets, long producerIdBase, CancellationToken ct);

    /// <summary>Adds partitions that only copy. Returns false if the mirror is promoted.</summary>
    Task<bool> GrowMirrorAsync(TopicId topic, int partitions, IReadOnlyList<ReplicaSet>? replicas, CancellationToken ct);

    /// <summary>Changes a mirror, and stores group offsets in the same step.</summary>
    Task<bool> TryChangeMirrorAsync(StoredMirror mirror, IReadOnlyList<CopiedOffset> offsets, CancellationToken ct);

    /// <summary>Deletes the row of a mirror. Returns false if a partition is not promoted.</summary>
    Task<bool> ForgetMirrorAsync(TopicId topic, CancellationToken ct);

    /// <summary>Stores group offsets of mirrors that are not promoted. It never replaces a local commit.</summary>
    Task CopyOffsetsAsync(IReadOnlyList<CopiedOffset> offsets, CancellationToken ct);

    /// <summary>Gives a partition the gate that its topic asks for now. The writer must be idle, and have uploaded everything.</summary>
    /// <returns>The gate. Null if the lease is lost, or a later turn was stored.</returns>
    Task<WriteGate?> SettleGateAsync(GateChange change, CancellationToken ct);

    /// <summary>Stores an epoch of the source before its first batch. Returns false if the lease is lost.</summary>
    Task<bool> StoreSourceEpochAsync(Guid holder, HeldLease lease, int epoch, long fromOffset, CancellationToken ct);

    /// <summary>Stores the reports and fences of the partitions whose leases this process still holds.</summary>
    Task StoreLinkProgressAsync(Guid holder, IReadOnlyList<LinkReport> reports, IReadOnlyList<TombstoneFence> fences, CancellationToken ct);

    /// <summary>Adds or changes a pattern.</summary>
    Task<bool> TryChangePatternAsync(StoredPattern pattern, CancellationToken ct);

    /// <summary>Deletes a pattern.</summary>
    Task DeletePatternAsync(Guid id, CancellationToken ct);

    /// <summary>Adds or changes the row of an active-active topic.</summary>
    Task<bool> TryChangeRegionAsync(StoredRegion region, CancellationToken ct);
}

/// <summary>Who may append to a partition. It changes only under the partition's lease, so a leader never acts on an outdated one.</summary>
public enum WriteGate
{
    /// <summary>Producers.</summary>
    Open = 0,

    /// <summary>No records are accepted. The end of the manifest is the partition's final offset.</summary>
    Sealed = 1,

    /// <summary>The link of a mirror.</summary>
    Copying = 2,
}

/// <summary>Asks for a partition's next gate.</summary>
/// <param name="Lease">The lease.</param>
/// <param name="Holder">Its holder.</param>
/// <param name="Turn">Above that of all earlier attempts, so that a late one changes nothing.</param>
/// <param name="EndOffset">The end of the log.</param>
/// <param name="SourceOffset">For a promotion, the source's high watermark as last seen, or -1.</param>
public sealed record GateChange(HeldLease Lease, Guid Holder, long Turn, long EndOffset, long SourceOffset);

/// <summary>The range in which the group offsets of a replaced partition keep their meaning. One outside it moves to its nearer end.</summary>
public sealed record KeptOffsets(int Partition, long Min, long Max);

/// <summary>A group's offset at a source. -1 if it has none any more, which deletes the copy.</summary>
public sealed record CopiedOffset(string Group, TopicPartition Partition, long Offset, string? Metadata)
{
    /// <summary>Like <see cref="ObjectCommit.StampMs"/>. The offset expires by it.</summary>
    public long? StampMs { get; init; }

    /// <summary>Whether it is the start offset of a queue. Older nodes refuse the field, so it is sent only if it is set.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOfQueue { get; init; }

    /// <summary>The dead records below a queue's start offset. Older nodes refuse this field too.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public CopiedDead? Dead { get; init; }
}

/// <summary>The counts of a partition's dead records at a source, and the pages with their newest ranges.</summary>
public sealed record CopiedDead(long Failed, long Expired, IReadOnlyList<StoredPage> Pages);
