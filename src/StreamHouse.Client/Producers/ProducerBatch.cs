using System.Diagnostics;
using StreamHouse.Client.Administration;
using StreamHouse.Client.Diagnostics;
using StreamHouse.Client.Transport;
using StreamHouse.Records;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Producers;

/// <summary>
/// A batch of records for one partition. Pooled: a finished batch is reset and reused. Guarded by its partition's lock.
/// </summary>
internal sealed class ProducerBatch : IDisposable
{
    private const int InitialBytes = 4 * 1024;

    private readonly RecordBatchBuilder _builder = new(InitialBytes);
    private readonly List<Waiting> _waiting = [];
    private readonly List<(int Index, Activity Span)> _spans = [];

    // The records with a key whose senders have chosen the partition.
    private readonly List<int> _placed = [];
    private TaskCompletionSource? _ended;

    /// <summary>The number of records.</summary>
    public int RecordCount => _builder.Count;

    /// <summary>The size in bytes before compression.</summary>
    public int SizeBytes => _builder.SizeBytes;

    /// <summary>The bytes that its records took from the budget.</summary>
    public long ChargedBytes { get; private set; }

    /// <summary>When the first record arrived, as a timestamp of the clock.</summary>
    public long CreatedAt { get; set; }

    /// <summary>Whether the linger time has passed, so that the batch may be sent while others are in flight.</summary>
    public bool IsDue { get; set; }

    /// <summary>The sequence of the first record. Null until the batch is first sent under the current identity.</summary>
    public int? Sequence { get; set; }

    /// <summary>The number of the batch in its partition. Set with the sequence.</summary>
    public long Number { get; set; }

    /// <summary>Whether an attempt ended without a response, so that the batch may already be in the log.</summary>
    public bool MayBeAppended { get; set; }

    /// <summary>Whether the last attempt began while an earlier batch had not ended, so that it may have overtaken that batch.</summary>
    public bool MayHaveOvertaken { get; set; }

    /// <summary>The failure of the last attempt.</summary>
    public StreamHouseException? LastError { get; set; }

    /// <summary>The encoded batch. Empty until it is built.</summary>
    public ReadOnlyMemory<byte> Encoded { get; private set; }

    /// <summary>The pending response.</summary>
    public Task<ProduceOutcome>? Answer { get; set; }

    /// <summary>See <see cref="ProducerCore.Line"/>.</summary>
    public long FirstLine { get; set; }

    /// <summary>The number of records from <see cref="Producer.EnqueueAsync"/>, whose senders do not wait.</summary>
    public int UnawaitedCount => RecordCount - _waiting.Count;

    /// <summary>Completes when the batch is acknowledged or has failed.</summary>
    public Task Ended => (_ended ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>Adds a record. The first one always fits.</summary>
    public bool TryAdd(in NewRecord record, int batchBytesMax)
    {
        int limit = _builder.Count == 0 ? Array.MaxLength : batchBytesMax;
        if (!_builder.TryAdd(record.TimestampMs, record.Key, record.Value, record.Headers, limit))
        {
            return false;
        }
        ChargedBytes += record.ChargedBytes;
        if (record.IsPlaced)
        {
            _placed.Add(_builder.Count - 1);
        }
        if (record.Span is { } span)
        {
            _spans.Add((_builder.Count - 1, span));
        }
        if (record.Completion is { } completion)
        {
            completion.TimestampMs = record.TimestampMs;
            _waiting.Add(new Waiting(_builder.Count - 1, completion));
        }
        return true;
    }

    /// <summary>Compresses and encodes the batch.</summary>
    /// <exception cref="RecordFormatException">The codec's library is missing.</exception>
    public void Build(CompressionCodec codec, ProducerIdentity identity, int sequence, bool isTransactional)
    {
        Encoded = _builder.Build(new RecordBatchOptions
        {
            Codec = codec,
            ProducerId = identity.Id,
            ProducerEpoch = identity.Epoch,
            BaseSequence = sequence,
            IsTransactional = isTransactional,
        });
        Sequence = sequence;
    }

    /// <summary>
    /// Moves the records with their senders' tasks and spans into other batches, in order. This batch keeps their share of the budget, and
    /// <see cref="Ended"/>.
    /// </summary>
    public void Scatter(RecordBatchReader reader, BatchChooser choose)
    {
        RecordReader records = reader.Open(_builder.Build(new RecordBatchOptions()).Span);
        (int waiting, int spans, int placed) = (0, 0, 0);
        for (int index = 0; records.Read(); index++)
        {
            bool isPlaced = placed < _placed.Count && _placed[placed] == index;
            ProducerBatch part = choose(records.Current.Key, isPlaced);
            (part.CreatedAt, part.FirstLine, int at) = (CreatedAt, FirstLine, part.RecordCount);
            part._builder.Add(records.Current);
            if (isPlaced)
            {
                part._placed.Add(at);
                placed++;
            }
            if (waiting < _waiting.Count && _waiting[waiting].Index == index)
            {
                part._waiting.Add(_waiting[waiting++] with { Index = at });
            }
            if (spans < _spans.Count && _spans[spans].Index == index)
            {
                part._spans.Add((at, _spans[spans++].Span));
            }
        }
        _waiting.Clear();
        _spans.Clear();
    }

    /// <summary>Ends the spans of the records, and completes the tasks of the awaited ones.</summary>
    public void Complete(int partition, in ProduceOutcome outcome)
    {
        foreach ((int index, Activity span) in _spans)
        {
            ClientSpans.EndSend(span, partition, outcome.BaseOffset < 0 ? -1 : outcome.BaseOffset + index, outcome.Error);
        }
        RecordDurability durability = DurabilityOf(outcome.Durability);
        foreach (Waiting record in _waiting)
        {
            if (outcome.Error is { } error)
            {
                record.Completion.Fail(error);
                continue;
            }
            long offset = outcome.BaseOffset < 0 ? -1 : outcome.BaseOffset + record.Index;
            long timestamp = outcome.TimestampMs >= 0 ? outcome.TimestampMs : record.Completion.TimestampMs;
            record.Completion.Complete(new RecordMetadata(partition, offset, timestamp, durability));
        }
    }

    /// <summary>Clears the batch for reuse.</summary>
    public void Reset()
    {
        _builder.Reset();
        _waiting.Clear();
        _spans.Clear();
        _placed.Clear();
        ChargedBytes = 0;
        IsDue = false;
        Sequence = null;
        MayBeAppended = false;
        LastError = null;
        Encoded = default;
        Answer = null;
        TaskCompletionSource? ended = _ended;
        _ended = null;
        ended?.TrySetResult();
    }

    public void Dispose() => _builder.Dispose();

    public static RecordDurability DurabilityOf(DurabilityReached durability) => Conversions.Known((RecordDurability)durability);

    private readonly record struct Waiting(int Index, RecordCompletion Completion);
}

/// <summary>Returns the batch for a record that leaves its own.</summary>
/// <param name="key">The record's key.</param>
/// <param name="isPlaced">Whether it has a key, and its sender has chosen the partition.</param>
internal delegate ProducerBatch BatchChooser(OptionalBytes key, bool isPlaced);

/// <summary>A record that is about to be added to a batch.</summary>
internal readonly ref struct NewRecord
{
    public required long TimestampMs { get; init; }

    public required OptionalBytes Key { get; init; }

    public required OptionalBytes Value { get; init; }

    public required ReadOnlySpan<RecordHeader> Headers { get; init; }

    /// <summary>The sender's completion, or null if the sender does not wait.</summary>
    public required RecordCompletion? Completion { get; init; }

    /// <summary>The span that ends with the record's outcome, or null.</summary>
    public Activity? Span { get; init; }

    /// <summary>Whether it has a key, and its sender has chosen the partition. A split must not reroute it.</summary>
    public bool IsPlaced { get; init; }

    /// <summary>The bytes it took from the budget.</summary>
    public required int ChargedBytes { get; init; }

    /// <summary>Returns the bytes a record takes from the budget: its content plus a small overhead.</summary>
    public static int Charge(OptionalBytes key, OptionalBytes value, ReadOnlySpan<RecordHeader> headers)
    {
        const int FramingBytes = 16;
        int bytes = FramingBytes + key.Span.Length + value.Span.Length;
        foreach (ref readonly RecordHeader header in headers)
        {
            bytes += FramingBytes + header.Key.Length + (header.Value?.Length ?? 0);
        }
        return bytes;
    }
}
