using System.Buffers;
using System.Text;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Cli.Shell;

namespace StreamHouse.Cli.NodeLogs;

/// <summary>Writes the contents of a node log while reading it, so that memory does not grow with the log.</summary>
internal sealed class WalWriter(Terminal terminal, OutputFormat format, bool isDump, long? group)
{
    private const int FlushBytes = 64 * 1024;

    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly HashSet<long> _groups = [];
    private long _frames;
    private long _batches;
    private long _records;

    /// <summary>A frame had malformed records.</summary>
    public bool HasMalformed { get; private set; }

    /// <summary>Lists the log's files, if this is a dump.</summary>
    public void Begin(IReadOnlyList<NodeLogFileInfo> files)
    {
        foreach (NodeLogFileInfo file in isDump ? files : [])
        {
            if (format == OutputFormat.Json)
            {
                Json(new
                {
                    Type = "file", file.Name, file.Sequence, file.NodeLogId, file.ClusterId, file.StartPosition, file.Bytes, file.CutPosition,
                    file.IsVoid,
                });
                continue;
            }
            Line($"file {file.Name}: {file.Bytes} bytes from position {file.StartPosition}{(file.IsVoid ? ", void" : "")}");
            Line($"  log {file.NodeLogId}, cluster {file.ClusterId}");
        }
    }

    /// <summary>Writes a frame.</summary>
    public void Add(NodeLogFrameInfo frame)
    {
        _frames++;
        HasMalformed |= !frame.IsWellFormed;
        if (isDump && group is null)
        {
            WriteFrame(frame);
        }
        foreach (NodeLogRecordInfo record in frame.Records)
        {
            if (record.Type == NodeLogRecordType.Entries)
            {
                _batches++;
                _records += record.Count;
                _groups.Add(record.Group);
            }
            if (isDump && (group is null || group == record.Group))
            {
                WriteRecord(frame, record);
            }
        }
        if (_buffer.WrittenCount > FlushBytes)
        {
            Flush();
        }
    }

    /// <summary>Writes the verdict and the totals.</summary>
    public void End(NodeLogInspector log)
    {
        string verdict = (log.Verdict ?? NodeLogVerdict.Corrupt).ToString().ToLowerInvariant();
        if (format == OutputFormat.Json)
        {
            Json(new
            {
                Type = "end", Verdict = HasMalformed ? "corrupt" : verdict, log.Explanation, Files = log.Files.Count, Frames = _frames,
                Batches = _batches, Records = _records, Groups = _groups.Count, log.EndPosition, log.ProvenPosition,
            });
        }
        else
        {
            Line($"{verdict}: {Plural.Of(log.Files.Count, "file")}, {Plural.Of(_frames, "frame")}, {Plural.Of(_batches, "batch", "batches")} with "
                + $"{Plural.Of(_records, "record")} of {Plural.Of(_groups.Count, "partition")}");
            Line($"  ends at position {log.EndPosition}; synced at least to {log.ProvenPosition}");
            if (log.Explanation.Length > 0)
            {
                Line($"  {log.Explanation}");
            }
        }
        Flush();
    }

    private void WriteFrame(NodeLogFrameInfo frame)
    {
        if (format == OutputFormat.Json)
        {
            Json(new
            {
                Type = "frame", frame.File, FileOffset = frame.Offset, frame.Position, frame.DurablePosition, frame.Bytes, frame.IsWellFormed,
            });
            return;
        }
        Line($"frame at {frame.File}+{frame.Offset}: position {frame.Position}, {frame.Bytes} bytes, log synced up to {frame.DurablePosition}"
            + (frame.IsWellFormed ? "" : ", MALFORMED"));
    }

    private void WriteRecord(NodeLogFrameInfo frame, NodeLogRecordInfo record)
    {
        bool isBatch = record.Type == NodeLogRecordType.Entries;
        if (format == OutputFormat.Json)
        {
            Json(JsonOutput.Join(
                new { Type = isBatch ? "entries" : "trim", frame.Position, record.Group, record.Offset },
                isBatch ? new { record.Epoch, record.Index, record.Count, record.BatchBytes } : null));
            return;
        }
        Line(isBatch
            ? $"  group {record.Group} epoch {record.Epoch} index {record.Index}: offset {record.Offset}, {Plural.Of(record.Count, "record")}, "
                + $"{record.BatchBytes} bytes"
            : $"  group {record.Group}: in the object store up to offset {record.Offset}");
    }

    private void Json(object line) => _buffer.Write(JsonOutput.Line(line));

    private void Line(string text)
    {
        Encoding.UTF8.GetBytes(text, _buffer);
        _buffer.Write("\n"u8);
    }

    private void Flush()
    {
        terminal.Output.Write(_buffer.WrittenSpan);
        terminal.Output.Flush();
        _buffer.ResetWrittenCount();
    }
}
