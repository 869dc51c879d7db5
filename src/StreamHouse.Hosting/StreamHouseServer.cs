using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Hosting.Engines;
using StreamHouse.Hosting.Running;
using StreamHouse.Hosting.Settings;
using StreamHouse.Services.Features;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Starting;

namespace StreamHouse.Hosting;

/// <summary>
/// A StreamHouse server inside this process. It never ends the process, handles no signals, and changes no setting of the process. Several servers
/// can run side by side. Thread-safe.
/// </summary>
public sealed class StreamHouseServer : IAsyncDisposable
{
    private StreamHouseServer(RunningServer running)
    {
        Running = running;
        Endpoints = new ServerEndpoints(running.Bound);
    }

    /// <summary>The addresses, with the ports that the server has picked.</summary>
    public ServerEndpoints Endpoints { get; }

    /// <summary>
    /// Completes when the server has stopped. It fails with a <see cref="StreamHouseServerException"/> if the server ends by itself, for example
    /// after a failed sync. The server has then closed all connections, and acknowledges nothing more. Start a new one to recover.
    /// </summary>
    public Task Completion => Running.Completion;

    internal RunningServer Running { get; }

    /// <summary>Opens the stores, recovers the data and binds the ports. Clients can connect when the task has completed.</summary>
    /// <exception cref="StreamHouseServerException">A setting is invalid, or a port or a store cannot be used. Nothing stays open.</exception>
    /// <exception cref="OperationCanceledException">The start was cancelled. Nothing stays open.</exception>
    public static Task<StreamHouseServer> StartAsync(StreamHouseServerOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        return StartAsync(options, static host => host, cancellationToken);
    }

    /// <summary>Reads the certificate files now. Without this call the server reads them every five seconds.</summary>
    public void ReloadCertificates() => Running.ReloadCertificates();

    /// <summary>Completes the open requests and stops, within <c>ShutdownTimeout</c>. Returns <see cref="Completion"/>.</summary>
    public Task StopAsync()
    {
        Running.Stop(signal: null);
        return Completion;
    }

    /// <summary>Stops the server like <see cref="StopAsync"/>, but throws nothing.</summary>
    public async ValueTask DisposeAsync() => await StopAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Starts a server whose host replaces some of its surroundings.</summary>
    internal static async Task<StreamHouseServer> StartAsync(
        StreamHouseServerOptions options, Func<Surroundings, Surroundings> change, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        ILoggerFactory logs = options.LoggerFactory is { } given ? new HostLogs(given) : NullLoggerFactory.Instance;
        try
        {
            Surroundings host = new(Bind(options.Settings), logs) { Output = options.Output ?? Console.Out };
            return await StartAsync(StandardFeatures.Settings.Features, change(host), ct).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not (StreamHouseServerException or OperationCanceledException))
        {
            throw new StreamHouseServerException(ExitCode.Failure, $"{Log.ServerHasFailed}: {e.Message}", e);
        }
    }

    /// <summary>Starts a server with settings that are bound already.</summary>
    internal static async Task<StreamHouseServer> StartAsync(ServerBuilder features, Surroundings host, CancellationToken ct)
    {
        try
        {
            return new StreamHouseServer(await Detached(() => new ServerStart(host).RunAsync(features, ct)).ConfigureAwait(false));
        }
        catch (StartupException e) when (e.ExitCode == ExitCode.Success)
        {
            throw new OperationCanceledException(e.Message, e.InnerException, ct);
        }
        catch (StartupException e)
        {
            throw new StreamHouseServerException(e.ExitCode, e.Message, e.InnerException);
        }
    }

    // The server's loops outlive the call. They must not inherit the caller's synchronization context, trace or other ambient state.
    private static Task<RunningServer> Detached(Func<Task<RunningServer>> start)
    {
        using AsyncFlowControl suppressed = ExecutionContext.SuppressFlow();
        return Task.Run(start);
    }

    private static ServerSettings Bind(IDictionary<string, string> given)
    {
        SettingValues values = new(StandardFeatures.Settings);
        foreach ((string key, string? text) in given)
        {
            values.Add(key, new SettingValue(PathSettings.Anchor(key, text), nameof(StreamHouseServerOptions.Settings)));
        }
        try
        {
            ServerSettings settings = values.Bind();
            return settings.Get<ServerOptions>().Drain
                ? throw new InvalidSettingsException(["Drain: an embedded server always serves. Run 'streamhouse --drain' on its data folder."])
                : settings.Get<ServerOptions>().Recover
                ? throw new InvalidSettingsException(["Recover: an embedded server always serves. Run 'streamhouse --recover' on its data folder."])
                : settings;
        }
        catch (InvalidSettingsException e)
        {
            throw new StreamHouseServerException(ExitCode.InvalidConfiguration, e.Message);
        }
    }
}
