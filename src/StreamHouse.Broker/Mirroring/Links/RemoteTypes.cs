using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Broker.Mirroring.Links;

/// <summary>The topics of a source.</summary>
/// <param name="ClusterId">Empty if the source names none.</param>
/// <param name="Topics">The topics.</param>
public sealed record RemoteCluster(string ClusterId, IReadOnlyList<RemoteTopic> Topics);

/// <summary>A topic of a source.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Id">Empty if the source names none. That of another StreamHouse equals its <see cref="Contracts.Topics.TopicId"/>.</param>
/// <param name="Leaders">One for each partition, in order.</param>
/// <param name="Problem">Why the topic cannot be read, as a sentence. It has no partitions then.</param>
public sealed record RemoteTopic(string Name, Guid Id, IReadOnlyList<RemoteLeader> Leaders, string? Problem = null)
{
    /// <summary>Whether the problem is that the source has no such topic.</summary>
    public bool IsMissing { get; init; }
}

/// <summary>The settings of a topic of a source.</summary>
/// <param name="Values">All values in force. Null if the source lacks the API, or has refused.</param>
/// <param name="Problem">Why the source has refused, as a sentence.</param>
public readonly record struct RemoteSettings(IReadOnlyDictionary<string, string>? Values, string? Problem = null)
{
    /// <summary>Returns the values.</summary>
    /// <exception cref="LinkException">The source has refused.</exception>
    public IReadOnlyDictionary<string, string>? Require() => Problem is null ? Values : throw new LinkException(Problem);
}

/// <summary>The leader of a partition. Both numbers are -1 if they are unknown.</summary>
public readonly record struct RemoteLeader(int Broker, int Epoch);

/// <summary>A partition of a source.</summary>
public readonly record struct RemotePartition(string Topic, int Partition);

/// <summary>A question about one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="TopicId">See <see cref="RemoteTopic.Id"/>. A fetch uses it if the source can.</param>
/// <param name="LeaderEpoch">The source refuses the question in another epoch. -1 for any.</param>
/// <param name="Offset">The offset to read from.</param>
/// <param name="BytesMax">The limit of a fetch for this partition.</param>
public readonly record struct RemoteRead(RemotePartition Partition, Guid TopicId, int LeaderEpoch, long Offset, int BytesMax = 0);

/// <summary>Why a source did not answer for a partition.</summary>
public enum RemoteError
{
    /// <summary>It did.</summary>
    None,

    /// <summary>The offset is not in its log.</summary>
    OutOfRange,

    /// <summary>Any other reason, such as another leader or a missing right. The caller describes the topic again, and retries.</summary>
    Refused,
}

/// <summary>An offset of a source.</summary>
/// <param name="Offset">The offset. -1 for an epoch that the source does not know.</param>
/// <param name="Epoch">For the end of an epoch, the largest one that is not above the requested one.</param>
/// <param name="Problem">Why the source did not answer, as a sentence.</param>
public readonly record struct RemoteOffset(long Offset, int Epoch = -1, string? Problem = null);

/// <summary>A group of a source.</summary>
/// <param name="Name">Its name.</param>
/// <param name="IsShared">Whether it is a share group, of which only the start offsets follow.</param>
public readonly record struct RemoteGroup(string Name, bool IsShared = false);

/// <summary>A committed offset of a group at a source.</summary>
public readonly record struct RemoteCommit(RemotePartition Partition, long Offset, string? Metadata);

/// <summary>The response to a fetch. Disposing it ends its reference to each buffer.</summary>
/// <param name="partitions">One for each requested partition.</param>
/// <param name="release">Runs once, at the end.</param>
public sealed class RemoteFetch(IReadOnlyList<RemoteBatches> partitions, Action release) : IDisposable
{
    private Action? _release = release;

    /// <summary>One for each requested partition, in the request's order.</summary>
    public IReadOnlyList<RemoteBatches> Partitions => partitions;

    /// <inheritdoc/>
    public void Dispose() => Interlocked.Exchange(ref _release, null)?.Invoke();
}

/// <summary>What a fetch has read from one partition. Nothing in it is checked yet.</summary>
/// <param name="HighWatermark">The source's high watermark.</param>
/// <param name="LogStart">The source's log start. -1 if it names none.</param>
/// <param name="Batches">The last one may be cut off. The engine may change the bytes, and retain the buffer. Null if there are none.</param>
/// <param name="Aborted">The aborted transactions that overlap the batches, in any order.</param>
public sealed record RemoteBatches(long HighWatermark, long LogStart, BufferSlice? Batches, IReadOnlyList<RemoteAbort> Aborted)
{
    /// <summary>The first offset of the oldest open transaction, or the high watermark. -1 if the source names none.</summary>
    public long LastStable { get; init; } = -1;

    /// <summary>Why nothing was read.</summary>
    public RemoteError Error { get; init; }

    /// <summary>The error as a sentence.</summary>
    public string? Problem { get; init; }

    /// <summary>Creates a refusal.</summary>
    public static RemoteBatches Refused(RemoteError error, string problem) => new(-1, -1, null, []) { Error = error, Problem = problem };
}

/// <summary>An aborted transaction of a source. It ends at its producer's next marker.</summary>
public readonly record struct RemoteAbort(long ProducerId, long FirstOffset);
