using StreamHouse.Server.Configuration;
using StreamHouse.Server.Hosting;

ServerSettings? settings = new ServerCommand().Read(args, Environment.GetEnvironmentVariables(), Console.Out, Console.Error, out int exitCode);
if (settings is null)
{
    return exitCode;
}
if (settings.Get<ServerOptions>() is { IsDistributed: true } options)
{
    ExhaustionGuard.Install(options.LogFormat);
}
using ILoggerFactory logs = Logging.Create(settings.Get<ServerOptions>());
return await ServerHost.RunToEndAsync(settings, logs);
