namespace StreamHouse.Services.Security.Audit;

/// <summary>Writes audit events as JSON lines. It opens the file for each write, so other programs can move it away.</summary>
/// <param name="path">The file, or <see cref="StandardOutput"/>.</param>
/// <param name="bytesMax">The size at which the file is renamed.</param>
internal sealed class AuditFile(string path, long bytesMax) : IAuditTarget
{
    public const string StandardOutput = "-";

    public string Name => path == StandardOutput ? "standard output" : path;

    public async Task WriteAsync(IReadOnlyList<byte[]> lines, CancellationToken ct)
    {
        // A slow disk or a full pipe blocks the thread. The caller must still be able to stop.
        await Task.Run(() => Write([.. lines.SelectMany(line => line.Append((byte)'\n'))]), ct).WaitAsync(ct);
    }

    /// <summary>Creates the file if it is missing.</summary>
    public void Check() => Write([]);

    private void Write(byte[] text)
    {
        if (path == StandardOutput)
        {
            using Stream output = Console.OpenStandardOutput();
            output.Write(text);
            return;
        }
        if (new FileInfo(path) is { Exists: true } old && old.Length >= bytesMax)
        {
            File.Move(path, path + ".1", overwrite: true);
        }
        FileStreamOptions options =
            new() { Mode = FileMode.OpenOrCreate, Access = FileAccess.ReadWrite, Share = FileShare.ReadWrite, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
        }
        using FileStream file = new(path, options);

        // A crash or a full disk may have left half a line.
        if (file.Length > 0 && file.Seek(-1, SeekOrigin.End) >= 0 && file.ReadByte() != '\n')
        {
            file.WriteByte((byte)'\n');
        }
        file.Write(text);
        file.Flush(flushToDisk: true);
    }
}
