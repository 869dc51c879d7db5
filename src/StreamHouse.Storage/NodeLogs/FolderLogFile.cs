using Microsoft.Win32.SafeHandles;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Files.Systems;

namespace StreamHouse.Storage.NodeLogs;

/// <summary>A file of a <see cref="FolderLogDevice"/>. One write at a time.</summary>
internal sealed class FolderLogFile : AwaitedOperation, ILogFile
{
    private readonly FolderLogDevice _device;
    private readonly DeviceThread _thread;
    private readonly SafeFileHandle _handle;
    private readonly DurableFiles _files;
    private string _path;
    private DirectFile? _direct;
    private bool _closed;
    private long _position;
    private ReadOnlyMemory<byte> _data;

    public FolderLogFile(FolderLogDevice device, DeviceThread thread, DurableFiles files, string path, SafeFileHandle handle)
        : base(thread)
    {
        _device = device;
        _thread = thread;
        _path = path;
        _files = files;
        _handle = handle;
        Length = RandomAccess.GetLength(_handle);
    }

    /// <inheritdoc/>
    public long Length { get; }

    /// <summary>Null unless this process has created the file.</summary>
    public UnwrittenBlocks? Unwritten { get; init; }

    /// <inheritdoc/>
    public ValueTask<int> ReadAsync(long position, Memory<byte> destination, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        return new ValueTask<int>(_thread.RunAsync(() => Read(position, destination.Span)));
    }

    /// <inheritdoc/>
    public ValueTask WriteDurablyAsync(long position, ReadOnlyMemory<byte> data, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        if (position % AlignedMemory.AlignmentBytes != 0 || data.Length % AlignedMemory.AlignmentBytes != 0 || position + data.Length > Length)
        {
            throw new ArgumentException($"A write of {data.Length} bytes at {position} is not aligned, or outside the {Length} bytes of {_path}.");
        }
        if (_thread.CanRunInPlace)
        {
            try
            {
                Write(position, data);
                return default;
            }
            catch (Exception e)
            {
                return ValueTask.FromException(e);
            }
        }
        _position = position;
        _data = data;
        return Task;
    }

    /// <inheritdoc/>
    public void WriteUnsynced(long position, ReadOnlySpan<byte> data)
    {
        ObjectDisposedException.ThrowIf(_closed, this);
        try
        {
            _files.Write(_handle, data, position, _path);
        }
        catch (IOException e) when (_files.IsFull(e))
        {
            throw new LogDeviceFullException(e.Message, e);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (!_closed)
        {
            _device.Forget(this);
            await _thread.RunAsync(() =>
            {
                Close();
                return true;
            });
        }
    }

    /// <summary>Closes the file. Call this on the device's thread, or after it has stopped.</summary>
    public void Close()
    {
        if (_closed)
        {
            return;
        }
        _closed = true;
        _direct?.Dispose();
        _handle.Dispose();
    }

    public void Renamed(string from, string to)
    {
        if (_path == from)
        {
            _path = to;
        }
    }

    protected override void Execute() => Write(_position, _data);

    protected override void Recycle() => _data = default;

    private int Read(long position, Span<byte> destination)
    {
        int read = 0;
        while (read < destination.Length)
        {
            int bytes = RandomAccess.Read(_handle, destination[read..], position + read);
            if (bytes == 0)
            {
                break;
            }
            read += bytes;
        }
        return read;
    }

    private void Write(long position, ReadOnlyMemory<byte> data)
    {
        ObjectDisposedException.ThrowIf(_closed, this);
        _direct ??= new DirectFile(_files, _path);
        try
        {
            if (!_direct.TryWrite(data.Span, position))
            {
                _files.Write(_handle, data.Span, position, _path);
            }
            Unwritten?.NoteWrite(_direct, position, data.Length);
            _files.SyncData(_handle, _path);
            _device.Turns?.NoteSync(data.Length);
        }
        catch (IOException e) when (_files.IsFull(e))
        {
            throw new LogDeviceFullException(e.Message, e);
        }
    }
}
