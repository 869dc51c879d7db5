using System.Diagnostics;
using System.Globalization;

namespace StreamHouse.Raft.Benchmarks.Clusters;

/// <summary>Three copies of this program, each with a node of a library. The writers run inside the nodes, and their processor time counts.</summary>
/// <param name="library">The arguments that choose and set up the library.</param>
internal sealed class LibraryCluster(params string[] library) : Cluster
{
    /// <summary>Whether the runtime may compile hot methods again. In a young process without load, that work would outweigh all other.</summary>
    public bool Recompiles { get; init; }

    /// <summary>Every node runs the writers of the groups that it leads.</summary>
    public override async Task<long> LoadAsync(int leader, int milliseconds) =>
        (await Task.WhenAll(Enumerable.Range(0, 3).Select(node => AskAsync(node, $"load {milliseconds}")))).Sum();

    public override Task<long> TermAsync(int node) => AskAsync(node, "term");

    protected override Process Start(int node) => Process.Start(
        new ProcessStartInfo(Environment.ProcessPath!, ["node", .. library, $"{node}", string.Join(',', Ports[..3]), $"{Folder}/{node}"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["DOTNET_TC_CallCounting"] = Recompiles ? "1" : "0" },
        })!;

    protected override Task WaitForStartAsync(int node) => AskAsync(node, "wait");

    protected override async Task<bool> WriteIfLeaderAsync(int node) => await AskAsync(node, "write") == 1;

    private async Task<long> AskAsync(int node, string command)
    {
        await Processes[node]!.StandardInput.WriteLineAsync(command);
        string? answer = await Processes[node]!.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(1));
        return long.Parse(answer ?? throw new InvalidOperationException($"Node {node} of {library[0]} has ended."), CultureInfo.InvariantCulture);
    }
}
