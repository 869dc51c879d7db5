using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Replicas;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Services.Security;

/// <summary>Changes replicas for a caller. Each method demands the right and writes the audit log. See <see cref="IReplicaAdmin"/>.</summary>
internal sealed class CheckedReplicas(IBroker broker, Caller caller)
{
    private IReplicaAdmin Admin => broker.Cluster.Replicas
        ?? throw new BrokerException(BrokerErrorCode.InvalidRequest, "This server runs alone. Only a cluster or a fleet has replicas.");

    public Task<IReadOnlyList<BrokerException?>> MoveAsync(IReadOnlyList<ReplicaMove> moves, CancellationToken ct) => AuditAllAsync(
        AuditAction.MoveReplicas, moves.Select(m => $"{NameOf(m.Partition)} {(m.Nodes is null ? "cancel" : $"to {Join(m.Nodes)}")}"),
        () => Admin.MoveAsync(moves, ct));

    /// <summary>Moves one partition to the named agents. Null cancels its move.</summary>
    public Task MoveAsync(TopicDescription topic, int partition, IReadOnlyList<string>? agents, CancellationToken ct) => caller.AuditAsync(
        Demand(AuditAction.MoveReplicas, topic.Name, $"partition {partition} {(agents is null ? "cancel" : $"to {Join(agents)}")}"), async () =>
        {
            ReplicaMove move = new(ReplicaScope.Require(topic, partition), agents is null ? null : await NumbersOfAsync(agents));
            if (await Admin.MoveAsync([move], ct) is [{ } refusal])
            {
                throw refusal;
            }
        });

    public Task RollBackAsync(TopicDescription topic, int partition, CancellationToken ct) => caller.AuditAsync(
        Demand(AuditAction.MoveReplicas, topic.Name, $"partition {partition} roll back"),
        () => Admin.RollBackAsync(ReplicaScope.Require(topic, partition), ct));

    public Task<int> SetFactorAsync(TopicDescription topic, int factor, CancellationToken ct) => caller.AuditAsync(
        Demand(AuditAction.ChangeReplicationFactor, topic.Name, $"to {factor}"),
        () => Admin.SetFactorAsync(ReplicaScope.Require(topic, 0).Topic, factor, ct));

    public Task<IReadOnlyList<BrokerException?>> ElectPreferredAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct) =>
        AuditAllAsync(AuditAction.ElectLeaders, partitions.Select(NameOf), () => Admin.ElectPreferredAsync(partitions, ct));

    /// <summary>Leaves out the partitions whose first replica leads already.</summary>
    public async Task<IEnumerable<Election>> ElectPreferredAsync(ReplicaScope scope, CancellationToken ct)
    {
        (TopicDescription Topic, TopicPartition Id)[] all = [.. scope.Expand(broker)];
        IReadOnlyList<BrokerException?> refusals = await ElectPreferredAsync([.. all.Select(p => p.Id)], ct);
        return all.Zip(refusals, (p, refusal) => new Election(new Client.TopicPartition(p.Topic.Name, p.Id.Partition), refusal))
            .Where(election => election.Refusal?.Code != BrokerErrorCode.ElectionNotNeeded);
    }

    /// <summary>Refuses if the partition would end below <paramref name="endOffsetMin"/>, which is the end that a preview has shown.</summary>
    public Task<PartitionRecovery> RecoverAsync(TopicDescription topic, int partition, bool dryRun, long endOffsetMin, CancellationToken ct)
    {
        AuditEvent change = Demand(AuditAction.RecoverPartition, topic.Name, $"partition {partition}");
        return dryRun ? RunAsync() : caller.AuditAsync(change, RunAsync);

        async Task<PartitionRecovery> RunAsync()
        {
            TopicPartition id = ReplicaScope.Require(topic, partition);
            return endOffsetMin > 0 && (await Admin.RecoverAsync(id, dryRun: true, ct)).EndOffset is var end && end < endOffsetMin
                ? throw new BrokerException(
                    BrokerErrorCode.OffsetsChanged, $"Nothing was changed, because the partition would now end at {end} instead of {endOffsetMin}.")
                : await Admin.RecoverAsync(id, dryRun, ct);
        }
    }

    private static string Join<T>(IEnumerable<T> parts) => string.Join(", ", parts.Take(200));

    private static BrokerException BadList(string message) => new(BrokerErrorCode.InvalidReplicaAssignment, message);

    private string NameOf(TopicPartition partition) => $"{broker.Topics.Find(partition.Topic)?.Name}:{partition.Partition}";

    private AuditEvent Demand(AuditAction action, string resource, string details)
    {
        caller.Demand(RightTo.ChangeReplicas);
        return caller.Describe(action, resource, details);
    }

    private async Task<int[]> NumbersOfAsync(IReadOnlyList<string> agents)
    {
        IReadOnlyList<ReplicaHolder> holders = (await broker.Cluster.ReadAsync(isFresh: true))?.Holders ?? [];
        HashSet<string> seen = [];
        return [.. agents.Select(agent => seen.Add(agent) ? NumberOf(agent) : throw BadList($"The agent '{agent}' is listed twice."))];

        int NumberOf(string agent) => holders.FirstOrDefault(h => h.AgentId == agent)?.NodeId ?? throw BadList(
            $"There is no agent '{AuditEvent.Shorten(agent, 100)}' that can hold replicas. These can: {Join(holders.Select(h => h.AgentId))}.");
    }

    // One event stands for all parts, because a request can have thousands. It has failed only if every part has.
    private async Task<IReadOnlyList<BrokerException?>> AuditAllAsync(
        AuditAction action, IEnumerable<string> parts, Func<Task<IReadOnlyList<BrokerException?>>> work)
    {
        AuditEvent change = caller.Admit(Demand(action, Acl.ClusterName, Join(parts)));
        BrokerErrorCode outcome = BrokerErrorCode.TimedOut;
        try
        {
            IReadOnlyList<BrokerException?> refusals = await work();
            outcome = refusals.Count == 0 || refusals.Contains(null) ? BrokerErrorCode.None : refusals[0]!.Code;
            change = outcome == BrokerErrorCode.None ? change with { Details = Join(parts.Where((_, i) => refusals[i] is null)) } : change;
            return refusals;
        }
        catch (BrokerException e)
        {
            outcome = e.Code;
            throw;
        }
        finally
        {
            await caller.RecordAsync(change, outcome);
        }
    }
}

internal readonly partial record struct AuditAction
{
    public static AuditAction MoveReplicas => Named();
    public static AuditAction ChangeReplicationFactor => Named();
    public static AuditAction ElectLeaders => Named();
    public static AuditAction RecoverPartition => Named();
}
