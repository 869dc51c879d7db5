using System.Globalization;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Services.Nodes;
using StreamHouse.Services.Replicas;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Services.Security;

/// <summary>
/// Changes topics, partitions, offsets, transactions and settings for a caller. Each method demands the right, counts the quota and writes the audit log. Front
/// ends make all such changes through it. The methods of <see cref="IBroker"/> describe the parameters.
/// </summary>
internal sealed class CheckedBroker(IBroker broker, Caller caller)
{
    // A client can skip its pauses by reconnecting. Beyond this debt, its changes are refused even if IsLenient is set.
    private static readonly TimeSpan LenientDebtMax = TimeSpan.FromMinutes(2);

    /// <summary>Whether to accept changes beyond the quota, because the client does not know the error. It is slowed down afterwards.</summary>
    public bool IsLenient { get; init; }

    /// <summary>Changes replicas for the same caller.</summary>
    public CheckedReplicas Replicas => new(broker, caller);

    /// <summary>Uses checkpoints for the same caller.</summary>
    public CheckedRecovery Recovery => new(broker, caller);

    /// <summary>Uses mirrors for the same caller.</summary>
    public CheckedMirrors Mirrors => new(broker, caller);

    /// <summary>Shows loads to the same caller.</summary>
    public CheckedLoads Loads => new(broker, caller);

    /// <summary>Splits topics for the same caller.</summary>
    public CheckedSplits Splits => new(broker, caller);

    public async Task<TopicDescription> CreateTopicAsync(
        string name, int? partitions, Durability? durability, TopicConfig config, CancellationToken ct) =>
        (await CreateTopicAsync(name, partitions, durability, config, default(ReplicaRequest), dryRun: false, ct)).Topic;

    /// <summary>Refuses a factor for a topic without replicas. Kafka's front end cannot, because its clients always send one.</summary>
    public Task<CreatedTopic> CreateTopicWithFactorAsync(
        string name, int? partitions, Durability? durability, TopicConfig config, int? factor, bool dryRun, CancellationToken ct)
    {
        caller.Demand(RightTo.CreateTopic, name);
        return factor is not null && broker.TopicAdmin.CheckNew(name, partitions, durability, config) is { Durability: not Durability.Quorum } topic
            ? throw new BrokerException(BrokerErrorCode.InvalidReplicationFactor, $"{ReplicaScope.HasNoReplicas(topic)} Leave out the factor.")
            : CreateTopicAsync(name, partitions, durability, config, new ReplicaRequest(factor), dryRun, ct);
    }

    public Task<CreatedTopic> CreateTopicAsync(
        string name, int? partitions, Durability? durability, TopicConfig config, ReplicaRequest replicas, bool dryRun, CancellationToken ct) =>
        CreateTopics([new(name, partitions, durability, config, replicas)], dryRun, ct)[0];

    /// <inheritdoc cref="ITopicAdmin.CreateAll"/>
    public IReadOnlyList<Task<CreatedTopic>> CreateTopics(IEnumerable<WantedTopic> topics, bool dryRun, CancellationToken ct)
    {
        List<WantedTopic> allowed = [];
        TaskCompletionSource<IReadOnlyList<Task<CreatedTopic>>> started = new();
        List<Task<CreatedTopic>> results = [.. topics.Select(CheckAsync)];
        started.SetResult(allowed.Count == 0 ? [] : broker.TopicAdmin.CreateAll(allowed, dryRun, ct));
        return results;

        async Task<CreatedTopic> CheckAsync(WantedTopic topic)
        {
            caller.Demand(RightTo.CreateTopic, topic.Name);
            return await (dryRun ? JoinAsync(topic) : caller.AuditAsync(
                caller.Describe(AuditAction.CreateTopic, topic.Name, DetailsOf(topic)),
                () => JoinAsync(topic with { Admit = planned => Spend(planned.Partitions) })));
        }

        async Task<CreatedTopic> JoinAsync(WantedTopic topic)
        {
            int place = allowed.Count;
            allowed.Add(topic);
            return await (await started.Task)[place];
        }
    }

    private string DetailsOf(WantedTopic topic)
    {
        string size = $"partitions={topic.Partitions?.ToString(CultureInfo.InvariantCulture) ?? "default"}";
        bool hasFactor = topic.Replicas.Factor is not null && (topic.Durability ?? broker.TopicAdmin.DurabilityDefault) == Durability.Quorum;
        return List([hasFactor ? $"{size}, replicas={topic.Replicas.Factor}" : size, .. Assignments(topic.Config.Overrides!)]);
    }

    public Task DeleteTopicAsync(TopicDescription topic, CancellationToken ct) => DeleteTopicAsync(topic, recordsMax: null, ct);

    /// <param name="recordsMax">See <see cref="AgreedLoss"/>.</param>
    public Task DeleteTopicAsync(TopicDescription topic, long? recordsMax, CancellationToken ct)
    {
        caller.Demand(RightTo.DeleteTopic, topic.Name);
        Spend(topic.Partitions);
        return caller.AuditAsync(caller.Describe(AuditAction.DeleteTopic, topic.Name), async () =>
        {
            if (recordsMax is not null)
            {
                AgreedLoss.Check(recordsMax, (await broker.Partitions.ReadAsync(topic.Id, ct)).Sum(log => log.RequireEnd(topic.Name).CountFrom(0)));
            }
            await broker.TopicAdmin.DeleteAsync(topic.Id, ct);
        });
    }

    public Task<TopicDescription> AddPartitionsAsync(TopicDescription topic, int partitions, CancellationToken ct)
    {
        caller.Demand(RightTo.AddPartitions, topic.Name);
        return caller.AuditAsync(caller.Describe(AuditAction.AddPartitions, topic.Name, $"from {topic.Partitions} to {partitions}"), () =>
        {
            broker.TopicAdmin.CheckAddedPartitions(topic.Id, partitions);
            Spend(partitions - topic.Partitions);
            return broker.TopicAdmin.AddPartitionsAsync(topic.Id, partitions, ct);
        });
    }

    public Task AddPartitionsAsync(
        TopicDescription topic, int partitions, IReadOnlyList<IReadOnlyList<int>>? lists, bool dryRun, CancellationToken ct)
    {
        caller.Demand(RightTo.AddPartitions, topic.Name);
        AuditEvent change = caller.Describe(AuditAction.AddPartitions, topic.Name, $"from {topic.Partitions} to {partitions}");
        return dryRun ? RunAsync(onlyChecks: true) : caller.AuditAsync(change, async () =>
        {
            await RunAsync(onlyChecks: true);
            Spend(partitions - topic.Partitions);
            await RunAsync(onlyChecks: false);
        });

        Task RunAsync(bool onlyChecks) => broker.TopicAdmin.AddPartitionsAsync(topic.Id, partitions, lists, onlyChecks, ct);
    }

    public Task CheckConfigAsync(TopicDescription topic, TopicConfig config, CancellationToken ct)
    {
        caller.Demand(RightTo.AlterTopicSettings, topic.Name);
        DemandForSplits(topic, config);
        return broker.TopicAdmin.CheckConfigAsync(topic.Id, config, ct);
    }

    public Task<TopicDescription> SetConfigAsync(TopicDescription topic, TopicConfig config, CancellationToken ct)
    {
        caller.Demand(RightTo.AlterTopicSettings, topic.Name);
        DemandForSplits(topic, config);
        return caller.AuditAsync(
            caller.Describe(AuditAction.ChangeTopicSettings, topic.Name, List(["reset all", .. Assignments(config.Overrides!)])),
            () => broker.TopicAdmin.SetConfigAsync(topic.Id, config, ct));
    }

    /// <summary>Adds partitions and changes single settings. If the request is invalid or lacks a right, it changes nothing.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="partitions">The new number. Null or the present number changes nothing, because clients repeat requests.</param>
    /// <param name="changes">The changes of settings.</param>
    /// <param name="ct">Cancels the wait.</param>
    public async Task<TopicDescription> AlterTopicAsync(
        TopicDescription topic, int? partitions, IReadOnlyList<TopicConfigChange> changes, CancellationToken ct)
    {
        if (changes.Count > 0)
        {
            caller.Demand(RightTo.AlterTopicSettings, topic.Name);
            DemandForSplits(topic, topic.Config.Apply(changes));
        }
        if (partitions is { } wanted && wanted != topic.Partitions)
        {
            topic = await AddPartitionsAsync(topic, wanted, ct);
        }
        string details = List(changes.Select(c => $"{c.Operation.ToString().ToLowerInvariant()} {c.Name}={c.Value}".TrimEnd('=')));
        return changes.Count == 0 ? topic : await caller.AuditAsync(
            caller.Describe(AuditAction.ChangeTopicSettings, topic.Name, details), () => broker.TopicAdmin.ChangeConfigAsync(topic.Id, changes, ct));
    }

    public async Task<long> DeleteRecordsAsync(TopicDescription topic, int partition, long offset, CancellationToken ct)
    {
        caller.Demand(RightTo.DeleteRecords, topic.Name);
        return await caller.AuditAsync(
            caller.Describe(AuditAction.DeleteRecords, topic.Name, $"partition {partition} before offset {offset}"),
            () => broker.Partitions.DeleteRecordsAsync(new TopicPartition(topic.Id, partition), offset, ct));
    }

    public Task MoveAsync(TopicDescription topic, int partition, string? agentId, CancellationToken ct)
    {
        caller.Demand(RightTo.MovePartitions);
        return PlaceAsync(topic, partition, agentId, ct);
    }

    /// <summary>Moves a partition that the caller has just created. That needs no further right.</summary>
    public Task PlaceAsync(TopicDescription topic, int partition, string? agentId, CancellationToken ct) => caller.AuditAsync(
        caller.Describe(AuditAction.MovePartition, topic.Name, $"partition {partition} to {agentId ?? "any agent"}"),
        () => broker.Cluster.Admin.MoveAsync(new TopicPartition(topic.Id, partition), agentId, ct));

    public Task SetDrainingAsync(string agentId, bool draining, CancellationToken ct)
    {
        caller.Demand(RightTo.DrainAgent);
        return caller.AuditAsync(
            caller.Describe(AuditAction.DrainAgent, agentId, draining ? "" : "undo"),
            () => broker.Cluster.Admin.SetDrainingAsync(agentId, draining, ct));
    }

    public Task JoinNodeAsync(INodeAdmin? nodes, string name, CancellationToken ct)
    {
        caller.Demand(RightTo.ChangeNodes);
        return caller.AuditAsync(caller.Describe(AuditAction.JoinNode, name), () => RaftNodes.Require(nodes).JoinAsync(name, ct));
    }

    public Task LeaveNodeAsync(INodeAdmin? nodes, string name, string? successor, bool force, CancellationToken ct)
    {
        caller.Demand(RightTo.ChangeNodes);

        // The flag comes first, because the audit log cuts long details.
        string details = List([force ? "force=true" : "force=false", $"successor={successor ?? "any node"}"]);
        return caller.AuditAsync(
            caller.Describe(AuditAction.LeaveNode, name, details), () => RaftNodes.Require(nodes).LeaveAsync(name, successor, force, ct));
    }

    public Task<IReadOnlyList<Client.PartitionMove>> RebalanceAsync(bool dryRun, CancellationToken ct)
    {
        caller.Demand(RightTo.MovePartitions);
        return dryRun ? broker.Cluster.Admin.RebalanceAsync(dryRun, ct)
            : caller.AuditAsync(caller.Describe(AuditAction.Rebalance, Acl.ClusterName), () => broker.Cluster.Admin.RebalanceAsync(dryRun, ct));
    }

    public Task ChangeSettingsAsync(IReadOnlyCollection<KeyValuePair<string, string?>> changes, CancellationToken ct)
    {
        caller.Demand(RightTo.AlterClusterSettings);

        // Check first: an unknown setting of Kafka may be a password, which must not reach the audit log.
        string details = List(Assignments(ClusterSettings.Check(changes)));
        return caller.AuditAsync(
            caller.Describe(AuditAction.ChangeClusterSettings, Acl.ClusterName, details), () => broker.Cluster.ChangeSettingsAsync(changes, ct));
    }

    public Task ChangeGroupSettingsAsync(string group, IReadOnlyDictionary<string, string?> changes, CancellationToken ct)
    {
        caller.Demand(RightTo.AlterGroupSettings, group);
        return caller.AuditAsync(
            caller.Describe(AuditAction.ChangeGroupSettings, group, List(Assignments(changes))),
            () => broker.Cluster.ChangeGroupSettingsAsync(group, changes, ct));
    }

    /// <summary>Commits offsets. It calls the coordinator before its first await, so commits keep their order. Members skip the audit log.</summary>
    public Task<IReadOnlyList<BrokerErrorCode>> CommitOffsetsAsync(
        string group, MemberIdentity? member, IReadOnlyList<OffsetCommit> offsets, CancellationToken ct)
    {
        caller.Demand(RightTo.CommitOffsets, group);
        DemandOnTopics(RightTo.CommitOffsetsOfTopic, offsets.Select(o => o.Partition));
        return RecordCommitAsync(group, member, offsets, broker.Groups.CommitOffsetsAsync(group, member, offsets, ct));
    }

    /// <summary>Resets offsets, or undoes a reset. The audit log has the old and the new offsets.</summary>
    public Task SwapOffsetsAsync(string group, IReadOnlyList<OffsetSwap> swaps, CancellationToken ct)
    {
        caller.Demand(RightTo.ResetOffsets, group);
        DemandOnTopics(RightTo.ResetOffsetsOfTopic, swaps.Select(s => s.Partition));
        string details = List(swaps.Select(s => $"{NameOf(s.Partition)} from {s.From} to {s.To}"));
        return caller.AuditAsync(caller.Describe(AuditAction.SetOffsets, group, details), async () =>
        {
            if (await broker.Groups.SwapOffsetsAsync(group, swaps, ct) is not BrokerErrorCode.None and var error)
            {
                throw broker.Groups.Refuse(group, error);
            }
        });
    }

    public Task<ProducerIdentity> InitTransactionsAsync(string transactionalId, TimeSpan timeout, ProducerIdentity? present, CancellationToken ct)
    {
        caller.Demand(RightTo.RunTransaction, transactionalId);
        return broker.Transactions.InitAsync(transactionalId, timeout, present, ct);
    }

    public Task AddToTransactionAsync(
        string transactionalId, ProducerIdentity producer, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct)
    {
        caller.Demand(RightTo.RunTransaction, transactionalId);
        DemandOnTopics(RightTo.Produce, partitions);
        return broker.Transactions.AddPartitionsAsync(transactionalId, producer, partitions, ct);
    }

    /// <summary>Adds offsets to a transaction. Commits of group members are not audited.</summary>
    public Task<IReadOnlyList<BrokerErrorCode>> CommitOffsetsAsync(TransactionalCommit commit, CancellationToken ct)
    {
        caller.Demand(RightTo.RunTransaction, commit.TransactionalId);
        caller.Demand(RightTo.CommitOffsets, commit.Group);
        DemandOnTopics(RightTo.CommitOffsetsOfTopic, commit.Offsets.Select(o => o.Partition));
        return RecordCommitAsync(commit.Group, commit.Member, commit.Offsets, broker.Transactions.CommitOffsetsAsync(commit, ct));
    }

    public Task<ProducerIdentity> EndTransactionAsync(
        string transactionalId, ProducerIdentity producer, bool commits, bool bumpsEpoch, CancellationToken ct)
    {
        caller.Demand(RightTo.RunTransaction, transactionalId);
        return broker.Transactions.EndAsync(transactionalId, producer, commits, bumpsEpoch, ct);
    }

    public Task AbortTransactionAsync(ProducerIdentity producer, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct)
    {
        caller.Demand(RightTo.AbortTransaction);
        string resource = string.Create(CultureInfo.InvariantCulture, $"producer {producer.Id}");
        string details = List([string.Create(CultureInfo.InvariantCulture, $"epoch={producer.Epoch}"), .. partitions.Select(NameOf)]);
        return caller.AuditAsync(
            caller.Describe(AuditAction.AbortTransaction, resource, details), () => broker.Transactions.AbortAsync(producer, partitions, ct));
    }

    public async Task<IReadOnlyList<BrokerErrorCode>> DeleteOffsetsAsync(string group, IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        caller.Demand(RightTo.DeleteOffsets, group);
        DemandOnTopics(RightTo.DeleteOffsetsOfTopic, partitions);
        return await RecordAsync(
            [caller.Admit(caller.Describe(AuditAction.DeleteOffsets, group, List(partitions.Select(NameOf))))],
            broker.Groups.DeleteOffsetsAsync(group, partitions, ct), static (outcomes, _) => OutcomeOf(outcomes));
    }

    /// <summary>Deletes groups. Those that the caller may not delete have the outcome <see cref="BrokerErrorCode.GroupNotAuthorized"/>.</summary>
    public async Task<IReadOnlyList<BrokerErrorCode>> DeleteGroupsAsync(IReadOnlyList<string> groups, CancellationToken ct)
    {
        bool[] isAllowed = [.. groups.Select(group => caller.Check(RightTo.DeleteGroup, group))];
        string[] allowed = [.. groups.Where((_, i) => isAllowed[i])];
        Queue<BrokerErrorCode> outcomes = new(await RecordAsync(
            Array.ConvertAll(allowed, group => caller.Admit(caller.Describe(AuditAction.DeleteGroup, group))),
            broker.Groups.DeleteGroupsAsync(allowed, ct), static (all, i) => all[i]));
        return [.. isAllowed.Select(may => may ? outcomes.Dequeue() : BrokerErrorCode.GroupNotAuthorized)];
    }

    private static string List(IEnumerable<string> parts) => string.Join(", ", parts.Take(200));

    private static IEnumerable<string> Assignments(IEnumerable<KeyValuePair<string, string?>> settings) =>
        settings.Select(s => s.Value is null ? $"reset {s.Key}" : $"{s.Key}={s.Value}");

    // A change has happened if any of its parts has.
    private static BrokerErrorCode OutcomeOf(IReadOnlyList<BrokerErrorCode> parts) =>
        parts.Count == 0 || parts.Contains(BrokerErrorCode.None) ? BrokerErrorCode.None : parts[0];

    private async Task<IReadOnlyList<BrokerErrorCode>> RecordAsync(
        AuditEvent[] changes, Task<IReadOnlyList<BrokerErrorCode>> work, Func<IReadOnlyList<BrokerErrorCode>, int, BrokerErrorCode> outcomeOf)
    {
        await ((Task)work).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        BrokerErrorCode failure = (work.Exception?.InnerException as BrokerException)?.Code ?? BrokerErrorCode.TimedOut;
        await Task.WhenAll(changes.Select((c, i) => caller.RecordAsync(c, work.IsCompletedSuccessfully ? outcomeOf(work.Result, i) : failure)));
        return await work;
    }

    private Task<IReadOnlyList<BrokerErrorCode>> RecordCommitAsync(
        string group, MemberIdentity? member, IReadOnlyList<OffsetCommit> offsets, Task<IReadOnlyList<BrokerErrorCode>> commit)
    {
        return member is null or { Generation: < 0 } && offsets.Count > 0 && caller.Access.Audit.IsEnabled ? RecordAsync() : commit;

        // Consumers that assign their own partitions commit like this too, perhaps after each record.
        async Task<IReadOnlyList<BrokerErrorCode>> RecordAsync()
        {
            BrokerErrorCode outcome = BrokerErrorCode.TimedOut;
            try
            {
                outcome = OutcomeOf(await commit);
                return await commit;
            }
            catch (BrokerException e)
            {
                outcome = e.Code;
                throw;
            }
            finally
            {
                string details = List(offsets.Select(o => $"{NameOf(o.Partition)}={o.Offset}"));
                caller.Access.Audit.RecordFrequent(caller.Describe(AuditAction.SetOffsets, group, details).After(outcome));
            }
        }
    }

    private string NameOf(TopicPartition partition) => $"{broker.Topics.Find(partition.Topic)?.Name}:{partition.Partition}";

    // The balancer would add the partitions for a user who may not.
    private void DemandForSplits(TopicDescription topic, TopicConfig changed)
    {
        if (changed.SplitPartitionsMax > topic.Config.SplitPartitionsMax)
        {
            caller.Demand(RightTo.SplitTopic, topic.Name);
        }
    }

    private void DemandOnTopics(Right right, IEnumerable<TopicPartition> partitions)
    {
        foreach (TopicDescription topic in partitions.Select(p => p.Topic).Distinct().Select(broker.Topics.Find).OfType<TopicDescription>())
        {
            caller.DemandById(right, topic);
        }
    }

    // As in Kafka, one change may overdraw the quota. The next one is refused until the debt is paid.
    public void Spend(int partitions)
    {
        if (caller.DebtOf(QuotaKind.Mutations) is var debt && debt > (IsLenient ? LenientDebtMax : TimeSpan.Zero))
        {
            throw new BrokerException(
                BrokerErrorCode.QuotaExceeded, $"The quota {QuotaKind.Mutations.Name} is used up. Try again in {Math.Ceiling(debt.TotalSeconds)} s.");
        }
        caller.Charge(QuotaKind.Mutations, partitions);
    }
}

internal readonly partial record struct AuditAction
{
    public static AuditAction CreateTopic => Named();
    public static AuditAction DeleteTopic => Named();
    public static AuditAction ChangeTopicSettings => Named();
    public static AuditAction AddPartitions => Named();
    public static AuditAction DeleteRecords => Named();
    public static AuditAction MovePartition => Named();
    public static AuditAction DrainAgent => Named();
    public static AuditAction Rebalance => Named();
    public static AuditAction ChangeClusterSettings => Named();
    public static AuditAction ChangeGroupSettings => Named();
    public static AuditAction SetOffsets => Named();
    public static AuditAction DeleteOffsets => Named();
    public static AuditAction DeleteGroup => Named();
    public static AuditAction AbortTransaction => Named();
    public static AuditAction JoinNode => Named();
    public static AuditAction LeaveNode => Named();
}
