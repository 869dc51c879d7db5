using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Starting;

namespace StreamHouse.Hosting.Peers;

/// <summary>Reads the secret again every few seconds, so that it can be replaced without a stop.</summary>
internal sealed partial class SecretWatch : IDisposable
{
    private readonly string _path;
    private readonly LinkTrust _trust;
    private readonly ILogger _log;
    private readonly ITimer _timer;
    private volatile SecretFile _file;
    private string? _loggedFault;

    /// <param name="path">The file.</param>
    /// <param name="file">What it contains now.</param>
    /// <param name="trust">Gets the new keys.</param>
    /// <param name="clock">Times the checks.</param>
    /// <param name="log">The log.</param>
    public SecretWatch(string path, SecretFile file, LinkTrust trust, TimeProvider clock, ILogger log)
    {
        (_path, _file, _trust, _log) = (path, file, trust, log);
        _timer = clock.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(ServerTls.CheckInterval, Timeout.InfiniteTimeSpan);
        if (file.Next is not null)
        {
            AcceptsNext(log, path + SecretFile.NextSuffix);
        }
    }

    public string? Current => _file.Current;

    /// <summary>The key in a fleet's metadata. Null in a cluster.</summary>
    public byte[]? StoredKey { get; init; }

    public void Dispose() => _timer.Dispose();

    [LoggerMessage(LogLevel.Information, "This server now accepts the secret in '{path}' too")]
    private static partial void AcceptsNext(ILogger logger, string path);

    [LoggerMessage(LogLevel.Information, "This server now accepts only the secret in '{path}'")]
    private static partial void AcceptsOnly(ILogger logger, string path);

    [LoggerMessage(LogLevel.Error, "The former secret stays in use. {reason}")]
    private static partial void Unusable(ILogger logger, string reason);

    // The timer does not repeat by itself, because a file system that hangs would then block more and more threads.
    private void OnTimer()
    {
        try
        {
            // Once a fleet has its file, a missing one must not bring back the key that it has replaced.
            Use(SecretFile.Read(_path, isFleet: _file.Current is null));
            _loggedFault = null;
        }
        catch (StartupException e)
        {
            if (e.Message != _loggedFault)
            {
                Unusable(_log, _loggedFault = e.Message);
            }
        }
        _timer.Change(ServerTls.CheckInterval, Timeout.InfiniteTimeSpan);
    }

    private void Use(SecretFile read)
    {
        if (read == _file)
        {
            return;
        }
        _trust.Replace((_file = read).DeriveKeys(StoredKey));
        Action<ILogger, string> tell = read.Next is null ? AcceptsOnly : AcceptsNext;
        tell(_log, read.Next is null ? _path : _path + SecretFile.NextSuffix);
    }
}
