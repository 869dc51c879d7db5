using System.Globalization;
using Microsoft.Win32.SafeHandles;
using StreamHouse.Raft.Logs;

namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>A log in the files of one folder. Each write is one frame and one sync, for any number of groups.</summary>
/// <remarks>
/// Each snapshot is stored together with the group's state and label. So a group needs no earlier record, except the entries that follow the
/// snapshot. The oldest file is deleted when no group needs it. The live records of slow groups are copied forward, so that they pin no file.
/// </remarks>
public sealed class FileLog : IRaftLog
{
    private const int CopiedBytesPerWriteMin = 1 << 20;

    /// <summary>Old files are used again, because a sync of blocks that were written before needs no commit of the file system's journal.</summary>
    private const int SparesMax = 4;
    private const string SpareExtension = ".spare";

    private readonly string _folder;
    private readonly int _fileBytes;
    private readonly Dictionary<long, StoredGroup> _groups = [];
    private readonly FilePins _pins = new();
    private readonly List<FileUse> _files = [];
    private readonly FrameBody _body = new();
    private readonly Stack<string> _spares = [];
    private SafeFileHandle? _lock;
    private LogFile? _current;
    private long _liveBytes;
    private long _erasedThrough;
    private bool _isWritable;
    private bool _isFileOutdated;

    /// <summary>Creates a log. <see cref="Recover"/> creates the folder if necessary, and locks it.</summary>
    /// <param name="folder">A folder for this log alone.</param>
    /// <param name="fileBytes">The size at which the log starts a new file, 16 KiB to 256 MiB.</param>
    public FileLog(string folder, int fileBytes = 16 << 20)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(fileBytes, 16 << 10);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(fileBytes, 256 << 20);
        (_folder, _fileBytes) = (Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder)), fileBytes);
    }

    /// <summary>Whether each new entry has its right checksum, as those of a host do. The log then does not read large ones to compute its own.</summary>
    internal bool HasVerifiedEntries { get; init; }

    /// <summary>Null if files go only when the log has grown.</summary>
    internal LogErasure? Erasure { get; init; }

    /// <inheritdoc/>
    public TimeSpan? TidyInterval => Erasure?.CheckInterval;

    /// <inheritdoc/>
    public IReadOnlyCollection<StoredGroup> Recover()
    {
        LockFolder();
        File.Delete(Path.Combine(_folder, LogFile.UnfinishedName));
        Array.ForEach(Directory.GetFiles(_folder, $"*{SpareExtension}"), File.Delete);
        LogReplay replay = new();
        ScannedFile? last = ReadFiles(replay);
        foreach (LogRecord record in replay.ListLive())
        {
            Apply(record);
        }
        _current = last is null ? StartFile(1) : Reopen(last);
        _isFileOutdated = last is { Version: < FrameHeader.CurrentVersion };
        _isWritable = true;
        return [.. _groups.Values];
    }

    /// <inheritdoc/>
    public void Write(ReadOnlySpan<LogRecord> records)
    {
        if (!_isWritable)
        {
            throw new InvalidOperationException("The log is not open, or a write has failed. Open the folder again with a new FileLog.");
        }

        // After a failed sync the system may drop the data and report success for the next sync. So a failure is final.
        _isWritable = false;
        if (_current!.Position >= _fileBytes - FrameHeader.AlignmentBytes || _isFileOutdated)
        {
            _isFileOutdated = false;
            using LogFile full = _current;
            _current = StartFile(_files[^1].Number + 1);
            full.MarkContinued();
        }
        foreach (ref readonly LogRecord record in records)
        {
            StoredGroup group = Apply(record);
            Erasure?.NoteChange();
            Add(record, HasVerifiedEntries);
            if (record.Kind is LogRecordKind.Snapshot or LogRecordKind.Compaction)
            {
                AddStateAndLabel(group);
            }
        }
        CopySlowGroupsForward();
        int unused = (int)((_pins.Oldest ?? _files[^1].Number) - _files[0].Number);
        Invariant.Check(unused >= 0 && unused < _files.Count && _liveBytes >= 0, "The groups need only files that exist.");
        _body.WriteTo(_current, _files[unused].Number);
        _files[^1].Bytes = _current.Position;
        DeleteOldestFiles(unused);
        _isWritable = true;
    }

    /// <inheritdoc/>
    public bool Tidy()
    {
        if (Erasure is null || !_isWritable)
        {
            return false;
        }
        if (Erasure.TryBegin())
        {
            // A file that is used again keeps old records behind its new frames.
            while (_spares.TryPop(out string? spare))
            {
                File.Delete(spare);
            }
            (_erasedThrough, _isFileOutdated) = (_files[^1].Number, true);
        }
        if (_files[0].Number > _erasedThrough)
        {
            return false;
        }
        Write([]);
        return true;
    }

    /// <summary>Closes the files and unlocks the folder.</summary>
    public void Dispose()
    {
        _isWritable = false;
        _current?.Dispose();
        _lock?.Dispose();
    }

    private void LockFolder()
    {
        Disk.CreateFolder(_folder);
        try
        {
            _lock = File.OpenHandle(Path.Combine(_folder, "lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e)
        {
            throw new IOException($"{_folder} cannot be locked. If another node uses it, stop that node or choose another folder. {e.Message}", e);
        }
        Disk.SyncFolder(_folder);
    }

    /// <summary>Replays all files, and returns the last one.</summary>
    private ScannedFile? ReadFiles(LogReplay replay)
    {
        long[] numbers = [.. Directory.EnumerateFiles(_folder, "*.log").Select(NumberOf).Where(n => n > 0).Order()];
        long oldestNeeded = 1;
        ScannedFile? last = null;
        foreach (long number in numbers)
        {
            string path = LogFile.PathOf(_folder, number);
            if (last is not null && number != _files[^1].Number + 1)
            {
                throw ScannedFile.Damage(LogFile.PathOf(_folder, _files[^1].Number + 1), "is missing");
            }
            if (last is { IsContinued: false })
            {
                // The previous file lacks its continued mark. A crash explains that only if this file is the last one, and empty.
                if (number != numbers[^1] || !ScannedFile.Read(path, number, _ => { }).IsEmpty)
                {
                    throw ScannedFile.Damage(LogFile.PathOf(_folder, number - 1), $"has a damaged frame at byte {last.End}, which was synced");
                }
                File.Delete(path);
                Disk.SyncFolder(_folder);
                break;
            }
            _files.Add(new(number));
            ScannedFile? previous = last;
            last = ScannedFile.Read(path, number, record =>
            {
                replay.Apply(record);
                _pins.Note(record, number);
            });
            if (previous is not null && last.IsEmpty)
            {
                // The crash may have come before the sync of the mark, so the mark may exist only in the page cache.
                using var file = LogFile.Open(LogFile.PathOf(_folder, number - 1), previous.Salt, previous.End);
                file.MarkContinued();
            }
            oldestNeeded = last.OldestNeeded ?? oldestNeeded;
            _files[^1].Bytes = last.End;
        }
        if (last is { IsContinued: true })
        {
            throw ScannedFile.Damage(LogFile.PathOf(_folder, _files[^1].Number + 1), "is missing");
        }
        if (last is not null && oldestNeeded < _files[0].Number)
        {
            throw ScannedFile.Damage(LogFile.PathOf(_folder, _files[0].Number - 1), "is missing");
        }
        return last;
    }

    private LogFile Reopen(ScannedFile last)
    {
        var file = LogFile.Open(LogFile.PathOf(_folder, _files[^1].Number), last.Salt, last.Unproven?.Position ?? last.End);
        try
        {
            if (last.Unproven is { } frame)
            {
                file.Append(FrameHeader.Checksum(frame.Body), frame.Body);
            }
            file.MarkEnd();
            file.Sync();
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private LogFile StartFile(long number)
    {
        _files.Add(new(number));
        Invariant.Check(_files.Count == 1 || _files[^2].Number + 1 == number, "The numbers of the files have no gap.");
        return LogFile.Create(_folder, number, _fileBytes, _spares.TryPop(out string? spare) ? spare : null);
    }

    private StoredGroup Apply(in LogRecord record)
    {
        if (!_groups.TryGetValue(record.Group, out StoredGroup? group))
        {
            _groups.Add(record.Group, group = new(record.Group));
            _liveBytes += group.Bytes;
        }
        _liveBytes -= group.Bytes;
        if (record.Kind == LogRecordKind.Removal)
        {
            _groups.Remove(record.Group);
            return group;
        }
        group.Apply(record);
        _liveBytes += group.Bytes;
        return group;
    }

    private void Add(in LogRecord record, bool isVerified = false)
    {
        _body.Add(record, isVerified);
        _pins.Note(record, _files[^1].Number);
    }

    private void AddStateAndLabel(StoredGroup group)
    {
        Add(group.State);
        if (group.Label.Kind != LogRecordKind.None)
        {
            Add(group.Label);
        }
    }

    private void WriteImage(StoredGroup group)
    {
        Add(group.Snapshot);
        AddStateAndLabel(group);
        for (int i = 0; i < group.Entries.Count; i++)
        {
            Add(group.Entries[i]);
        }
    }

    /// <summary>Copies images only in an erasure, or when over half of the log is garbage. Each write copies a limited amount.</summary>
    private void CopySlowGroupsForward()
    {
        if (_files[0].Number > _erasedThrough && (_files.Count < 3 || _files.Sum(f => f.Bytes) <= 2 * (_liveBytes + _fileBytes)))
        {
            return;
        }
        long limit = _body.Bytes + Math.Max(_body.Bytes, CopiedBytesPerWriteMin);
        foreach (long group in _pins.GroupsOf(_files[0].Number))
        {
            WriteImage(_groups[group]);
            if (_body.Bytes >= limit)
            {
                break;
            }
        }
    }

    private void DeleteOldestFiles(int count)
    {
        for (int i = 0; i < count; i++)
        {
            Invariant.Check(_files.Count > 1 && !(_pins.Oldest <= _files[0].Number), "No group needs a file that is deleted.");
            string path = LogFile.PathOf(_folder, _files[0].Number);
            if (_spares.Count < SparesMax && _files[0].Number > _erasedThrough)
            {
                _spares.Push(path + SpareExtension);
                File.Move(path, _spares.Peek());
            }
            else
            {
                File.Delete(path);
            }

            // Each deletion is synced, so that a crash never leaves a gap between the files.
            Disk.SyncFolder(_folder);
            _files.RemoveAt(0);
        }
    }

    private static long NumberOf(string path) =>
        Path.GetFileNameWithoutExtension(path) is { Length: 16 } name
        && long.TryParse(name, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long number) ? number : 0;

    /// <summary>A file, and how much of it is written.</summary>
    private sealed class FileUse(long number)
    {
        public long Number => number;

        public long Bytes { get; set; }
    }
}
