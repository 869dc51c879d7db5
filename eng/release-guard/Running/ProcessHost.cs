using System.Diagnostics;
using System.Text.Json.Nodes;

namespace StreamHouse.ReleaseGuard.Running;

/// <summary>A server as a process on free ports. Disposal ends it with SIGKILL.</summary>
internal sealed class ProcessHost : IServerHost
{
    private readonly string _endpoints;
    private readonly Process _process;
    private readonly Task<string[]> _log;

    public ProcessHost(string program, string folder, IEnumerable<string> settings)
    {
        _endpoints = Path.Combine(folder, "endpoints.json");
        Directory.CreateDirectory(folder);
        File.Delete(_endpoints);
        settings = settings.Append($"EndpointsFile={_endpoints}");
        string[] args = ["--data-dir", folder, "--grpc-port", "0", "--http-port", "0", "--kafka-port", "0"];
        _process = Command.Start(program, [.. args, .. settings.SelectMany(setting => new[] { "--set", setting })], null);
        _log = Task.WhenAll(_process.StandardOutput.ReadToEndAsync(), _process.StandardError.ReadToEndAsync());
    }

    public async Task<JsonNode> AwaitEndpointsAsync()
    {
        await Wait.UntilAsync("the server is ready", () => Task.FromResult(_process.HasExited || File.Exists(_endpoints)));
        return _process.HasExited
            ? throw new InvalidOperationException($"The server ended with {_process.ExitCode}:\n{string.Concat(await _log)}")
            : JsonNode.Parse(await File.ReadAllTextAsync(_endpoints))!;
    }

    public async Task<int> StopAsync()
    {
        (await Command.RunAsync("sh", ["-c", $"kill -TERM {_process.Id}"])).Succeeded();
        await _process.WaitForExitAsync().WaitAsync(Command.Patience);
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        await _log;
        _process.Dispose();
    }
}
