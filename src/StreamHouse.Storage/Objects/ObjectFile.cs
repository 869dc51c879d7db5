using Microsoft.Win32.SafeHandles;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Files.Systems;

namespace StreamHouse.Storage.Objects;

/// <summary>
/// Writes a new file sequentially through one buffer. Bypasses the page cache if the file system allows it, because filling cache pages costs several
/// times as much as copying into a reused buffer. A node log on the same disk can sync between two buffers instead of waiting for the whole object.
/// Blocking; for one caller.
/// </summary>
internal sealed class ObjectFile : IDisposable
{
    // More pieces in a step are so small that pinning each for the system costs more than copying it.
    private const int PiecesMax = 256;

    // The bytes of this step that are not in its buffer yet.
    private readonly List<ReadOnlyMemory<byte>> _pieces = [];
    private readonly DurableFiles _files;
    private readonly string _path;
    private readonly SafeFileHandle _file;
    private readonly Memory<byte> _step;
    private readonly DirectFile? _direct;
    private long _written;
    private int _used;
    private int _copied;
    private bool? _hasRoom;
    private int _stepBytes;

    /// <param name="files">The system's files.</param>
    /// <param name="path">The file, which must not exist.</param>
    /// <param name="bytes">The total size. It is reserved first, so that a full disk is detected early.</param>
    /// <param name="step">The buffer, allocated by <see cref="AlignedMemory"/>. Its length must be a multiple of the alignment.</param>
    public ObjectFile(DurableFiles files, string path, long bytes, Memory<byte> step)
    {
        // The lock tells other processes that the file is in use.
        _file = files.CreateLocked(path, bytes);
        (_files, _path, _step) = (files, path, step);
        _direct = bytes >= AlignedMemory.AlignmentBytes ? new DirectFile(files, path) : null;
    }

    /// <summary>Null if the file is written without pauses.</summary>
    public PacedTransfer? Pace { get; init; }

    /// <summary>Asks once for room in the page cache. If there is some, a paced file leaves those steps there that no append waits for.</summary>
    public Func<bool>? TryMakeRoom { get; init; }

    /// <summary>Appends bytes, which must not change until <see cref="Finish"/>. Cancellation takes effect between two writes to disk.</summary>
    public void Append(ReadOnlyMemory<byte> bytes, CancellationToken ct)
    {
        while (!bytes.IsEmpty)
        {
            if (_used == 0)
            {
                _stepBytes = Pace?.NextStep(_step.Length) ?? _step.Length;
            }
            int taken = Math.Min(bytes.Length, _stepBytes - _used);
            if (_pieces.Count == PiecesMax)
            {
                CopyPieces();
            }
            _pieces.Add(bytes[..taken]);
            bytes = bytes[taken..];
            _used += taken;
            if (_used == _stepBytes)
            {
                ct.ThrowIfCancellationRequested();
                WriteStep(Pace);
                if (Pace is { HasIdleDisk: true })
                {
                    _files.SyncData(_file, _path);
                }
            }
        }
    }

    /// <summary>Writes the remaining bytes and makes the file durable.</summary>
    public void Finish()
    {
        WriteStep(pace: null);
        _files.SyncData(_file, _path);
    }

    /// <summary>Closes the file.</summary>
    public void Dispose()
    {
        _direct?.Dispose();
        _file.Dispose();
    }

    private void WriteStep(PacedTransfer? pace)
    {
        if (Pace is { IsAwaited: false } && _used > 0 && (_hasRoom ??= TryMakeRoom?.Invoke() ?? false))
        {
            // Filling the pages needs no disk, so it does not wait for the turn.
            WriteCached();
            pace?.WaitForTurn(_used);
            _files.WriteBack(_file, _written, _used, _path);
        }
        else
        {
            CopyPieces();
            pace?.WaitForTurn(_used);
            WriteDirect();
        }
        _written += _used;
        (_used, _copied) = (0, 0);
        _pieces.Clear();
    }

    // The page cache needs no aligned buffer, so large pieces go there without a copy of their own.
    private void WriteCached()
    {
        if (_copied > 0 || !TryWritePieces())
        {
            CopyPieces();
            _files.Write(_file, _step.Span[.._used], _written, _path);
        }
    }

    // .NET reports faults by several types. The usual write meets the fault again, and explains it.
    private bool TryWritePieces()
    {
        try
        {
            RandomAccess.Write(_file, _pieces, _written);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentOutOfRangeException)
        {
            return false;
        }
    }

    private void CopyPieces()
    {
        foreach (ReadOnlyMemory<byte> piece in _pieces)
        {
            piece.CopyTo(_step[_copied..]);
            _copied += piece.Length;
        }
        _pieces.Clear();
    }

    private void WriteDirect()
    {
        int direct = AlignedMemory.RoundDown(_used);
        if (direct > 0 && _direct?.TryWrite(_step.Span[..direct], _written) != true)
        {
            direct = 0;
        }
        if (direct < _used)
        {
            _files.Write(_file, _step.Span[direct.._used], _written + direct, _path);
            _files.WriteBack(_file, _written + direct, _used - direct, _path);
        }
    }
}
