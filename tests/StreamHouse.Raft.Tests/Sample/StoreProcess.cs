using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using System.Text;

namespace StreamHouse.Raft.Tests.Sample;

/// <summary>A process of the test, with its output.</summary>
internal sealed partial class StoreProcess : IDisposable
{
    private const int SignalContinue = 18;
    private const int SignalStop = 19;

    private readonly Process _process;
    private readonly StringBuilder _output = new();

    public StoreProcess(ProcessStartInfo start)
    {
        start.RedirectStandardOutput = start.RedirectStandardError = true;

        // These processes live for seconds. A second compilation of their methods would take more processor time than their work.
        start.Environment["DOTNET_TC_CallCountThreshold"] = "0x2710";
        start.Environment["DOTNET_TieredPGO"] = start.Environment["DOTNET_EnableWriteXorExecute"] = "0";
        start.Environment["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0";
        _process = Process.Start(start)!;
        _process.OutputDataReceived += Collect;
        _process.ErrorDataReceived += Collect;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>The sample, in the configuration of the tests.</summary>
    public static string Program { get; } =
        AppContext.BaseDirectory.Replace("tests/StreamHouse.Raft.Tests", "samples/ReplicatedStore", StringComparison.Ordinal) + "ReplicatedStore";

    public bool HasExited => _process.HasExited;

    public string Output
    {
        get
        {
            lock (_output)
            {
                return _output.ToString();
            }
        }
    }

    public static string[] Arguments(int node, string folder, IEnumerable<IPEndPoint> raft, IEnumerable<IPEndPoint> http) =>
    [
        $"--node={node}", $"--folder={folder}", $"--raft={string.Join(',', raft)}", $"--http={string.Join(',', http)}",
        "--snapshot-after-bytes=1000",
    ];

    public void Pause() => Signal(_process.Id, SignalStop).ShouldBe(0);

    public void Resume() => Signal(_process.Id, SignalContinue).ShouldBe(0);

    public void Kill()
    {
        _process.Kill();
        _process.WaitForExit();
    }

    public async Task<int> ExitCodeAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(Eventually.Limit);
        return _process.ExitCode;
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit(Eventually.Limit);
        _process.Dispose();
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Signal(int process, int signal);

    private void Collect(object sender, DataReceivedEventArgs line)
    {
        lock (_output)
        {
            _output.Append(line.Data is null ? "" : line.Data + "\n");
        }
    }
}
