namespace StreamHouse.Broker.NodeLogs;

/// <summary>A file of the open log, with the data that must be tiered before the file can be reused.</summary>
internal sealed class LogFileInUse(string name, ILogFile file, LogFileHeader header, int used)
{
    public string Name { get; } = name;

    public ILogFile File { get; } = file;

    public LogFileHeader Header { get; } = header;

    /// <summary>Offset of the next frame.</summary>
    public int Used { get; set; } = used;

    /// <summary>For each group with batches in this file that are not tiered: the end offset of the last one.</summary>
    public Dictionary<long, long> Pins { get; } = [];

    /// <summary>The groups with batches in this file, tiered or not.</summary>
    public HashSet<long> Groups { get; } = [];

    /// <summary>Bytes left for batches. The last block is reserved for the frame that the writer syncs when the log is idle.</summary>
    public int Room => (int)Header.Length - Used - LogLayout.BlockBytes;
}
