namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>This node's replica of one group of a managed host. Any thread may use it. Its tasks never fail.</summary>
internal sealed class ManagedGroup(Replica replica)
{
    /// <summary>Appends a command if the replica leads in this term. The state machine learns the outcome.</summary>
    /// <param name="command">If it is pooled, the host takes over the caller's reference.</param>
    public void Propose(ReadOnlyMemory<byte> command, long term) => replica.Worker.Propose(replica, command, term);

    /// <summary>Reads the core on its own thread, without waking the group. Returns false if the replica has stopped.</summary>
    public Task<bool> InspectAsync(Action<RaftNode> read) => TryAsync(new(RequestKind.Inspect, target: read));

    /// <summary>Returns true when the change is applied, and false if it is refused or the leadership of this term has ended.</summary>
    public Task<bool> ChangeMembershipAsync(Membership target, long term) =>
        TryAsync(new(RequestKind.ChangeMembership, target: target) { Term = term });

    /// <summary>Completes when the replica no longer leads, or takes commands again.</summary>
    public Task TransferAsync(ReplicaId target) => TryAsync(new(RequestKind.Transfer, target: target));

    private async Task<bool> TryAsync(Request request)
    {
        replica.Worker.Context.Budget.Take(request);
        replica.Worker.Submit(replica, request);
        await ((Task)request.Task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return request.Task.IsCompletedSuccessfully;
    }
}
