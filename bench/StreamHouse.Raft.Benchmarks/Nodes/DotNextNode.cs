using System.Net;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace StreamHouse.Raft.Benchmarks.Nodes;

/// <summary>DotNext.Net.Cluster with its TCP transport, and its write-ahead log with the default flushing.</summary>
internal sealed class DotNextNode(RaftCluster cluster) : INode
{
    public bool KnowsLeaders => cluster.Leader is not null;

    /// <param name="electsFast">Whether the election time-out is 40 to 80 ms. Otherwise it is 1 to 2 s, so that the load causes no elections.</param>
    public static async Task<INode> StartAsync(bool electsFast, int index, int[] ports, string folder)
    {
        RaftCluster.TcpConfiguration configuration = new(new IPEndPoint(IPAddress.Loopback, ports[index]))
        {
            ColdStart = false,
            ConfigurationStorage = null,
            LowerElectionTimeout = electsFast ? 40 : 1000,
            UpperElectionTimeout = electsFast ? 80 : 2000,
            RequestTimeout = TimeSpan.FromSeconds(5),
            TransmissionBlockSize = 64 << 10,
        };
        var members = ((InMemoryClusterConfigurationStorage<EndPoint>)configuration.ConfigurationStorage!).CreateInitialConfigurationBuilder();
        Array.ForEach(ports, port => members.Add(new IPEndPoint(IPAddress.Loopback, port)));
        members.Build();
        WriteAheadLog.Options log = new() { Location = folder, ChunkSize = 16 << 20 };
        RaftCluster cluster = new(configuration) { AuditTrail = new WriteAheadLog(log, IStateMachine.CreateNoOp(long.MaxValue / 4)) };
        await cluster.StartAsync(CancellationToken.None);
        return new DotNextNode(cluster);
    }

    public Task<long> TermAsync() => Task.FromResult(cluster.AuditTrail.Term);

    public async ValueTask<bool> WriteAsync(int writer)
    {
        if (cluster.Leader is not { IsRemote: false })
        {
            return false;
        }
        try
        {
            await cluster.ReplicateAsync(Load.Proposal, null, CancellationToken.None);
            return true;
        }
        catch (Exception e) when (e is InvalidOperationException or OperationCanceledException or RaftProtocolException)
        {
            return false;
        }
    }
}
