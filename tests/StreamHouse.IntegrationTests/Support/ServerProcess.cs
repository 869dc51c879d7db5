using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Support;

/// <summary>
/// A real server process on free loopback ports. By default it uses a temporary data folder that is deleted on disposal. Pass a folder to restart on
/// the same data. Disposal kills the process, by its id, if it still runs.
/// </summary>
internal sealed class ServerProcess : IRunningServer
{
    private readonly Process _process;
    private readonly bool _ownsFolder;
    private readonly StringBuilder _log = new();
    private bool _isDisposed;

    private ServerProcess(Process process, string dataFolder, bool ownsFolder)
    {
        _process = process;
        DataFolder = dataFolder;
        _ownsFolder = ownsFolder;
    }

    /// <summary>The server's executable.</summary>
    public static string Executable { get; } = Tool.Published("streamhouse") ?? Path.Combine(AppContext.BaseDirectory, "streamhouse");

    public string DataFolder { get; }

    public int Id => _process.Id;

    public bool HasEnded => _process.HasExited;

    /// <summary>Base address of the gRPC port, once ready.</summary>
    public Uri Grpc { get; private set; } = null!;

    /// <summary>Base address of the HTTP port, once ready.</summary>
    public Uri Http { get; private set; } = null!;

    /// <summary>Host and port of the Kafka listener <c>internal</c>, once ready.</summary>
    public string Kafka { get; private set; } = null!;

    /// <summary>Host and port of every Kafka listener by its name, once ready.</summary>
    public IReadOnlyDictionary<string, string> KafkaListeners { get; private set; } = null!;

    /// <summary>All output of the process so far.</summary>
    public string Log
    {
        get
        {
            lock (_log)
            {
                return _log.ToString();
            }
        }
    }

    /// <summary>Starts the executable with only these arguments and <c>--data-dir</c>, and does not wait.</summary>
    public static ServerProcess Launch(string? dataFolder, IEnumerable<string> args, IReadOnlyDictionary<string, string>? environment = null, string? shell = null)
    {
        bool ownsFolder = dataFolder is null;
        dataFolder ??= TestSite.CreateFolder();
        ProcessStartInfo start = new(shell is null ? Executable : "/bin/sh")
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
            WorkingDirectory = Path.GetTempPath(),
        };
        foreach (string arg in shell is null ? Array.Empty<string>() : ["-c", $"{shell}; exec \"$0\" \"$@\"", Executable])
        {
            start.ArgumentList.Add(arg);
        }
        start.ArgumentList.Add("--data-dir");
        start.ArgumentList.Add(dataFolder);
        foreach (string arg in args)
        {
            start.ArgumentList.Add(arg);
        }
        // Do not pass on the settings of the test machine.
        foreach (string name in start.Environment.Keys.Where(k => k.Split('_')[0] is "STREAMHOUSE" or "AWS" or "AZURE" or "OTEL").ToList())
        {
            start.Environment.Remove(name);
        }
        foreach ((string name, string value) in environment ?? new Dictionary<string, string>())
        {
            start.Environment[name] = value;
        }
        ServerProcess server = new(new Process { StartInfo = start }, dataFolder, ownsFolder);
        server._process.OutputDataReceived += (_, line) => server.Append(line.Data);
        server._process.ErrorDataReceived += (_, line) => server.Append(line.Data);
        server._process.Start();
        server._process.BeginOutputReadLine();
        server._process.BeginErrorReadLine();
        return server;
    }

    /// <summary>Waits for the <c>endpoints.json</c> of this process.</summary>
    public async Task WaitUntilReadyAsync()
    {
        JsonElement endpoints = default;
        await UntilAsync("endpoints.json", async () => await TryReadAsync(Path.Combine(DataFolder, "endpoints.json")) is { } text
            && (endpoints = JsonElement.Parse(text)).GetProperty("pid").GetInt32() == Id);
        Grpc = new Uri(endpoints.GetProperty("grpc").GetString()!);
        Http = new Uri(endpoints.GetProperty("http").GetString()!);
        Kafka = endpoints.GetProperty("kafka").GetString()!;
        KafkaListeners = endpoints.GetProperty("kafkaListeners").EnumerateObject().ToDictionary(l => l.Name, l => l.Value.GetString()!);
        // The server writes its addresses to the log after endpoints.json, and tests look for them.
        await WaitForLogAsync("Ready ");
    }

    /// <summary>Waits until the log contains a text.</summary>
    /// <exception cref="InvalidOperationException">The process ended without it.</exception>
    public Task WaitForLogAsync(string text) => UntilAsync(text, () => Task.FromResult(Log.Contains(text, StringComparison.Ordinal)));

    /// <summary>Sends a signal, for example 15 (SIGTERM), 9 (SIGKILL), 19 (SIGSTOP) or 18 (SIGCONT).</summary>
    public void Signal(int signal)
    {
        if (Kill(_process.Id, signal) != 0)
        {
            throw new InvalidOperationException($"Signal {signal} could not be sent: {Marshal.GetLastPInvokeErrorMessage()}.");
        }
    }

    /// <summary>Kills the process and waits until it has ended.</summary>
    public async Task KillAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
        }
        await WaitForExitAsync();
    }

    /// <summary>Stops the process with SIGTERM and waits until it has ended.</summary>
    /// <returns>The exit code.</returns>
    public Task<int> StopAsync()
    {
        Signal(15);
        return WaitForExitAsync();
    }

    /// <summary>Waits until the process has ended and <see cref="Log"/> is complete.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> WaitForExitAsync()
    {
        using CancellationTokenSource limit = new(Eventually.Limit);
        try
        {
            await _process.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"The server did not end:\n{Log}");
        }
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (_isDisposed)
        {
            return;
        }
        _isDisposed = true;
        await KillAsync();
        _process.Dispose();
        if (_ownsFolder)
        {
            Directory.Delete(DataFolder, recursive: true);
        }
    }

    // After a kill, the file of the previous process remains until this process deletes it.
    private static async Task<string?> TryReadAsync(string path)
    {
        try
        {
            return File.Exists(path) ? await File.ReadAllTextAsync(path) : null;
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    private async Task UntilAsync(string what, Func<Task<bool>> isWritten)
    {
        await Eventually.TrueAsync(async () => HasEnded || await isWritten(), $"The server writes '{what}'", () => Log);
        if (HasEnded)
        {
            int exitCode = await WaitForExitAsync();
            if (!await isWritten())
            {
                throw new InvalidOperationException($"The server ended with {exitCode} before it wrote '{what}':\n{Log}");
            }
        }
    }

    private void Append(string? line)
    {
        if (line is not null)
        {
            lock (_log)
            {
                _log.AppendLine(line);
            }
        }
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static extern int Kill(int pid, int signal);
}
