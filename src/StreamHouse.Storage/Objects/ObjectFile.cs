using Microsoft.Win32.SafeHandles;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Storage.Files;

namespace StreamHouse.Storage.Objects;

/// <summary>
/// Writes a new file sequentially through one buffer. Bypasses the page cache if the file system allows it, because filling cache pages costs several
/// times as much as copying into a reused buffer. A node log on the same disk can sync between two buffers instead of waiting for the whole object.
/// Blocking; for one caller.
/// </summary>
internal sealed class ObjectFile : IDisposable
{
    private readonly SafeFileHandle _file;
    private readonly Memory<byte> _step;
    private readonly DirectFile? _direct;
    private long _written;
    private int _used;

    /// <param name="path">The file, which must not exist.</param>
    /// <param name="bytes">The total size. It is reserved first, so that a full disk is detected early.</param>
    /// <param name="step">The buffer, allocated by <see cref="AlignedMemory"/>. Its length must be a multiple of the alignment.</param>
    public ObjectFile(string path, long bytes, Memory<byte> step)
    {
        // FileShare.None locks the file, which tells other processes that it is in use.
        _file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write, FileShare.None);
        _step = step;
        try
        {
            FolderCalls.Reserve(_file, bytes);
        }
        catch
        {
            _file.Dispose();
            throw;
        }
        _direct = bytes >= AlignedMemory.AlignmentBytes ? new DirectFile(path) : null;
    }

    /// <summary>Appends bytes. Cancellation takes effect between two writes to disk.</summary>
    public void Append(ReadOnlySpan<byte> bytes, CancellationToken ct)
    {
        while (!bytes.IsEmpty)
        {
            int taken = Math.Min(bytes.Length, _step.Length - _used);
            bytes[..taken].CopyTo(_step.Span[_used..]);
            bytes = bytes[taken..];
            _used += taken;
            if (_used == _step.Length)
            {
                ct.ThrowIfCancellationRequested();
                WriteStep();
            }
        }
    }

    /// <summary>Writes the remaining bytes and makes the file durable.</summary>
    public void Finish()
    {
        WriteStep();
        FolderCalls.Sync(_file);
    }

    /// <summary>Closes the file.</summary>
    public void Dispose()
    {
        _direct?.Dispose();
        _file.Dispose();
    }

    private void WriteStep()
    {
        int direct = AlignedMemory.RoundDown(_used);
        if (direct > 0 && !TryWriteDirect(direct))
        {
            direct = 0;
        }
        if (direct < _used)
        {
            RandomAccess.Write(_file, _step.Span[direct.._used], _written + direct);
            FolderCalls.WriteBack(_file, _written + direct, _used - direct);
        }
        _written += _used;
        _used = 0;
    }

    private unsafe bool TryWriteDirect(int bytes)
    {
        int error = 0;
        bool written;
        fixed (byte* data = _step.Span)
        {
            written = _direct is not null && _direct.TryWrite(data, bytes, _written, out error);
        }
        return error == 0 ? written : throw FolderCalls.Failed("pwrite", error);
    }
}
