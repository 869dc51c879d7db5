using System.Diagnostics;
using Microsoft.Extensions.Logging;
using StreamHouse.Client.Async;
using StreamHouse.Client.Diagnostics;
using StreamHouse.Client.Producers;
using StreamHouse.Client.Transport;
using StreamHouse.Records;

namespace StreamHouse.Client;

/// <summary>
/// Writes records. Thread-safe; one producer serves many topics. Records of a partition are appended in call order and exactly once, despite retries
/// (see <see cref="ProducerOptions.Idempotent"/>). Keys map to the same partitions as with Kafka's clients. Records without a key change the
/// partition with every batch.
/// </summary>
public sealed class Producer : IProducer, IDisposable
{
    private readonly ProducerCore _core;
    private readonly Lock _gate = new();

    // Copied on write, so that reads need no lock. Enumerates topics in the order of their first use.
    private volatile Dictionary<string, TopicProducer> _topics = new(StringComparer.Ordinal);
    private TopicProducer? _lastTopic;
    private volatile bool _isClosed;

    internal Producer(IClientTransport transport, ServerState server, ProducerOptions options, TimeProvider clock, Random random, ILogger log)
    {
        options.Validate();
        _core = new ProducerCore(transport, server, options, clock, random, log);
    }

    /// <inheritdoc/>
    public long BufferedBytes => _core.Budget.UsedBytes;

    /// <inheritdoc/>
    public ValueTask<RecordMetadata> SendAsync(
        string topic,
        OptionalBytes key,
        OptionalBytes value,
        ReadOnlySpan<RecordHeader> headers = default,
        DateTimeOffset? timestamp = null,
        int? partition = null,
        CancellationToken ct = default)
    {
        TopicProducer target = Topic(topic);
        if (ct.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<RecordMetadata>(ct);
        }
        RecordCompletion completion = _core.Completions.Rent();
        NewRecord record = NewRecord(topic, key, value, headers, timestamp, completion);
        ValueTask<RecordMetadata> acknowledged = completion.AsTask(ct);
        return target.TryAppend(record, partition)
            ? acknowledged
            : WaitAsync(target.Enqueue(record, partition, ct), acknowledged);
    }

    /// <inheritdoc/>
    public ValueTask EnqueueAsync(
        string topic,
        OptionalBytes key,
        OptionalBytes value,
        ReadOnlySpan<RecordHeader> headers = default,
        DateTimeOffset? timestamp = null,
        int? partition = null,
        CancellationToken ct = default)
    {
        TopicProducer target = Topic(topic);
        if (ct.IsCancellationRequested)
        {
            return ValueTask.FromCanceled(ct);
        }
        NewRecord record = NewRecord(topic, key, value, headers, timestamp, completion: null);
        return target.TryAppend(record, partition) ? default : new ValueTask(target.Enqueue(record, partition, ct).WaitAsync());
    }

    /// <inheritdoc/>
    public async Task FlushAsync(CancellationToken ct = default)
    {
        await Waits.UntilAsync(FlushAllAsync(), ct);
        if (_core.Failures.Take() is { } failure)
        {
            throw failure;
        }
    }

    /// <summary>
    /// Sends all buffered records and closes the producer. Takes at most <see cref="ProducerOptions.DeliveryTimeout"/>. It never throws; call
    /// <see cref="FlushAsync"/> first to learn of failures.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (_isClosed)
        {
            return;
        }
        _isClosed = true;
        await FlushAllAsync();
        _core.Close();
        _core.Dispose();
    }

    /// <summary>Closes the producer like <see cref="DisposeAsync"/>, but blocks the thread.</summary>
    public void Dispose() => BlockingDispose.Run(this);

    private static async ValueTask<RecordMetadata> WaitAsync(PendingRecord pending, ValueTask<RecordMetadata> acknowledged)
    {
        try
        {
            await pending.WaitAsync();
        }
        catch
        {
            pending.Completion?.Abandon();
            throw;
        }
        return await acknowledged;
    }

    private async Task FlushAllAsync()
    {
        // Send lingering batches first: waiting records may need the buffer space they use.
        List<Task> outstanding = [];
        Dictionary<string, TopicProducer> topics = _topics;
        foreach (TopicProducer topic in topics.Values)
        {
            topic.Flush(outstanding);
        }
        foreach (TopicProducer topic in topics.Values)
        {
            await topic.LineAsync();
            topic.Flush(outstanding);
        }
        foreach (Task ended in outstanding)
        {
            await ended;
        }
    }

    private TopicProducer Topic(string topic)
    {
        ArgumentNullException.ThrowIfNull(topic);
        ObjectDisposedException.ThrowIf(_isClosed, this);
        if (_lastTopic is { } last && (ReferenceEquals(last.Name, topic) || last.Name == topic))
        {
            return last;
        }
        if (!_topics.TryGetValue(topic, out TopicProducer? found))
        {
            found = AddTopic(topic);
        }
        _lastTopic = found;
        return found;
    }

    private TopicProducer AddTopic(string topic)
    {
        lock (_gate)
        {
            if (!_topics.TryGetValue(topic, out TopicProducer? found))
            {
                found = new TopicProducer(_core, topic);
                _topics = new Dictionary<string, TopicProducer>(_topics, StringComparer.Ordinal) { [topic] = found };
            }
            return found;
        }
    }

    private NewRecord NewRecord(
        string topic, OptionalBytes key, OptionalBytes value, ReadOnlySpan<RecordHeader> headers, DateTimeOffset? timestamp,
        RecordCompletion? completion)
    {
        // EnqueueAsync starts no traces of its own, because bulk loads cannot afford one for each record.
        Activity? span = null;
        if (ClientSpans.AreOn && (completion is not null || Activity.Current is not null))
        {
            headers = ClientSpans.StartSend(topic, headers, out span);
        }
        return new()
        {
            TimestampMs = (timestamp ?? _core.Clock.GetUtcNow()).ToUnixTimeMilliseconds(),
            Key = key,
            Value = value,
            Headers = headers,
            Completion = completion,
            Span = span,
            ChargedBytes = Producers.NewRecord.Charge(key, value, headers),
        };
    }
}
