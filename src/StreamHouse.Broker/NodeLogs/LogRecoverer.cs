using Microsoft.Extensions.Logging;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Broker.NodeLogs;

/// <summary>
/// Recovers a log from its files. Refuses damaged ones. Copies all data that may not have been synced into a new file and syncs it.
/// </summary>
internal sealed class LogRecoverer(
    ILogDevice device, NodeLogOptions options, long recoveredBytesMax, Guid clusterId, IReadOnlyDictionary<long, KnownGroup> groups, BufferPool pool,
    IRandomSource random, ILogger logger)
{
    private readonly RecoveredEntries _recovered = new(groups, pool, recoveredBytesMax);

    /// <summary>Runs the recovery. Afterwards all recovered data is synced.</summary>
    public async Task<RecoveredLog> RunAsync(CancellationToken ct)
    {
        LogFileSet set = await LogFileSet.OpenAsync(device, ct);
        try
        {
            if (set.Files.Count > 0 && set.Files[0].Header.ClusterId != clusterId)
            {
                throw new BrokerException(
                    BrokerErrorCode.DataDamaged,
                    $"The node log in this data directory ({set.Files[0].Name}) belongs to cluster {set.Files[0].Header.ClusterId}, "
                    + $"but the metadata belongs to cluster {clusterId}. Use a node log and metadata of the same cluster.");
            }
            return await RecoverAsync(set, ct);
        }
        catch
        {
            _recovered.Release();
            await set.DisposeAsync();
            throw;
        }
    }

    private async Task<RecoveredLog> RecoverAsync(LogFileSet set, CancellationToken ct)
    {
        using var scanner = new LogScanner(set, pool);
        await ReadAsync(scanner, ct);
        var identity = new NodeLogIdentity(set.Files.Count > 0 ? set.Files[0].Header.NodeLogId : random.NextGuid(), clusterId);
        LogLedger ledger = await LogLedger.OpenAsync(
            device, set.Ledger, set.Files.Count > 0 ? set.Files[0].Header.Sequence : 1, set.Files.Count > 0 ? set.Files[^1].Header.Sequence : 0, ct);
        var store = new LogFileStore(device, options, identity, random, ledger);

        // Files after the last frame are empty. Reuse them before creating a file, so that a server with a full disk can start.
        int kept = set.Files.Count;
        while (kept > scanner.FilesWithFrames)
        {
            LogFileOnDisk empty = set.Files[--kept];
            await store.RetireAsync(empty.Name, empty.Header, empty.File, ct);
        }
        foreach (string name in set.SpareNames)
        {
            await store.AddSpareAsync(name, await device.OpenAsync(name, ct), ct);
        }

        // Copy everything if it is little. Otherwise each of several restarts in a row would leave one more file.
        bool copyAll = _recovered.Bytes <= options.FileBytes / 4;
        long copied = copyAll ? 0 : scanner.Proven;
        LogFileHeader? last = set.Files.Count > 0 ? set.Files[^1].Header : null;
        long sequence = kept > 0 ? set.Files[kept - 1].Header.Sequence + 1 : last?.Sequence ?? 1;
        LogFileInUse active = await StartFileAsync(store, sequence, last?.End ?? 0, copied, ct);

        var files = new List<LogFileInUse>(kept + 1);
        for (int i = 0; i < kept; i++)
        {
            LogFileOnDisk file = set.Files[i];
            files.Add(new LogFileInUse(file.Name, file.File, file.Header, (int)file.Header.Length));
        }
        files.Add(active);
        Pin(files, copied);
        if (scanner.Verdict == NodeLogVerdict.Torn)
        {
            Log.TornTail(logger, scanner.Explanation);
        }
        Log.Recovered(logger, identity.NodeLogId, _recovered.Entries.Count, _recovered.Bytes, files.Count);
        return new RecoveredLog(identity, store, files, _recovered.LastIndexes, _recovered.TakeByGroup());
    }

    private async Task ReadAsync(LogScanner scanner, CancellationToken ct)
    {
        while (await scanner.NextAsync(ct))
        {
            AddRecords(scanner);
        }
        if (scanner.Verdict >= NodeLogVerdict.Corrupt)
        {
            throw new BrokerException(
                BrokerErrorCode.DataDamaged,
                $"The node log is damaged, and acknowledged data may be lost: {scanner.Explanation}");
        }
    }

    private void AddRecords(LogScanner scanner)
    {
        ReadOnlySpan<byte> body = scanner.Body.Span;
        while (body.Length > 0)
        {
            if (!LogRecord.TryRead(ref body, out LogRecord record, out ReadOnlySpan<byte> batch))
            {
                throw new BrokerException(
                    BrokerErrorCode.DataDamaged,
                    $"Node-log file {scanner.File.Name}, frame at offset {scanner.Frame.Position - scanner.File.Header.Start}: the checksum matches, "
                    + "but the records are malformed.");
            }
            _recovered.Add(record, batch, scanner.File, scanner.Frame.Position);
        }
    }

    /// <summary>
    /// Starts the new active file with a copy of the batches at or above <paramref name="copied"/>. Data that was only in the page cache must not be
    /// served, so this syncs it. The empty frame at the end proves the sync. Only then does the file become part of the log.
    /// </summary>
    private async Task<LogFileInUse> StartFileAsync(LogFileStore store, long sequence, long start, long copied, CancellationToken ct)
    {
        long durable = Math.Min(copied, start);
        PreparedFile prepared = await store.PrepareAsync(sequence, start, durable, ct);
        var builder = new FrameBuilder(device, options.FrameBytesMax);
        int used = LogLayout.FirstFrameOffset;
        IReadOnlyList<RecoveredEntry> entries = _recovered.Entries;
        int i = 0;
        while (i < entries.Count && entries[i].Position < copied)
        {
            i++;
        }
        while (i < entries.Count)
        {
            builder.Start(entries[i].Batch.Batch.Length);
            if (!builder.Fits(entries[i].Batch.Batch.Length, prepared.Header.Length - LogLayout.BlockBytes - used))
            {
                throw new BrokerException(
                    BrokerErrorCode.InvalidConfig,
                    $"The recovered data does not fit into one node-log file of {prepared.Header.Length} bytes. "
                    + "Set NodeLog:FileBytes back to its previous value.");
            }
            while (i < entries.Count && builder.Fits(entries[i].Batch.Batch.Length, prepared.Header.Length - LogLayout.BlockBytes - used))
            {
                RecoveredEntry entry = entries[i++];
                builder.AddEntry(entry.Group, entry.Batch.Epoch, entry.Index, entry.Batch.BaseOffset, entry.Batch.Count, entry.Batch.Batch.Span);
            }
            (used, durable) = await WriteAsync(builder, prepared, used, durable, ct);
        }
        builder.Start(-1);
        (used, _) = await WriteAsync(builder, prepared, used, durable, ct);
        return await store.PublishAsync(prepared, used, ct);
    }

    private static async Task<(int Used, long Durable)> WriteAsync(
        FrameBuilder builder, PreparedFile file, int used, long durable, CancellationToken ct)
    {
        ReadOnlyMemory<byte> frame = builder.Finish(file.Header.FileId, file.Header.Start + used, durable);
        await file.File.WriteDurablyAsync(used, frame, ct);
        return (used + frame.Length, file.Header.Start + used + frame.Length);
    }

    private void Pin(List<LogFileInUse> files, long copied)
    {
        foreach (RecoveredEntry entry in _recovered.Entries)
        {
            LogFileInUse file = files[^1];
            if (entry.Position < copied)
            {
                file = files.Find(f => entry.Position < f.Header.End)!;
            }
            file.Pins[entry.Group] = entry.Batch.BaseOffset + entry.Batch.Count;
        }
    }
}

/// <summary>The result of <see cref="LogRecoverer"/>.</summary>
internal sealed record RecoveredLog(
    NodeLogIdentity Identity,
    LogFileStore Store,
    List<LogFileInUse> Files,
    Dictionary<long, long> LastIndexes,
    IReadOnlyDictionary<long, IReadOnlyList<RecoveredBatch>> Groups);
