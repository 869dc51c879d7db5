using System.Diagnostics;
using System.Runtime.InteropServices;
using StreamHouse.Hosting;
using StreamHouse.Hosting.Engines;
using StreamHouse.Hosting.Running;
using StreamHouse.Services.Features;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Starting;
using StreamHouse.Services.Tls;

namespace StreamHouse.Server.Lifetime;

/// <summary>Makes a server the whole process: signals stop it, and its end becomes the exit code.</summary>
internal sealed class ProcessLifetime
{
    private readonly Surroundings _host;

    public ProcessLifetime(ServerSettings settings, ILoggerFactory logs) => _host = new Surroundings(settings, logs) { EndProcess = ExitAtOnce };

    /// <summary>Runs the server until a signal stops it or it fails, and logs the reason.</summary>
    /// <returns>The process's exit code.</returns>
    public async Task<int> RunAsync(ServerBuilder features)
    {
        AppDomain.CurrentDomain.UnhandledException += OnUnhandled;
        using StopSignals signals = new();
        try
        {
            return _host.Options.Drain ? await new ServerStart(_host).UploadNodeLogAsync(signals.Received)
                : _host.Options.Recover ? await new ServerStart(_host).RecoverAsync(signals.Received)
                : await ServeAsync(features, signals);
        }
        catch (Exception e) when (e is StartupException { ExitCode: ExitCode.Success } || (e is OperationCanceledException && signals.First.IsCompleted))
        {
            _host.Log.StartCancelled();
            return ExitCode.Success;
        }
        catch (StartupException e)
        {
            return Refuse(e.Message, e.ExitCode);
        }
        catch (StreamHouseServerException e)
        {
            return Refuse(e.Message, e.ExitCode);
        }
        catch (Exception e)
        {
            _host.Log.Failed(e);
            return ExitCode.Failure;
        }
        finally
        {
            AppDomain.CurrentDomain.UnhandledException -= OnUnhandled;
        }
    }

    private async Task<int> ServeAsync(ServerBuilder features, StopSignals signals)
    {
        StreamHouseServer? server = null;
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, _ =>
        {
            server?.ReloadCertificates();
            _host.Log.CheckedAfterSignal();
        });
        server = await StreamHouseServer.StartAsync(features, _host, signals.Received);

        // run.sh turns into the server, so its build counts.
        using (var self = Process.GetCurrentProcess())
        {
            _host.Log.Ready(Math.Round((DateTime.UtcNow - self.StartTime.ToUniversalTime()).TotalSeconds, 1));
        }
        if (await Task.WhenAny(signals.First, server.Completion) == signals.First)
        {
            server.Running.Stop((await signals.First).ToString());
        }
        try
        {
            await server.Completion;
            return ExitCode.Success;
        }
        catch (StreamHouseServerException e) when (e is { ExitCode: ExitCode.Failure, InnerException: { } cause })
        {
            _host.Log.Failed(cause);
            return ExitCode.Failure;
        }
    }

    private int Refuse(string message, int exitCode)
    {
        _host.Log.StartFailed(message);
        return exitCode;
    }

    // An exception on a thread or in a timer, which no caller can receive. .NET would abort the process without a line in the log.
    private void OnUnhandled(object sender, UnhandledExceptionEventArgs unhandled)
    {
        _host.Log.Failed((Exception)unhandled.ExceptionObject);
        ExitAtOnce(ExitCode.Failure);
    }

    private void ExitAtOnce(int exitCode)
    {
        // Writes the queued log lines.
        _host.Logs.Dispose();
        Environment.Exit(exitCode);
    }
}
