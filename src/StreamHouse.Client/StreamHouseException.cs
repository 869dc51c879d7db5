namespace StreamHouse.Client;

/// <summary>An operation failed. <see cref="Code"/> is the reason; the message says what to do.</summary>
public sealed class StreamHouseException : Exception
{
    private string? _topic;

    /// <summary>Creates an exception.</summary>
    /// <param name="code">The reason for the failure.</param>
    /// <param name="message">What happened and what the user can do.</param>
    /// <param name="isRetriable">Whether a retry may succeed.</param>
    /// <param name="isOutcomeUnknown">Whether the operation may have taken effect.</param>
    /// <param name="inner">The exception that caused this one, if any.</param>
    public StreamHouseException(
        StreamHouseErrorCode code, string message, bool isRetriable = false, bool isOutcomeUnknown = false, Exception? inner = null)
        : base(message, inner)
    {
        Code = code;
        IsRetriable = isRetriable;
        IsOutcomeUnknown = isOutcomeUnknown;
    }

    /// <summary>Creates the exception of a partition.</summary>
    internal StreamHouseException(
        TopicPartition about, StreamHouseErrorCode code, string message, bool isRetriable = false, bool isOutcomeUnknown = false,
        Exception? inner = null)
        : this(code, message, isRetriable, isOutcomeUnknown, inner) => (Topic, Partition) = (about.Topic, about.Partition);

    /// <summary>The reason for the failure.</summary>
    public StreamHouseErrorCode Code { get; }

    /// <summary>Whether a retry may succeed. Producers and consumers have already retried.</summary>
    public bool IsRetriable { get; }

    /// <summary>Whether the operation may have taken effect, because the connection broke before the response.</summary>
    public bool IsOutcomeUnknown { get; }

    /// <summary>The topic, or null.</summary>
    public string? Topic
    {
        get => _topic;
        init => _topic = value;
    }

    /// <summary>The partition, or null.</summary>
    public int? Partition { get; init; }

    /// <summary>The first readable offset, for <see cref="StreamHouseErrorCode.OffsetOutOfRange"/>.</summary>
    public long? LogStartOffset { get; init; }

    /// <summary>The offset after the last readable record, for <see cref="StreamHouseErrorCode.OffsetOutOfRange"/>.</summary>
    public long? HighWatermark { get; init; }

    /// <summary>
    /// The batches that failed since the last flush, each with its own error. Only <see cref="Producer.FlushAsync"/> sets it. It lists at most 1,000;
    /// the message contains the number of all failed records.
    /// </summary>
    public IReadOnlyList<BatchDelivery> FailedBatches { get; init; } = [];

    /// <summary>Whether the server returned this error. False if there was no response.</summary>
    internal bool IsResponse { get; init; }

    /// <summary>The address of the server that can serve the request, if the one that was asked cannot.</summary>
    internal string? Server { get; init; }

    /// <summary>Sets the topic of the failed request, unless the error names one.</summary>
    internal StreamHouseException About(string topic)
    {
        _topic ??= topic;
        return this;
    }
}
