using System.Net;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Raft.Hosting.Logs;

namespace StreamHouse.Raft.Benchmarks.Nodes;

/// <summary>A host with its default options. Its groups have an empty state, like DotNext's in this benchmark.</summary>
internal sealed class StreamHouseNode(RaftHost host) : INode, IStateMachine
{
    public RaftHost Host => host;

    public RaftGroup[] Groups { get; private set; } = [];

    public bool KnowsLeaders => Array.TrueForAll(Groups, g => g.Leader is not null);

    public static async Task<StreamHouseNode> StartAsync(int groups, int index, int[] ports, string folder)
    {
        RaftHostOptions options = new()
        {
            ClusterId = "bench",
            Node = new(index + 1),
            Listen = new(IPAddress.Loopback, ports[index]),
            Peers = Enumerable.Range(0, 3).Where(n => n != index)
                .ToDictionary(n => new NodeId(n + 1), EndPoint (n) => new IPEndPoint(IPAddress.Loopback, ports[n])),
        };
        StreamHouseNode node = new(await RaftHost.StartAsync(options, new FileLog(folder), CancellationToken.None));
        node.AddGroups(groups);
        return node;
    }

    public void AddGroups(int count) => Groups = [.. Enumerable.Range(1, count).Select(id => host.AddGroup(id, [new(1), new(2), new(3)], this))];

    public async Task<long> TermAsync() => (await Groups[0].GetStatusAsync(CancellationToken.None)).Term;

    public async ValueTask<bool> WriteAsync(int writer)
    {
        RaftGroup group = Groups[writer % Groups.Length];
        if (!group.IsLeader)
        {
            return false;
        }
        Task proposal = group.ProposeAsync(Load.Proposal, CancellationToken.None);
        await proposal.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return proposal.IsCompletedSuccessfully;
    }

    public object? Apply(long index, ReadOnlyMemory<byte> command) => null;

    public ReadOnlyMemory<byte> TakeSnapshot() => default;

    public void Restore(ReadOnlyMemory<byte> snapshot)
    {
        // The state is empty.
    }
}
