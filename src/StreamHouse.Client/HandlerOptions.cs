namespace StreamHouse.Client;

/// <summary>
/// Settings of an <see cref="IRecordHandler{T}"/>. Each handler has its own attempts and its own <see cref="OnFailure"/>. The handlers that a group
/// has for one topic share the other settings, so one of them sets those for all.
/// </summary>
public sealed class HandlerOptions
{
    /// <summary>
    /// The most records in progress, 1 to 1,024. Those of one key never overlap. With 1, each partition keeps its order. Default 8.
    /// </summary>
    public int Parallelism { get; set; } = 8;

    /// <summary>The most attempts for a record, the first included. Default 5.</summary>
    public int AttemptsMax { get; set; } = 5;

    /// <summary>The client cancels an attempt's token after this time. It still waits for the handler. Default: no limit.</summary>
    public TimeSpan? AttemptTimeout { get; set; }

    /// <summary>The waits between the attempts. By default they double from 500 ms to 30 s.</summary>
    public RetryOptions Retry { get; set; } = new() { BackoffInitial = TimeSpan.FromMilliseconds(500), BackoffMax = TimeSpan.FromSeconds(30) };

    /// <summary>Tells whether another attempt can help. Null retries after every exception.</summary>
    public Func<Exception, bool>? IsRetriable { get; set; }

    /// <summary>What happens to a record that has used its attempts, or cannot be deserialized.</summary>
    public HandlerFailure OnFailure { get; set; }

    /// <summary>
    /// Whether the group passes over the records that name a type without a handler. By default, <see cref="OnFailure"/> applies to them.
    /// </summary>
    public bool SkipOtherTypes { get; set; }

    /// <summary>The topic of the dead letters. It is created on first use. Null means <c>TOPIC.GROUP.dead-letters</c>.</summary>
    public string? DeadLetterTopic { get; set; }

    /// <summary>The time between commits. Default 1 s.</summary>
    public TimeSpan CommitInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>How long handlers may finish their work when the host stops or a partition moves. Default 10 s.</summary>
    public TimeSpan StopTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The options of the consumer, without its group and its commits. Null uses those of the client.</summary>
    public ConsumerOptions? Consumer { get; set; }

    /// <summary>The name that <c>AddStreamHouse</c> has given the client, or null.</summary>
    public string? ClientName { get; set; }

    internal IRecordInbox? Inbox { get; set; }

    internal void Validate(string topic)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Parallelism, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Parallelism, 1024);
        ArgumentOutOfRangeException.ThrowIfLessThan(AttemptsMax, 1);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(CommitInterval, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(StopTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(StopTimeout, TimeSpan.FromDays(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Retry.BackoffMax, TimeSpan.FromDays(1));
        Retry.Validate();
        if (AttemptTimeout is { } timeout && timeout != Timeout.InfiniteTimeSpan)
        {
            ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeout, TimeSpan.Zero, nameof(AttemptTimeout));
            ArgumentOutOfRangeException.ThrowIfGreaterThan(timeout, TimeSpan.FromDays(1), nameof(AttemptTimeout));
        }
        if (DeadLetterTopic == topic || DeadLetterTopic is "")
        {
            throw new ArgumentException("The dead letters need a topic of their own.", nameof(topic));
        }
    }
}

/// <summary>What happens to a record that cannot be handled. It is never skipped.</summary>
public enum HandlerFailure
{
    /// <summary>The record is copied to the dead letters, and its partition goes on.</summary>
    DeadLetter,

    /// <summary>The partition stops at the record, until the program restarts or the partition moves.</summary>
    StopPartition,
}
