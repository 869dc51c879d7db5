using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Remote;

/// <summary>
/// Checks that an agent of this process's agent group answers a request. A connection is not enough: the agent may hang or refuse the certificate.
/// </summary>
internal sealed class AgentCheck(IPeerCalls peers, ClusterFollower cluster)
{
    /// <summary>Returns null as soon as one agent has answered, otherwise the reason.</summary>
    /// <param name="ct">Ends the wait. Agents that have not answered until then count as unreachable.</param>
    public async Task<string?> FindFaultAsync(CancellationToken ct)
    {
        List<ClusterNode> agents = [.. cluster.View.Nodes.Where(n => n.Session.Capacity > 0)];
        if (agents.Count == 0)
        {
            return "No agent is running in this server's agent group. Start one.";
        }
        TaskCompletionSource<bool> answered = new(TaskCreationOptions.RunContinuationsAsynchronously);
        int pending = agents.Count;
        await using CancellationTokenRegistration cancelled = ct.UnsafeRegister(_ => answered.TrySetResult(false), null);
        agents.ForEach(agent => _ = AskAsync(agent));
        return await answered.Task ? null
            : $"No agent answers: check the network and the certificates. One of the agents is {agents[0].Describe()}.";

        async Task AskAsync(ClusterNode agent)
        {
            bool isAnswer = await peers.AwaitNewsAsync(agent, [], TimeSpan.Zero) is not null;
            if (isAnswer || Interlocked.Decrement(ref pending) == 0)
            {
                answered.TrySetResult(isAnswer);
            }
        }
    }
}
