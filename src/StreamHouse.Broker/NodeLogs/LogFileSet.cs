using StreamHouse.Contracts;

namespace StreamHouse.Broker.NodeLogs;

/// <summary>A log file found on disk, and how much of it is valid.</summary>
internal sealed class LogFileOnDisk(string name, ILogFile file, LogFileHeader header)
{
    public string Name { get; } = name;

    public ILogFile File { get; } = file;

    public LogFileHeader Header { get; } = header;

    /// <summary>The file can hold valid frames below this position: its end, or the position where a later file cut the log.</summary>
    public long Limit { get; set; } = header.End;

    /// <summary>A later file cut the log at <see cref="Limit"/>. This proves that valid frames reach up to there.</summary>
    public bool IsCut => Limit < Header.End;

    /// <summary>The file holds no valid frame any more.</summary>
    public bool IsVoid => Limit <= Header.Start + LogLayout.FirstFrameOffset;
}

/// <summary>The files of a log folder, in order, with checked headers.</summary>
internal sealed class LogFileSet(IReadOnlyList<LogFileOnDisk> files, IReadOnlyList<string> spareNames, LogLedgerEntry? ledger) : IAsyncDisposable
{
    public IReadOnlyList<LogFileOnDisk> Files { get; } = files;

    /// <summary>Files without data, to be reused.</summary>
    public IReadOnlyList<string> SpareNames { get; } = spareNames;

    /// <summary>The log's ledger. Null for a new log and for one of a version without a ledger.</summary>
    public LogLedgerEntry? Ledger { get; } = ledger;

    /// <summary>Opens all files, reads their headers, and checks that none is missing.</summary>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.DataDamaged"/>: a file is missing, or its header is damaged or from another version or log.
    /// </exception>
    public static async Task<LogFileSet> OpenAsync(ILogDevice device, CancellationToken ct)
    {
        (IReadOnlyList<string> found, LogLedgerEntry? ledger) = await ListAsync(device, ct);
        var names = new SortedDictionary<long, string>();
        var spares = new List<string>();
        foreach (string name in found)
        {
            if (LogLayout.TryParseLogName(name, out long sequence))
            {
                names.Add(sequence, name);
            }
            else if (LogLayout.IsSpareName(name))
            {
                spares.Add(name);
            }
        }
        spares.Sort(StringComparer.Ordinal);
        CheckComplete(names, ledger);
        var set = new LogFileSet(new List<LogFileOnDisk>(names.Count), spares, ledger);
        try
        {
            await set.OpenFilesAsync(device, names, ct);
            return set;
        }
        catch
        {
            await set.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (LogFileOnDisk file in Files)
        {
            await file.File.DisposeAsync();
        }
    }

    // A tool may read the log of a running server. If the files change meanwhile, so does the ledger: list them again.
    private static async Task<(IReadOnlyList<string> Names, LogLedgerEntry? Ledger)> ListAsync(ILogDevice device, CancellationToken ct)
    {
        IReadOnlyList<string> names = await device.ListAsync(ct);
        LogLedgerEntry? ledger = await LogLedger.ReadAsync(device, names, ct);
        while (true)
        {
            names = await device.ListAsync(ct);
            LogLedgerEntry? now = await LogLedger.ReadAsync(device, names, ct);
            if (now?.Revision == ledger?.Revision)
            {
                return (names, ledger);
            }
            ledger = now;
        }
    }

    private static void CheckComplete(SortedDictionary<long, string> names, LogLedgerEntry? ledger)
    {
        if (ledger is not { } expected)
        {
            return;
        }
        for (long sequence = expected.First; sequence <= expected.Last; sequence++)
        {
            if (!names.ContainsKey(sequence))
            {
                throw Refused(
                    $"Node-log file {LogLayout.LogName(sequence)} is missing. The log consists of the files {LogLayout.LogName(expected.First)} to "
                    + $"{LogLayout.LogName(expected.Last)}. Put the file back: it may hold acknowledged records that are not in an object yet.");
            }
        }
    }

    private async Task OpenFilesAsync(ILogDevice device, SortedDictionary<long, string> names, CancellationToken ct)
    {
        var files = (List<LogFileOnDisk>)Files;
        byte[] block = new byte[LogLayout.BlockBytes];
        foreach ((long sequence, string name) in names)
        {
            ILogFile file = await device.OpenAsync(name, ct);
            try
            {
                int read = await file.ReadAsync(0, block, ct);
                LogFileHeader header = ReadHeader(block.AsSpan(0, read), name, sequence, file.Length, Ledger is not null);
                CheckNeighbour(files.Count == 0 ? null : files[^1], name, header);
                files.Add(new LogFileOnDisk(name, file, header));
            }
            catch
            {
                await file.DisposeAsync();
                throw;
            }
        }
        long cut = long.MaxValue;
        for (int i = files.Count - 1; i >= 0; i--)
        {
            files[i].Limit = Math.Min(files[i].Limit, cut);
            cut = Math.Min(cut, files[i].Header.Cut);
        }
    }

    private static LogFileHeader ReadHeader(ReadOnlySpan<byte> block, string name, long sequence, long length, bool hasLedger)
    {
        LogFileHeaderState state = LogFileHeader.Read(block, out LogFileHeader header, out int version);
        return state switch
        {
            LogFileHeaderState.Valid when version == LogFileHeader.Version && !hasLedger => throw Refused(
                $"The node log's file \"{LogLedger.FileName}\" is missing or damaged. It says which log files must exist. Put it back."),
            LogFileHeaderState.UnknownVersion => throw Refused(
                $"Node-log file {name} has format version {version}, but this program reads version {LogFileHeader.Version}. "
                + "Use the program that wrote it."),
            LogFileHeaderState.NotALogFile => throw Refused($"Node-log file {name} is damaged, or it is not a node-log file."),
            LogFileHeaderState.Damaged => throw Refused($"The header of node-log file {name} is damaged: its checksum does not match."),
            LogFileHeaderState.Valid when header.Sequence != sequence => throw Refused(
                $"Node-log file {name} was renamed. Its original name is {LogLayout.LogName(header.Sequence)}."),
            LogFileHeaderState.Valid when header.Length > length || header.Length % LogLayout.BlockBytes != 0
                || header.Cut > header.Start => throw Refused(
                $"Node-log file {name} was truncated: it has {length} bytes instead of {header.Length}."),
            LogFileHeaderState.Valid => header,
            _ => throw new ArgumentOutOfRangeException(nameof(block)),
        };
    }

    private static void CheckNeighbour(LogFileOnDisk? previous, string name, LogFileHeader header)
    {
        if (previous is null)
        {
            return;
        }
        if (previous.Header.NodeLogId != header.NodeLogId || previous.Header.ClusterId != header.ClusterId)
        {
            throw Refused($"Node-log files {previous.Name} and {name} belong to different logs. The data directory contains files of two servers.");
        }
        if (header.Sequence != previous.Header.Sequence + 1)
        {
            throw Refused($"Node-log file {LogLayout.LogName(previous.Header.Sequence + 1)} is missing between {previous.Name} and {name}.");
        }
        if (header.Start < previous.Header.End)
        {
            throw Refused($"Node-log file {name} overlaps {previous.Name}: it starts at position {header.Start}.");
        }
    }

    private static BrokerException Refused(string message) => new(BrokerErrorCode.DataDamaged, message);
}
