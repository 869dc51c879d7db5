using System.Buffers;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Records;

namespace StreamHouse.Cli.Consuming;

/// <summary>Reads records in batches and writes them to the output.</summary>
internal sealed class RecordPrinter(
    StreamHouseClient client, ConsumeRequest request, RecordFormatter formatter, SchemaDecoder? decoder, Terminal terminal)
{
    private const int FlushBytes = 128 * 1024;

    private static readonly TimeSpan CommitInterval = TimeSpan.FromMilliseconds(200);

    private readonly ArrayBufferWriter<byte> _buffer = new(2 * FlushBytes);
    private long _left = request.RecordsMax;

    /// <summary>Reads until the end, the limit or a signal.</summary>
    /// <returns>True if a signal ended it.</returns>
    public async Task<bool> RunAsync(CancellationToken ct)
    {
        try
        {
            // Ask for the ends even with --follow, so that an unknown topic or partition fails at once.
            PartitionEnds ends = await PartitionEnds.FindAsync(client.Admin, request, ct);
            if (request.Follows && terminal.IsErrorInteractive && (request.StartsAtEnd || ends.IsFinished))
            {
                terminal.Error.WriteLine("Waiting for new records. Press Ctrl+C to stop.");
            }
            if (request.Group is { } group)
            {
                await ReadAsMemberAsync(new GroupProgress(client.Admin, group, request.Topic, ends, terminal.Clock), ct);
            }
            else
            {
                await ReadAloneAsync(request.Follows ? null : ends, ct);
            }
            return false;
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return true;
        }
        finally
        {
            // Show the records that came before a failure or an interrupt.
            Flush();
        }
    }

    private async Task ReadAloneAsync(PartitionEnds? ends, CancellationToken ct)
    {
        if (ends is { IsFinished: true })
        {
            return;
        }
        await using Consumer consumer = client.CreateConsumer(
            new ConsumerOptions { OffsetReset = OffsetReset.Fail, StartConsistency = request.Consistency });
        consumer.Assign(request.Topic, request.Start, ends is null ? request.Partitions : [.. ends.Unfinished]);
        await foreach (ConsumedBatch batch in consumer.ReadBatchesAsync(ct))
        {
            await WriteAsync(batch, ends?.Of(batch.Partition) ?? long.MaxValue, ct);
            ends?.Advance(batch.Partition, batch.NextOffset);
            if (ends?.Of(batch.Partition) == 0)
            {
                // An open transaction can end a parent below its split offset.
                consumer.Abandon(batch.Topic, batch.Partition);
            }
            if (_left == 0 || ends is { IsFinished: true })
            {
                return;
            }
            if (ends is null)
            {
                // With --follow, show each record when it arrives, not when the buffer is full.
                Flush();
            }
        }
    }

    private async Task ReadAsMemberAsync(GroupProgress progress, CancellationToken ct)
    {
        if (!request.Follows && await progress.IsFinishedAsync(ct))
        {
            return;
        }
        await using Consumer consumer = client.CreateConsumer(new ConsumerOptions
        {
            Group = request.Group,
            StartConsistency = request.Consistency,
            OffsetReset = request.StartsAtEnd ? OffsetReset.Latest : OffsetReset.Earliest,

            // With --follow, the client commits at a rebalance and at the end. Its timer would hide failures, so KeepCommittingAsync replaces it.
            Membership = new GroupMemberOptions { ClientId = "streamctl", AutoCommit = request.Follows, AutoCommitInterval = TimeSpan.FromDays(1) },
        });
        consumer.Subscribe([request.Topic]);
        using CancellationTokenSource reading = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task finished = StopAfterAsync(request.Follows ? KeepCommittingAsync(consumer, reading.Token) : progress.WaitAsync(reading.Token), reading);
        try
        {
            await foreach (ConsumedBatch batch in consumer.ReadBatchesAsync(reading.Token))
            {
                await WriteAndCommitAsync(consumer, batch, ct);
                if (_left == 0)
                {
                    break;
                }
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            // The group has read everything, or the work beside the reading has failed.
        }
        finally
        {
            await reading.CancelAsync();
            await finished.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await finished;
    }

    private static async Task StopAfterAsync(Task work, CancellationTokenSource reading)
    {
        try
        {
            await work;
        }
        catch (OperationCanceledException)
        {
            return;
        }
        finally
        {
            // Also after a failure, which the caller then finds in this task.
            await reading.CancelAsync();
        }
    }

    // Write records before committing them. If the group rebalances in between, another member may receive them again.
    private async Task WriteAndCommitAsync(Consumer consumer, ConsumedBatch batch, CancellationToken ct)
    {
        long next = await WriteAsync(batch, long.MaxValue, ct);
        Flush();
        if (_left == 0)
        {
            // No further batch is requested, so only this tells the consumer how far the records were written.
            consumer.Seek(batch.Topic, batch.Partition, ConsumerStart.At(next));
        }
        if (_left == 0 || !request.Follows)
        {
            await consumer.CommitAsync(ct);
        }
    }

    // New records arrive in small batches, and a commit after each one would fall behind. A batch is included once the next one is requested.
    private async Task KeepCommittingAsync(Consumer consumer, CancellationToken ct)
    {
        bool isFailing = false;
        while (true)
        {
            await Task.Delay(CommitInterval, terminal.Clock, ct);
            try
            {
                await consumer.CommitProcessedAsync(ct);
                isFailing = false;
            }
            catch (StreamHouseException e) when (e.IsRetriable
                || e.Code is StreamHouseErrorCode.UnknownMember or StreamHouseErrorCode.IllegalGeneration or StreamHouseErrorCode.RebalanceInProgress)
            {
                // The command outlasts a fail-over. The next commit includes these records.
                if (!isFailing)
                {
                    terminal.Error.WriteLine($"The commit failed, so the group may receive some records again. {e.Message}");
                }
                isFailing = true;
            }
        }
    }

    /// <summary>Writes the records of a batch below an end offset, up to the limit.</summary>
    /// <returns>The offset after the last record written.</returns>
    private async ValueTask<long> WriteAsync(ConsumedBatch batch, long end, CancellationToken ct)
    {
        decoder?.Reset();
        long next = batch.FirstOffset;
        while (!TryWrite(batch, ref next, end, ct))
        {
            await decoder!.DecodeAsync(batch, next, _left, ct);
        }
        return next;
    }

    /// <summary>Writes records from <paramref name="next"/> on, and advances it. Returns false at a record that must be decoded first.</summary>
    private bool TryWrite(ConsumedBatch batch, ref long next, long end, CancellationToken ct)
    {
        foreach (ref readonly Record record in batch)
        {
            if (record.Offset < next)
            {
                continue;
            }
            next = record.Offset;
            if (record.Offset >= end || _left == 0)
            {
                return true;
            }
            DecodedRecord decoded = default;
            if (decoder?.TryGet(record, out decoded) == false)
            {
                return false;
            }
            _left--;
            formatter.Write(_buffer, batch.Topic, batch.Partition, record, decoded);
            if (_buffer.WrittenCount >= FlushBytes)
            {
                Flush();
                ct.ThrowIfCancellationRequested();
            }
        }
        next = batch.NextOffset;
        return true;
    }

    private void Flush()
    {
        if (_buffer.WrittenCount > 0)
        {
            if (terminal.IsOutputClosed())
            {
                throw new OutputClosedException(new IOException("Broken pipe"));
            }
            terminal.Output.Write(_buffer.WrittenSpan);
            terminal.Output.Flush();
            _buffer.ResetWrittenCount();
        }
    }
}
