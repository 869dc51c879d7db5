namespace StreamHouse.Broker.NodeLogs;

/// <summary>
/// Creates and recycles log files. A new file has a spare name until its header is synced. A retired file gets a spare name before it is reused.
/// So every file with a log name is a valid log file. Not safe for concurrent use.
/// </summary>
/// <param name="ledger">Records the files of the log. Null only in tests of files without a log.</param>
internal sealed class LogFileStore(
    ILogDevice device, NodeLogOptions options, NodeLogIdentity identity, IRandomSource random, LogLedger? ledger = null)
{
    private readonly Stack<(string Name, ILogFile File)> _spares = new();
    private readonly Memory<byte> _block = device.AllocateBuffer(LogLayout.BlockBytes);

    /// <summary>A spare file is ready, so the next file needs no disk space.</summary>
    public bool HasSpare => _spares.Count > 0;

    /// <summary>Keeps a file without data as a spare. Deletes it if there are enough spares or its size is not the configured one.</summary>
    public async ValueTask AddSpareAsync(string name, ILogFile file, CancellationToken ct)
    {
        if (file.Length == options.FileBytes && _spares.Count < options.SpareFilesMax)
        {
            _spares.Push((name, file));
            return;
        }
        await file.DisposeAsync();
        await device.DeleteAsync(name, ct);
    }

    /// <summary>Takes a spare file or creates one, and writes its header. The file keeps its spare name.</summary>
    /// <exception cref="LogDeviceFullException">The disk has no space.</exception>
    public async ValueTask<PreparedFile> PrepareAsync(long sequence, long start, long cut, CancellationToken ct)
    {
        Span<byte> fileId = stackalloc byte[8];
        random.Fill(fileId);
        var header = new LogFileHeader(
            identity.NodeLogId, identity.ClusterId, sequence, BitConverter.ToUInt64(fileId), start, cut, options.FileBytes);
        header.Write(_block.Span);
        bool isNew = !_spares.TryPop(out (string Name, ILogFile File) spare);
        if (isNew)
        {
            string name = LogLayout.SpareName(header.FileId);
            spare = (name, await device.CreateAsync(name, options.FileBytes, ct));
        }
        try
        {
            await spare.File.WriteDurablyAsync(0, _block, ct);
        }
        catch (LogDeviceFullException)
        {
            // Some file systems run out of space although it was reserved. The file holds no data yet, so it can be deleted.
            await spare.File.DisposeAsync();
            await device.DeleteAsync(spare.Name, ct);
            throw;
        }
        return new PreparedFile(spare.Name, spare.File, header, isNew);
    }

    /// <summary>Makes a prepared file part of the log: gives it its log name and records it in the ledger.</summary>
    public async ValueTask<LogFileInUse> PublishAsync(PreparedFile prepared, int used, CancellationToken ct)
    {
        string name = LogLayout.LogName(prepared.Header.Sequence);
        await device.RenameAsync(prepared.Name, name, ct);
        if (ledger is not null)
        {
            await ledger.AddAsync(prepared.Header.Sequence, ct);
        }
        return new LogFileInUse(name, prepared.File, prepared.Header, used);
    }

    /// <summary>Deletes the spare files, because they still have their old records.</summary>
    public async ValueTask DeleteSparesAsync(CancellationToken ct)
    {
        while (_spares.TryPop(out (string Name, ILogFile File) spare))
        {
            await spare.File.DisposeAsync();
            await device.DeleteAsync(spare.Name, ct);
        }
    }

    /// <summary>Removes a file from the log so that it can be reused.</summary>
    public async ValueTask RetireAsync(string name, LogFileHeader header, ILogFile file, CancellationToken ct)
    {
        if (ledger is not null)
        {
            await ledger.RemoveAsync(header.Sequence, ct);
        }
        string spareName = LogLayout.SpareName(header.FileId);
        await device.RenameAsync(name, spareName, ct);
        await AddSpareAsync(spareName, file, ct);
    }

    /// <summary>Records that the log is synced up to a position. Call this on the device's thread, before the data is acknowledged.</summary>
    public void NoteSynced(long position) => ledger?.Note(position);

    /// <summary>Closes the spare files and the ledger.</summary>
    public async ValueTask CloseAsync()
    {
        while (_spares.TryPop(out (string Name, ILogFile File) spare))
        {
            await spare.File.DisposeAsync();
        }
        if (ledger is not null)
        {
            await ledger.CloseAsync();
        }
    }
}

/// <summary>A file with a header that is not yet part of the log.</summary>
/// <param name="IsNew">True if the file was created, which shows that the disk has space. False if a spare was reused.</param>
internal readonly record struct PreparedFile(string Name, ILogFile File, LogFileHeader Header, bool IsNew);
