using System.Runtime.InteropServices;
using StreamHouse.Server.CommandLine;
using StreamHouse.Server.Lifetime;
using StreamHouse.Server.Logs;
using StreamHouse.Server.Telemetry;
using StreamHouse.Services.Settings;

// SIGHUP asks for a check of the certificates. It must not end a server that is still starting, or already stopping.
using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, static signal => signal.Cancel = true);
FileMask.DenyOthers();
ServerCommand command = new();
ServerSettings? settings = command.Read(args, Environment.GetEnvironmentVariables(), Console.Out, Console.Error, out int exitCode);
if (settings is null)
{
    return exitCode;
}
if (command.IsCheck)
{
    return await new StoresCheck(settings, Console.Out).RunAsync(CancellationToken.None);
}
if (settings.Get<ServerOptions>().IsCluster)
{
    // Each heartbeat of Raft wakes a pool thread, whose spinning would be most of an idle node's work. The pool reads this at its first use.
    AppContext.SetData("System.Threading.ThreadPool.UnfairSemaphoreSpinLimit", 0);
}
if (settings.Get<ServerOptions>() is { IsDistributed: true } options)
{
    ExhaustionGuard.Install(options.LogFormat);
}
using IDisposable trimming = NativeHeap.StartTrimming();
using ILoggerFactory logs = Logging.Create(settings.Get<ServerOptions>());
using IDisposable? telemetry = ExportedSignals.Read(Environment.GetEnvironmentVariable).Start(settings, logs);
return await new ProcessLifetime(settings, logs).RunAsync(ProgramFeatures.Settings.Features);
