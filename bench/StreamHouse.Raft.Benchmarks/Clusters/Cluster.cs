using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace StreamHouse.Raft.Benchmarks.Clusters;

/// <summary>Three processes of one system, on this machine.</summary>
internal abstract class Cluster : IDisposable
{
    protected Process?[] Processes { get; } = new Process?[3];

    protected int[] Ports { get; } = FreePorts(6);

    protected string Folder { get; } = Directory.CreateTempSubdirectory("raft-bench-").FullName;

    /// <summary>The processor time of all three processes.</summary>
    public double ProcessorSeconds => Processes.Sum(p => Process.GetProcessById(p!.Id).TotalProcessorTime.TotalSeconds);

    public long ResidentBytes => Processes.Sum(p => Process.GetProcessById(p!.Id).WorkingSet64);

    /// <summary>Returns ports below the range of client connections, so that a killed node finds its port free again.</summary>
    public static int[] FreePorts(int count) => [.. Enumerable.Range(20000, 12000).Shuffle().Where(IsFree).Take(count)];

    /// <summary>Starts the nodes that do not run, and returns the leader once it has committed a write.</summary>
    public async Task<int> StartAsync()
    {
        int[] stopped = [.. Enumerable.Range(0, 3).Where(n => Processes[n] is null)];
        Array.ForEach(stopped, n => Processes[n] = Start(n));
        foreach (int node in stopped)
        {
            await WaitForStartAsync(node).WaitAsync(TimeSpan.FromMinutes(1));
        }
        return await FindLeaderAsync();
    }

    /// <summary>Asks the running nodes in turn, until one of them leads and commits a write.</summary>
    public async Task<int> FindLeaderAsync()
    {
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < TimeSpan.FromMinutes(1); await Task.Delay(1))
        {
            for (int node = 0; node < 3; node++)
            {
                if (Processes[node] is not null && await WriteIfLeaderAsync(node))
                {
                    return node;
                }
            }
        }
        throw new TimeoutException($"{GetType().Name} has no leader.");
    }

    /// <summary>Sends SIGKILL, and waits for the end of the process.</summary>
    public void Kill(int node)
    {
        using Process? process = Processes[node];
        Processes[node] = null;
        process?.Kill();
        process?.WaitForExit();
    }

    /// <summary>Runs <see cref="Load"/>, and returns the number of commits.</summary>
    public abstract Task<long> LoadAsync(int leader, int milliseconds);

    public abstract Task<long> TermAsync(int node);

    public virtual void Dispose()
    {
        Array.ForEach([0, 1, 2], Kill);
        Directory.Delete(Folder, recursive: true);
    }

    protected abstract Process Start(int node);

    /// <summary>Waits until the node knows a leader.</summary>
    protected abstract Task WaitForStartAsync(int node);

    protected abstract Task<bool> WriteIfLeaderAsync(int node);

    private static bool IsFree(int port)
    {
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
