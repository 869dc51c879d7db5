using Microsoft.Win32.SafeHandles;

namespace StreamHouse.Storage.Objects;

/// <summary>Keeps the files of the last reads open for at most a second, because a reader needs their next blocks. Thread-safe.</summary>
internal sealed class OpenFiles : IDisposable
{
    private const int FilesMax = 16;

    /// <summary>An operator can replace or delete a file, and the store does not hear of that.</summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, SafeFileHandle> _idle = [];
    private readonly ITimer _timer;
    private long _closings;
    private bool _isTimerSet;

    public OpenFiles(TimeProvider clock) => _timer = clock.CreateTimer(_ => CloseAll(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    /// <summary>Lends a file to one reader. If it is null, the reader opens the file itself.</summary>
    public (SafeFileHandle? File, long Stamp) Take(string path)
    {
        lock (_lock)
        {
            _idle.Remove(path, out SafeFileHandle? file);
            return (file, _closings);
        }
    }

    /// <summary>Keeps the file, unless all files were closed since it was taken.</summary>
    public void Return(string path, SafeFileHandle file, long stamp)
    {
        lock (_lock)
        {
            if (stamp == _closings && _idle.Count < FilesMax && _idle.TryAdd(path, file))
            {
                _isTimerSet = _isTimerSet || _timer.Change(AgeMax, Timeout.InfiniteTimeSpan);
                return;
            }
        }
        file.Dispose();
    }

    /// <summary>Makes all later reads open their files again.</summary>
    public void CloseAll()
    {
        SafeFileHandle[] files;
        lock (_lock)
        {
            (files, _isTimerSet) = ([.. _idle.Values], false);
            _idle.Clear();
            _closings++;
        }
        Array.ForEach(files, static file => file.Dispose());
    }

    public void Dispose()
    {
        _timer.Dispose();
        CloseAll();
    }
}
