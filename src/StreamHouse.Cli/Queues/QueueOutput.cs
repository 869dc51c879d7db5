using System.Buffers;
using StreamHouse.Cli.Consuming;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.PlainText;
using StreamHouse.Records;

namespace StreamHouse.Cli.Queues;

/// <summary>Prints queues and their records. The JSON of a queue has the fields of the HTTP API.</summary>
internal static class QueueOutput
{
    private static readonly string[] Columns = [">READY", ">HELD", ">WAITING", ">REJECTED", ">DEAD", ">EXPIRED", ">LAG"];

    public static void WriteList(Terminal terminal, OutputFormat format, IReadOnlyList<QueueInfo> queues)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, queues);
        }
        else if (queues.Count == 0)
        {
            terminal.Error.WriteLine("There are no queues. Create one with 'streamctl queue create TOPIC GROUP'.");
        }
        else
        {
            Output.Table(terminal, ["TOPIC", "GROUP", .. Columns], queues.Select(queue => RowOf(queue.Counts, queue.Topic, queue.Group)));
            WriteWarnings(terminal, queues);
        }
    }

    public static void WriteDetails(Terminal terminal, OutputFormat format, QueueInfo queue)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, queue);
            return;
        }
        Fields fields = new Fields().Add("topic", queue.Topic).Add("group", queue.Group);
        foreach ((string name, string value) in queue.Settings)
        {
            fields.Add(name, value is "" ? "(none)" : SettingUnits.ToTyped(name, value));
        }
        fields.Write(terminal);
        Output.Line(terminal, "");
        IEnumerable<string[]> rows = queue.Partitions.Select(p => RowOf(p.Counts, $"{p.Partition}", $"{p.StartOffset}", $"{p.EndOffset}"));
        Output.Table(terminal, [">PARTITION", ">START", ">END", .. Columns], rows.Append(RowOf(queue.Counts, "all", "", "")));
        WriteWarnings(terminal, [queue]);
    }

    /// <summary>Prints records as <c>consume</c> does. Its formatters and its decoder read batches, so each record becomes one.</summary>
    public static async Task WriteRecordsAsync(
        Terminal terminal, OutputFormat format, SchemaAdmin registry, IReadOnlyList<ReceivedRecord> records, CancellationToken ct)
    {
        using RecordFormatter formatter = RecordFormatter.Of(format, null, null);
        using RecordBatchBuilder builder = new();
        SchemaDecoder? decoder = format == OutputFormat.Raw ? null : new(registry, terminal.Error);
        ArrayBufferWriter<byte> lines = new();
        foreach (ReceivedRecord received in records)
        {
            ConsumedRecord record = received.Record;
            builder.Reset();
            builder.Add(record.TimestampMs, record.Key, record.Value, [.. record.Headers]);
            Memory<byte> encoded = builder.Build(new RecordBatchOptions());
            RecordBatchStamp.SetBaseOffset(encoded.Span, record.Offset);
            ConsumedBatch batch = new(record.Topic, record.Partition, encoded);
            (formatter as JsonFormatter)?.Delivery = received;
            for (decoder?.Reset(); !TryWrite(batch);)
            {
                await decoder!.DecodeAsync(batch, record.Offset, 1, ct);
            }
        }
        await terminal.Output.WriteAsync(lines.WrittenMemory, ct);
        await terminal.Output.FlushAsync(ct);
        if (records.Count == 0)
        {
            terminal.Error.WriteLine("No record is ready.");
        }

        bool TryWrite(ConsumedBatch batch)
        {
            foreach (ref readonly Record record in batch)
            {
                DecodedRecord decoded = default;
                if (decoder?.TryGet(record, out decoded) == false)
                {
                    return false;
                }
                formatter.Write(lines, batch.Topic, batch.Partition, record, decoded);
            }
            return true;
        }
    }

    private static void WriteWarnings(Terminal terminal, IEnumerable<QueueInfo> queues)
    {
        foreach (string line in queues.SelectMany(queue => queue.Warnings.Select(warning => $"{queue.Group} of {queue.Topic}: {warning}")))
        {
            terminal.Error.WriteLine($"streamctl: warning: {line}");
        }
    }

    private static long[] NumbersOf(QueueRecordCounts c) => [c.Ready, c.Held, c.Waiting, c.Rejected, c.Dead, c.Expired, c.Lag];

    private static string[] RowOf(QueueRecordCounts counts, params string[] first) => [.. first, .. NumbersOf(counts).Select(number => $"{number}")];
}
