namespace StreamHouse.IntegrationTests.Support;

/// <summary>Counts the open file descriptors of a process every millisecond.</summary>
internal sealed class DescriptorPeak : IDisposable
{
    private readonly Thread _thread;
    private volatile bool _isDisposed;
    private volatile int _max;

    public DescriptorPeak(int process)
    {
        _thread = new Thread(() => Watch($"/proc/{process}/fd")) { IsBackground = true, Name = "descriptors" };
        _thread.Start();
    }

    /// <summary>The highest number so far.</summary>
    public int Max => _max;

    public void Dispose()
    {
        _isDisposed = true;
        _thread.Join();
    }

    private void Watch(string folder)
    {
        while (!_isDisposed && Directory.Exists(folder))
        {
            _max = Math.Max(_max, Directory.GetFileSystemEntries(folder).Length);
            RealTime.PassAsync(1).Wait();
        }
    }
}
