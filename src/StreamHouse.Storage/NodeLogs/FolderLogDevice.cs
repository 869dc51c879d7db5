using System.Collections.Concurrent;
using Microsoft.Win32.SafeHandles;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Contracts;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Files.Systems;
using StreamHouse.Threads;

namespace StreamHouse.Storage.NodeLogs;

/// <summary>
/// A folder of log files on a local file system. A dedicated thread does all I/O and bypasses the page cache if the file system allows it.
/// </summary>
public sealed class FolderLogDevice : ILogDevice, IDisposable
{
    private readonly DurableFiles _files;
    private readonly string _folder;
    private readonly bool _readOnly;
    private readonly DeviceThread _thread;
    private readonly ConcurrentBag<EnterOperation> _enters = [];
    private readonly HashSet<FolderLogFile> _open = [];

    /// <param name="folder">The folder. Created if it does not exist, except with <paramref name="readOnly"/>.</param>
    /// <param name="readOnly">Opens files for reading only. Tools use this to inspect the log of a running server.</param>
    /// <param name="platform">Chooses the file operations.</param>
    public FolderLogDevice(string folder, bool readOnly = false, Platform platform = Platform.Native)
    {
        _files = platform.Files();
        _folder = Path.GetFullPath(folder);
        _readOnly = readOnly;
        if (!readOnly && !Directory.Exists(_folder))
        {
            PrivateFiles.CreateFolder(_folder);
            SyncFolder(Path.GetDirectoryName(_folder) ?? _folder);
        }
        _thread = new DeviceThread("node log");
    }

    /// <summary>The turns of the objects on the same disk. Null if there are none.</summary>
    public DiskTurns? Turns { get; init; }

    /// <inheritdoc/>
    public ValueTask EnterAsync()
    {
        if (!_enters.TryTake(out EnterOperation? operation))
        {
            operation = new EnterOperation(_thread, _enters);
        }
        return operation.Task;
    }

    /// <inheritdoc/>
    public void NoteCompleted() => SharedThread.RunCollected();

    /// <inheritdoc/>
    public Memory<byte> AllocateBuffer(int bytes) => MemoryPages.AllocateForDisk(bytes);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<string>> ListAsync(CancellationToken ct) => RunAsync<IReadOnlyList<string>>(
        () => Directory.Exists(_folder) ? [.. Directory.EnumerateFiles(_folder).Select(path => Path.GetFileName(path)!)] : [], ct);

    /// <inheritdoc/>
    public ValueTask<ILogFile> CreateAsync(string name, long bytes, CancellationToken ct) => RunAsync<ILogFile>(() => Create(name, bytes), ct);

    /// <inheritdoc/>
    public ValueTask<ILogFile> OpenAsync(string name, CancellationToken ct) => RunAsync<ILogFile>(
        () =>
        {
            string path = PathOf(name);
            SafeFileHandle file = _files.Open(path, FileMode.Open, _readOnly ? FileAccess.Read : FileAccess.ReadWrite);
            return Track(new FolderLogFile(this, _thread, _files, path, file));
        },
        ct);

    /// <inheritdoc/>
    public async ValueTask RenameAsync(string from, string to, CancellationToken ct) => await RunAsync(
        () =>
        {
            File.Move(PathOf(from), PathOf(to), overwrite: true);
            lock (_open)
            {
                foreach (FolderLogFile file in _open)
                {
                    file.Renamed(PathOf(from), PathOf(to));
                }
            }
            SyncFolder(_folder);
            return true;
        },
        ct);

    /// <inheritdoc/>
    public async ValueTask DeleteAsync(string name, CancellationToken ct) => await RunAsync(
        () =>
        {
            File.Delete(PathOf(name));
            SyncFolder(_folder);
            return true;
        },
        ct);

    /// <summary>Finishes queued operations, stops the thread and closes the files.</summary>
    public void Dispose()
    {
        _thread.Dispose();
        FolderLogFile[] open;
        lock (_open)
        {
            open = [.. _open];
        }
        foreach (FolderLogFile file in open)
        {
            file.Close();
        }
    }

    internal void Forget(FolderLogFile file)
    {
        lock (_open)
        {
            _open.Remove(file);
        }
    }

    private FolderLogFile Create(string name, long bytes)
    {
        string path = PathOf(name);
        SafeFileHandle? file = null;
        try
        {
            file = _files.CreateReserved(path, bytes);
            _files.Sync(file, path);
            _files.SyncFolder(_folder);
            return Track(new FolderLogFile(this, _thread, _files, path, file) { Unwritten = new UnwrittenBlocks(bytes) });
        }
        catch (IOException e)
        {
            file?.Dispose();
            if (File.Exists(path))
            {
                File.Delete(path);
            }
            if (_files.IsFull(e))
            {
                throw new LogDeviceFullException(e.Message, e);
            }
            throw;
        }
    }

    private void SyncFolder(string folder)
    {
        try
        {
            _files.SyncFolder(folder);
        }
        catch (IOException e) when (_files.IsFull(e))
        {
            throw new LogDeviceFullException(e.Message, e);
        }
    }

    private FolderLogFile Track(FolderLogFile file)
    {
        lock (_open)
        {
            _open.Add(file);
        }
        return file;
    }

    private string PathOf(string name) => Path.GetFileName(name) == name && name.Length > 0
        ? Path.Combine(_folder, name)
        : throw new ArgumentException($"\"{name}\" is not a file name.", nameof(name));

    private ValueTask<T> RunAsync<T>(Func<T> action, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        return new ValueTask<T>(_thread.RunAsync(action));
    }

    private sealed class EnterOperation(DeviceThread thread, ConcurrentBag<EnterOperation> pool) : AwaitedOperation(thread)
    {
        protected override void Execute()
        {
        }

        protected override void Recycle() => pool.Add(this);
    }
}
