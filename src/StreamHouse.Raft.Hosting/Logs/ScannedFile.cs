using System.Buffers.Binary;

namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>Reads a file of the log, and tells a torn write from damage.</summary>
/// <param name="End">The position after the last intact frame with records.</param>
/// <param name="IsContinued">Whether the log continues in the next file.</param>
/// <param name="OldestNeeded">The oldest file that the last frame relies on. Null if the file has no records.</param>
/// <param name="Unproven">The last frame, if no header follows it. Its sync may have failed, so it may exist only in the page cache.</param>
internal sealed record ScannedFile(long Salt, int End, bool IsContinued, long? OldestNeeded, (int Position, byte[] Body)? Unproven)
{
    public byte Version { get; private init; }

    public bool IsEmpty => End == FrameHeader.AlignmentBytes;

    /// <summary>Passes the records of all intact frames to <paramref name="apply"/>.</summary>
    /// <exception cref="InvalidDataException">A frame that was synced is damaged.</exception>
    public static ScannedFile Read(string path, long number, Action<LogRecord> apply)
    {
        byte[] file = File.ReadAllBytes(path);
        (long salt, byte version) = ReadStart(file, path, number);
        int position = FrameHeader.AlignmentBytes;
        FrameHeader? last = null;
        FrameHeader? header;
        long? oldestNeeded = null;
        while ((header = HeaderAt(position)) is { Kind: FrameKind.Records } frame && frame.TryReadBody(file, out ReadOnlySpan<byte> body))
        {
            oldestNeeded = BinaryPrimitives.ReadInt64LittleEndian(body);
            body = body[sizeof(long)..];
            while (!body.IsEmpty)
            {
                apply(RecordFormat.Read(ref body));
            }
            (last, position) = (frame, frame.NextPosition);
        }

        // The writer starts a frame only after the sync of the one before. So a later header proves that this frame was complete once.
        for (int later = position + FrameHeader.AlignmentBytes; later < file.Length; later += FrameHeader.AlignmentBytes)
        {
            if (HeaderAt(later) is not null)
            {
                throw Damage(path, $"has a damaged frame at byte {position}, which was synced");
            }
        }
        return new(salt, position, header?.Kind == FrameKind.Continued, oldestNeeded,
            header is null && last is { } open ? (open.Position, file.AsSpan(open.Position + FrameHeader.Bytes, open.BodyBytes).ToArray()) : null)
        {
            Version = version,
        };

        FrameHeader? HeaderAt(int at) => FrameHeader.ReadAt(file, at) is { } found && found.Salt == salt ? found : null;
    }

    public static InvalidDataException Damage(string path, string problem) => new(
        $"{path} {problem}. This node may have lost acknowledged entries, so it must not vote. " +
        "Start a node with a new id and an empty folder, and let it replace this one in its groups.");

    private static (long Salt, byte Version) ReadStart(byte[] file, string path, long number)
    {
        if (FrameHeader.ReadAt(file, 0) is not { Kind: FrameKind.Start } start || !start.TryReadBody(file, out ReadOnlySpan<byte> body))
        {
            throw Damage(path, "has a damaged first frame");
        }
        if (start.Version is 0 or > FrameHeader.CurrentVersion)
        {
            throw new InvalidDataException($"{path} has format version {start.Version}. Start the newer program that wrote it.");
        }
        if (BinaryPrimitives.ReadInt64LittleEndian(body) != number)
        {
            throw Damage(path, "was written under another name");
        }
        return BinaryPrimitives.ReadInt64LittleEndian(body[sizeof(long)..]) <= file.Length
            ? (start.Salt, start.Version)
            : throw Damage(path, "was cut short");
    }
}
