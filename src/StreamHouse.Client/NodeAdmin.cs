using StreamHouse.Client.Administration;
using StreamHouse.Client.Async;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client;

/// <summary>
/// Lists, removes and replaces the nodes of a Raft cluster. Servers of other modes refuse most calls with
/// <see cref="StreamHouseErrorCode.InvalidRequest"/>. Calls retry until <see cref="StreamHouseClientOptions.CallTimeout"/> has passed.
/// </summary>
public sealed class NodeAdmin
{
    private readonly RetryingCaller _caller;

    internal NodeAdmin(RetryingCaller caller) => _caller = caller;

    /// <summary>Lists the nodes. While the cluster has no leader, it returns what the responding server has last heard.</summary>
    public async Task<NodesInfo> ListAsync(CancellationToken ct = default) =>
        NodeConversions.ToNodes(await _caller.CallAsync(ClusterService.ListNodes, new ListNodesRequest(), isRepeatable: true, ct).OffContext());

    /// <summary>Says whether a node may stop, or be wiped, now. It counts voters, replicas and copies. A fleet answers for its agents.</summary>
    /// <exception cref="StreamHouseException">The name is unknown, or the server runs alone.</exception>
    public async Task<NodeCheck> CheckAsync(string name, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return (await SendCheckAsync(name, ct).OffContext())[0];
    }

    /// <summary>Like <see cref="CheckAsync"/>, for each node by itself.</summary>
    public Task<IReadOnlyList<NodeCheck>> CheckEachAsync(CancellationToken ct = default) => SendCheckAsync("", ct);

    /// <summary>Keeps a node in the cluster, so it ends a leave. A new node needs no call, because it joins when it starts.</summary>
    /// <exception cref="StreamHouseException">No such node has started, or the cluster has no leader.</exception>
    public Task JoinAsync(string name, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return _caller.CallAsync(ClusterService.JoinNode, new JoinNodeRequest { Name = name }, isRepeatable: true, ct);
    }

    /// <summary>
    /// Begins to move the partitions, the seat and the copies of a node to the others. The node has left when <see cref="ListAsync"/> shows
    /// <see cref="NodeState.Left"/> for its id. Its process then ends.
    /// </summary>
    /// <param name="name">The node.</param>
    /// <param name="force">Lets a node that is down leave although it has the only copy of some objects. Their records are lost.</param>
    /// <param name="ct">Cancels the call. The leave may still begin.</param>
    /// <exception cref="StreamHouseException">The name is unknown, too few nodes would remain, or the cluster has no leader.</exception>
    public Task LeaveAsync(string name, bool force = false, CancellationToken ct = default) => SendLeaveAsync(name, "", force, ct);

    /// <summary>Like <see cref="LeaveAsync"/>, but one node gets the seat and the copies.</summary>
    /// <param name="name">The node that leaves.</param>
    /// <param name="successor">The node that replaces it. Start it first.</param>
    /// <param name="force">Lets a node that is down leave although it has the only copy of some objects. Their records are lost.</param>
    /// <param name="ct">Cancels the call. The leave may still begin.</param>
    /// <exception cref="StreamHouseException">A name is unknown, too few nodes would remain, or the cluster has no leader.</exception>
    public Task ReplaceAsync(string name, string successor, bool force = false, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(successor);
        return SendLeaveAsync(name, successor, force, ct);
    }

    /// <summary>Like <see cref="ListAsync"/>, but without retries.</summary>
    internal async Task<NodesInfo> ListOnceAsync(CancellationToken ct) =>
        NodeConversions.ToNodes(await _caller.CallOnceAsync(ClusterService.ListNodes, new ListNodesRequest(), ct).OffContext());

    private async Task<IReadOnlyList<NodeCheck>> SendCheckAsync(string name, CancellationToken ct)
    {
        CheckNodesRequest request = new() { Name = name };
        CheckNodesResponse answer = await _caller.CallAsync(ClusterService.CheckNodes, request, isRepeatable: true, ct).OffContext();
        return [.. answer.Nodes.Select(NodeConversions.ToCheck)];
    }

    private Task<LeaveNodeResponse> SendLeaveAsync(string name, string successor, bool force, CancellationToken ct)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        LeaveNodeRequest request = new() { Name = name, Successor = successor, Force = force };
        return _caller.CallAsync(ClusterService.LeaveNode, request, isRepeatable: true, ct);
    }
}
