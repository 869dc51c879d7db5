namespace StreamHouse.Client;

/// <summary>The operations of <see cref="Consumer"/>, for code that tests replace with a fake.</summary>
public interface IConsumer : IAsyncEnumerable<ConsumedRecord>, IAsyncDisposable
{
    /// <summary>Bytes that are prefetched and not yet consumed.</summary>
    long PrefetchedBytes { get; }

    /// <summary>The partitions that the group has assigned to this consumer, in order.</summary>
    IReadOnlyList<TopicPartition> Assignment { get; }

    /// <summary>The member id that the server gave this consumer, or null while it is not a member.</summary>
    string? MemberId { get; }

    /// <summary>Reads the values of <see cref="TypedConsuming"/>.</summary>
    IRecordSerializer Serializer => JsonRecordSerializer.Default;

    /// <summary>
    /// Joins <see cref="ConsumerOptions.Group"/>, which divides the partitions of these topics among its members. Each partition starts at its
    /// committed offset, or as <see cref="ConsumerOptions.OffsetReset"/> says if there is none. Calling it again replaces the topics. A topic may be
    /// created later. The enumeration throws any failure.
    /// </summary>
    /// <param name="topics">Names of topics, at least one.</param>
    /// <param name="listener">Receives assigned and revoked partitions; may be null.</param>
    /// <exception cref="InvalidOperationException">No group is set, or <see cref="Assign"/> was called before.</exception>
    void Subscribe(IReadOnlyCollection<string> topics, IRebalanceListener? listener = null);

    /// <summary>Adds a topic to read. Assigning a topic again restarts it. The enumeration throws any failure.</summary>
    /// <param name="topic">The topic's name.</param>
    /// <param name="start">Where to start reading.</param>
    /// <param name="partitions">The partitions; null reads all, and reads partitions that are added later from their beginning.</param>
    /// <exception cref="InvalidOperationException"><see cref="Subscribe"/> was called before: the group assigns partitions.</exception>
    void Assign(string topic, ConsumerStart start, IReadOnlyCollection<int>? partitions = null);

    /// <summary>Moves the position in a partition of an assigned topic. The next record comes from there.</summary>
    /// <exception cref="InvalidOperationException">
    /// The topic is not assigned, or the group has not assigned the partition to this consumer.
    /// </exception>
    void Seek(string topic, int partition, ConsumerStart start);

    /// <summary>Pauses partitions, or all if null, until <see cref="Resume"/>. Their positions stay.</summary>
    /// <exception cref="InvalidOperationException">The topic is not assigned.</exception>
    void Pause(string topic, IReadOnlyCollection<int>? partitions = null);

    /// <summary>Resumes paused partitions, or all if null.</summary>
    /// <exception cref="InvalidOperationException">The topic is not assigned.</exception>
    void Resume(string topic, IReadOnlyCollection<int>? partitions = null);

    /// <summary>The next offset to read. Null until the start is known and the partition is assigned.</summary>
    long? Position(string topic, int partition);

    /// <summary>
    /// Commits the positions of all partitions for <see cref="ConsumerOptions.Group"/>, including the record or batch just returned. They are durable
    /// when the task completes.
    /// </summary>
    /// <exception cref="InvalidOperationException">No group is set.</exception>
    /// <exception cref="StreamHouseException">
    /// The commit failed. With <see cref="StreamHouseErrorCode.UnknownMember"/> or <see cref="StreamHouseErrorCode.IllegalGeneration"/>, another
    /// member owns the partitions by now and reads uncommitted records again.
    /// </exception>
    Task CommitAsync(CancellationToken ct = default);

    /// <summary>
    /// Returns records batch by batch without copying them. A batch is valid until the next one is requested, and moves the position when it is
    /// returned. The enumeration waits for new records forever; cancel it to stop.
    /// </summary>
    /// <exception cref="StreamHouseException">A topic or partition failed permanently. Enumerate again to read the others.</exception>
    /// <exception cref="InvalidOperationException">Another enumeration is running.</exception>
    IAsyncEnumerable<ConsumedBatch> ReadBatchesAsync(CancellationToken ct = default);
}
