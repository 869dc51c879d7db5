using System.Text;
using StreamHouse.Client;
using StreamHouse.Records;

namespace StreamHouse.Cli.Producing;

/// <summary>Sends records in order, as fast as the producer accepts them.</summary>
internal sealed class RecordSender(Producer producer, RecordSplitter splitter, string topic, RecordHeader[] headers, int? partition)
{
    private long _sent;

    /// <summary>The records so far. Any thread may read it.</summary>
    public long Sent => Volatile.Read(ref _sent);

    /// <summary>Sends texts.</summary>
    /// <returns>True if a signal arrived before the end. The records read until then are still delivered.</returns>
    public async Task<bool> SendAsync(string[] records, CancellationToken ct)
    {
        return await UntilFlushedAsync(async () =>
        {
            for (int i = 0; i < records.Length; i++)
            {
                ct.ThrowIfCancellationRequested();
                await EnqueueAsync(Encoding.UTF8.GetBytes(records[i]), i + 1);
            }
        });
    }

    /// <summary>Sends the lines of a stream.</summary>
    /// <returns>True if a signal arrived before the end. The records read until then are still delivered.</returns>
    public async Task<bool> SendAsync(Stream input, CancellationToken ct)
    {
        LineReader lines = new(input);
        return await UntilFlushedAsync(async () =>
        {
            while (await lines.ReadAsync(ct))
            {
                ValueTask taken = EnqueueAsync(lines.Current, lines.LineNumber);
                if (!taken.IsCompletedSuccessfully)
                {
                    await taken;
                }
            }
        });
    }

    // A signal does not cancel this call, because the record has been read and must be delivered.
    private ValueTask EnqueueAsync(ReadOnlyMemory<byte> line, long lineNumber)
    {
        splitter.Split(line.Span, lineNumber, out OptionalBytes key, out OptionalBytes value);
        _sent++;
        return producer.EnqueueAsync(topic, key, value, headers, partition: partition, ct: CancellationToken.None);
    }

    private async Task<bool> UntilFlushedAsync(Func<Task> send)
    {
        bool isInterrupted = false;
        try
        {
            await send();
        }
        catch (OperationCanceledException)
        {
            isInterrupted = true;
        }
        catch (Exception)
        {
            // Deliver the records read so far. If that fails too, report the first failure.
            await producer.FlushAsync(CancellationToken.None);
            throw;
        }
        await producer.FlushAsync(CancellationToken.None);
        return isInterrupted;
    }
}
