using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Kafka;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Guides;

/// <summary>
/// Runs the commands and programs of a page in order, as a reader would paste them: in one shell, in a folder that looks like a checkout. The files in
/// <c>Guides/checkout</c> replace some programs there, so that a page needs no default ports, no endless waits and no large benchmarks.
/// </summary>
internal sealed partial class GuideShell : IDisposable
{
    private static readonly int[] DefaultPorts = [9092, 8080, 50051, 19092, 4317];

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(8);

    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-guide-").FullName;
    private readonly int[] _ports = [.. DefaultPorts.Select(_ => FreePorts.Next())];
    private Exception? _streamctlFault;

    private string Checkout => Path.Combine(_folder, "streamhouse");

    /// <summary>Runs a page.</summary>
    public async Task<GuideRun> RunAsync(IReadOnlyList<GuideBlock> blocks)
    {
        await Tool.OutputAsync("cp", ["-R", Path.Combine(AppContext.BaseDirectory, "Guides", "checkout"), Checkout]);
        PrepareCheckout();
        using TcpListener commands = new(IPAddress.Loopback, 0);
        string offer = "";
        if (blocks[0].Page == "docs/use/streamctl.md" && !Tier.IsLong)
        {
            // This page would start streamctl a hundred times.
            commands.Start();
            offer = $"export GUIDE_CLI_PORT={((IPEndPoint)commands.LocalEndpoint).Port}\n";
            _ = ServeStreamctlAsync(commands);
        }
        string script = Path.Combine(_folder, "page.sh");
        await File.WriteAllTextAsync(script, offer + Script(blocks));
        ToolRun run = await Tool.RunAsync("bash", [script, _folder, .. _ports.Select(p => $"{p}")], "", Checkout, Patience);
        return new GuideRun(
            blocks.ToDictionary(b => b.Line, b => ReadIfExists($"{b.Line}.out")),
            ReadIfExists("failures").Split('\n', StringSplitOptions.RemoveEmptyEntries),
            $"{run.Error}{_streamctlFault}\n{ReadIfExists("server.log")}");
    }

    public void Dispose()
    {
        // A shell that did not end in time has not stopped its server.
        string server = ReadIfExists("server.pid").Trim();
        foreach (Process left in Process.GetProcessesByName("streamhouse").Where(p => $"{p.Id}" == server))
        {
            left.Kill();
            left.WaitForExit();
        }
        Directory.Delete(_folder, recursive: true);
    }

    private string Script(IReadOnlyList<GuideBlock> blocks)
    {
        StringBuilder script = new(". ./prelude.sh\n");
        if (!blocks[0].Text.Split('\n').Any(line => line.StartsWith("./run.sh", StringComparison.Ordinal)))
        {
            script.Append("./run.sh\n");
        }
        foreach (GuideBlock block in blocks)
        {
            script.Append(CultureInfo.InvariantCulture, $"begin {block.Line}\n").Append(WithPorts(CommandsOf(block)));
        }
        return script.Append("finish\n").ToString();
    }

    private static string CommandsOf(GuideBlock block) => block.Language switch
    {
        // The replacement of run.sh returns once the server is ready, so it must not run in the background.
        "sh" or "bash" => RunInBackground().Replace(block.Text, "$1"),
        "python" => $"/usr/bin/python3 - <<'END_OF_BLOCK'\n{block.Text}END_OF_BLOCK\n",
        "js" => $"cat >block.mjs <<'END_OF_BLOCK'\n{block.Text}END_OF_BLOCK\nuntil_first_line node block.mjs\n",
        _ => throw new ArgumentOutOfRangeException(nameof(block), block, "Nothing runs this language."),
    };

    private string WithPorts(string text) =>
        DefaultPorts.Zip(_ports).Aggregate(text, static (t, port) => Regex.Replace(t, $@"\b{port.First}\b", $"{port.Second}"));

    private void PrepareCheckout()
    {
        File.CreateSymbolicLink(Path.Combine(Checkout, "repository"), GuidePages.Root);
        File.CreateSymbolicLink(Path.Combine(Checkout, "artifacts", "streamhouse"), ServerProcess.Executable);
        File.CreateSymbolicLink(Path.Combine(Checkout, "artifacts", "streamctl.real"), CliRun.Executable);
        File.CreateSymbolicLink(Path.Combine(Checkout, "node_modules"), Path.Combine(ClientProcess.Folder, "node_modules"));
    }

    // Answers checkout/artifacts/streamctl with the exit code and the output, until the listener closes.
    private async Task ServeStreamctlAsync(TcpListener commands)
    {
        try
        {
            while (true)
            {
                using TcpClient caller = await commands.AcceptTcpClientAsync();
                using StreamReader request = new(caller.GetStream());
                string[] args = (await request.ReadLineAsync() ?? "").Split('\0')[..^1];
                CliRun run = await CliRun.RunAsync(new Uri(WithPorts("http://127.0.0.1:50051")), args);
                await request.BaseStream.WriteAsync(Encoding.UTF8.GetBytes($"{run.ExitCode}\n{(run.ExitCode == 0 ? run.Output : run.Error)}"));
            }
        }
        catch (Exception e)
        {
            _streamctlFault = e;
            commands.Stop();
        }
    }

    private string ReadIfExists(string name) =>
        Path.Combine(_folder, name) is var path && File.Exists(path) ? File.ReadAllText(path) : "";

    [GeneratedRegex(@"^(\./run\.sh[^#\n]*?) &(?=\s|$)", RegexOptions.Multiline)]
    private static partial Regex RunInBackground();
}
