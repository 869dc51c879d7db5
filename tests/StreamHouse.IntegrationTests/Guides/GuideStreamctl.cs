using System.Net;
using System.Net.Sockets;
using System.Text;
using StreamHouse.IntegrationTests.Cli;

namespace StreamHouse.IntegrationTests.Guides;

/// <summary>Runs the commands of <c>checkout/artifacts/streamctl</c> in this process, one at a time, with the variables of their caller.</summary>
internal sealed class GuideStreamctl : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public GuideStreamctl()
    {
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        _ = ServeAsync();
    }

    public int Port { get; }

    /// <summary>The exception that has ended the service, or null.</summary>
    public Exception? Fault { get; private set; }

    public void Dispose() => _listener.Dispose();

    // A request is a line with the caller's process id, folder and arguments. A response has the exit code, the messages and the output.
    private async Task ServeAsync()
    {
        try
        {
            while (true)
            {
                using TcpClient caller = await _listener.AcceptTcpClientAsync();
                using StreamReader request = new(caller.GetStream());
                string[] fields = (await request.ReadLineAsync() ?? "").Split('\0')[..^1];
                CliRun run = await RunAsync(fields[0], fields[1], fields[2..]);
                byte[] response = [.. Encoding.UTF8.GetBytes($"{run.ExitCode}\0{run.Error}\0"), .. run.OutputBytes];
                await request.BaseStream.WriteAsync(response);
            }
        }
        catch (Exception e)
        {
            Fault = e;
            _listener.Stop();
        }
    }

    private static async Task<CliRun> RunAsync(string process, string folder, string[] args)
    {
        string[] variables = (await File.ReadAllTextAsync($"/proc/{process}/environ")).Split('\0');
        return await CliRun.RunWithAsync(
            name => variables.FirstOrDefault(v => v.StartsWith($"{name}=", StringComparison.Ordinal))?[(name.Length + 1)..],
            [], [.. args.Select(InFolder)], Ct);

        // All tests share the working folder of this process.
        string InFolder(string arg) =>
            arg.StartsWith("./", StringComparison.Ordinal) || File.Exists(Path.Combine(folder, arg)) ? Path.GetFullPath(arg, folder) : arg;
    }
}
