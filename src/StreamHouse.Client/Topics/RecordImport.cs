using System.Globalization;
using System.Runtime.CompilerServices;
using StreamHouse.Client.Async;
using StreamHouse.PlainText;
using StreamHouse.Records;
using StreamHouse.Records.Json;

namespace StreamHouse.Client.Topics;

/// <summary>
/// Writes the lines of a file or a stream to a topic, in order and in bounded memory. It stops at the first failure, and names its line.
/// </summary>
internal sealed class RecordImport : IAsyncDisposable
{
    /// <summary>The lines between two reports of progress.</summary>
    public const int ReportLines = 5000;

    private readonly Producer _producer;
    private readonly string _topic;
    private readonly TopicLimits _limits;
    private readonly int _batchBytes;
    private (int Partition, long Offset)? _previous;
    private long _line, _sent, _written, _blank, _expired;
    private bool _isReversed;
    private volatile bool _hasFailed;

    public RecordImport(StreamHouseClient client, string topic, TopicLimits limits, ProducerOptions options)
    {
        (_topic, _limits, _batchBytes) = (topic, limits, (int)Math.Clamp(limits.BatchBytes, RecordBatchLayout.Records, options.BatchBytesMax));
        _producer = client.CreateProducer(options with { BatchBytesMax = _batchBytes, OnDelivery = Count + options.OnDelivery });
    }

    /// <summary>Returns the record of a line, or null for a line that counts as blank.</summary>
    /// <exception cref="FormatException">The line is invalid. The message names it.</exception>
    public delegate IncomingRecord? LineParser(ReadOnlyMemory<byte> line, long number);

    /// <summary>Whether exported records go to the partitions that they came from.</summary>
    public bool KeepsPartitions { get; init; }

    /// <summary>The line that is being read. After a failure or a cancellation, the first line that may be missing from the topic.</summary>
    public long Line => _line;

    /// <summary>The records so far. Any thread may read it.</summary>
    public long Sent => Volatile.Read(ref _sent);

    /// <summary>The acknowledged records.</summary>
    public long Written => Volatile.Read(ref _written);

    /// <summary>Whether no record has failed on its way. The topic then has exactly the lines before <see cref="Line"/>.</summary>
    public bool HasWrittenAllSent => !_hasFailed && Sent == Written;

    /// <summary>Says where a failed import has stopped, and what is in the topic.</summary>
    public string Outcome => (_line > 0 ? $"The import stopped at line {_line}. " : "") + $"{Were(Written, "record")} written."
        + (_hasFailed && Sent - Written > 1 && Written > 0 ? " Later lines may be among them, because batches are sent side by side." : "");

    /// <summary>What the user should know, although it is no failure.</summary>
    public IEnumerable<string> Warnings => new[]
    {
        _blank > 0 ? $"{Were(_blank, "blank line")} skipped." : null,
        _expired > 0 ? $"{Were(_expired, "record")} older than the topic's retention of {Durations.Format(_limits.RetentionMs)}, and can be deleted "
            + "within a minute. Raise retention.ms to keep them." : null,
        _isReversed ? "The export has newer records before older ones. They were written in that order." : null,
    }.OfType<string>();

    /// <summary>Reads a line of JSON.</summary>
    public static IncomingRecord? ParseJson(ReadOnlyMemory<byte> line, long number) =>
        TextInput.IsBlank(line.Span) ? null : RecordsJson.ReadLine(line, new FieldEncodings { AcceptsAnyValue = true }, number);

    /// <summary>Writes all lines. After a failure or a cancellation, the records that were read before are still delivered.</summary>
    public Task RunAsync(LineReader lines, LineParser parse, CancellationToken ct) => UntilFlushedAsync(async () =>
    {
        for (_line = 1; !_hasFailed && await lines.ReadAsync(ct).OffContext(); _line++)
        {
            await AddAsync(parse(lines.Current, _line)).OffContext();
        }
    });

    /// <summary>Writes texts that can have line ends, such as arguments.</summary>
    public Task RunAsync(IReadOnlyList<byte[]> texts, LineParser parse, CancellationToken ct) => UntilFlushedAsync(async () =>
    {
        for (_line = 1; !_hasFailed && _line <= texts.Count; _line++)
        {
            ct.ThrowIfCancellationRequested();
            await AddAsync(parse(texts[(int)_line - 1], _line)).OffContext();
        }
    });

    /// <summary>Writes records that are parsed already: one for each line, and null for a blank line.</summary>
    /// <param name="firstLine">The number of the first line.</param>
    /// <param name="onWritten">Is called now and then, when all lines before <see cref="Line"/> are acknowledged.</param>
    public Task RunAsync(IAsyncEnumerable<IncomingRecord?> records, long firstLine = 1, Func<Task>? onWritten = null) => UntilFlushedAsync(async () =>
    {
        IAsyncEnumerator<IncomingRecord?> lines = records.GetAsyncEnumerator();
        await using ConfiguredAsyncDisposable closing = lines.OffContext();
        for (_line = firstLine; !_hasFailed && await lines.MoveNextAsync().OffContext(); _line++)
        {
            if (onWritten is not null && _line % ReportLines == 0)
            {
                await _producer.FlushAsync().OffContext();
                await onWritten().OffContext();
            }
            await AddAsync(lines.Current).OffContext();
        }
    });

    public ValueTask DisposeAsync() => _producer.DisposeAsync();

    private static string Were(long count, string noun) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:N0} {noun}{(count == 1 ? " was" : "s were")}");

    private ValueTask AddAsync(in IncomingRecord? parsed)
    {
        if (parsed is not { } record)
        {
            _blank++;
            return default;
        }
        long ageMs = record.TimestampMs is >= 0 and var ms && _limits.KeepsTimes ? DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - ms : 0;
        _expired += ageMs > _limits.RetentionMs ? 1 : 0;
        _isReversed |= record.Source?.Partition == _previous?.Partition && record.Source?.Offset < _previous?.Offset;
        _previous = record.Source;
        long bytes = RecordBatchLayout.Records + sizeof(int)
            + RecordSize.BodyBytes(0, 0, record.Key?.Length ?? -1, record.Value?.Length ?? -1, record.Headers);
        bool mayBeRefused = bytes > _batchBytes || (record.Key is null && _limits.Compacts) || ageMs > _limits.BehindMs || -ageMs > _limits.AheadMs;
        return mayBeRefused ? SendAloneAsync(record) : EnqueueAsync(record);
    }

    // The server refuses whole batches. Alone, the record takes no other one with it, and no later one passes it.
    private async ValueTask SendAloneAsync(IncomingRecord record)
    {
        await _producer.FlushAsync().OffContext();
        await EnqueueAsync(record).OffContext();
        await _producer.FlushAsync().OffContext();
    }

    private ValueTask EnqueueAsync(in IncomingRecord record)
    {
        _sent++;
        _producer.NoteLine(_line);
        return _producer.EnqueueAsync(
            _topic, record.Key, record.Value, record.Headers, record.TimestampMs is { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null,
            record.PartitionAmong(_limits.Partitions, KeepsPartitions));
    }

    private void Count(BatchDelivery batch)
    {
        if (batch.Error is null)
        {
            Interlocked.Add(ref _written, batch.RecordCount);
        }
        else
        {
            _hasFailed = true;
        }
    }

    private async Task UntilFlushedAsync(Func<Task> send)
    {
        try
        {
            // A failed delivery belongs to an earlier line than a failed read, so it is the one to report.
            Task sending = send();
            await sending.EndOffContext();
            await _producer.FlushAsync().OffContext();
            await sending.OffContext();
        }
        catch (StreamHouseException e) when (e.FailedBatches.Count > 0)
        {
            _line = e.FailedBatches.Min(batch => batch.FirstLine);
            throw;
        }
    }
}
