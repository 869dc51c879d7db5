namespace StreamHouse.Contracts.Cluster;

/// <summary>The nodes of a Raft cluster, which hold its metadata and the copies of its objects. Only a server with Mode=Cluster has this.</summary>
public interface INodeAdmin
{
    /// <summary>The last report that this server has heard. Reading it costs no I/O, so metrics use it.</summary>
    NodesReport Current { get; }

    /// <summary>The time that the clocks of most nodes have reached. Null until the leader has heard enough of them. It costs no I/O.</summary>
    DateTimeOffset? ReadMajorityTime() => null;

    /// <summary>Asks the leader for a report with fresh counts. Without a leader, it returns what this server knows.</summary>
    Task<NodesReport> ListAsync(CancellationToken ct);

    /// <summary>Like <see cref="ListAsync"/>, but a node is live only if it also answers now. The leader notices a stop only after seconds.</summary>
    Task<NodesReport> ProbeAsync(CancellationToken ct) => ListAsync(ct);

    /// <summary>Keeps a node in the cluster, so it ends a leave. A new node needs no call, because it joins when it starts.</summary>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.InvalidRequest"/> if no such node has started, or <see cref="BrokerErrorCode.TimedOut"/> without a leader.
    /// </exception>
    Task JoinAsync(string name, CancellationToken ct);

    /// <summary>
    /// Begins to move the partitions, the seat and the copies of a node to the others. The node has left when its state is
    /// <see cref="NodeState.Left"/>, and its process then ends. The call is safe to repeat.
    /// </summary>
    /// <param name="name">The node.</param>
    /// <param name="successor">The node that gets the seat and the copies, or null for any.</param>
    /// <param name="force">Lets a node that is down leave although it has the only copy of some objects. Their records are lost.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.InvalidRequest"/> if a name is unknown or too few nodes would remain, or
    /// <see cref="BrokerErrorCode.TimedOut"/> without a leader.
    /// </exception>
    Task LeaveAsync(string name, string? successor, bool force, CancellationToken ct);
}
