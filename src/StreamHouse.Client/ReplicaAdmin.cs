using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using StreamHouse.Client.Administration;
using StreamHouse.Client.Async;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client;

/// <summary>
/// Shows, moves and recovers the replicas of quorum topics. Other topics get <see cref="StreamHouseErrorCode.InvalidRequest"/>. A move continues
/// after its call has returned, and <see cref="DescribeAsync"/> shows its progress. Calls retry like those of <see cref="Admin"/>.
/// A call that lowers a replication factor logs a warning.
/// </summary>
public sealed partial class ReplicaAdmin
{
    private const int PageSizeMax = 1000;

    private readonly RetryingCaller _caller;
    private readonly ILogger _log;

    internal ReplicaAdmin(RetryingCaller caller, ILogger log) => (_caller, _log) = (caller, log);

    /// <summary>Describes one partition.</summary>
    public async Task<ReplicatedPartition> DescribeAsync(TopicPartition partition, CancellationToken ct = default) =>
        (await GetPageAsync(new ReplicaQuery(partition.Topic, partition.Partition), 0, 1, ct).OffContext()).Partitions is [var found]
            ? found
            : throw new StreamHouseException(StreamHouseErrorCode.UnknownPartition, $"The server knows no replicas of {partition}.");

    /// <summary>Lists partitions by topic name and number. Beyond 1,000, it can miss or repeat some if the selection changes meanwhile.</summary>
    public async IAsyncEnumerable<ReplicatedPartition> ListAsync(ReplicaQuery query, [EnumeratorCancellation] CancellationToken ct = default)
    {
        for (int skip = 0, total = 1; skip < total; skip += PageSizeMax)
        {
            ReplicaPage page = await GetPageAsync(query, skip, PageSizeMax, ct).OffContext();
            total = page.Total;
            foreach (ReplicatedPartition partition in page.Partitions)
            {
                yield return partition;
            }
        }
    }

    /// <summary>Returns a page of 1 to 1,000 partitions.</summary>
    public async Task<ReplicaPage> GetPageAsync(ReplicaQuery query, int skip, int limit, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        ListReplicasRequest request = new()
        {
            Topic = query.Topic ?? "", Filter = (ListReplicasRequest.Types.Filter)query.Filter, Skip = skip, Limit = limit, Search = query.Search,
        };
        if (query.Partition is { } number)
        {
            request.Partition = number;
        }
        return ClusterConversions.ToReplicas(await _caller.CallAsync(ReplicaService.ListReplicas, request, isRepeatable: true, ct).OffContext());
    }

    /// <summary>Starts to move a partition to 1 to 5 agents, or replaces the target of its move. The first agent is the preferred leader.</summary>
    /// <exception cref="StreamHouseException"><see cref="StreamHouseErrorCode.InvalidReplicaAssignment"/> for an unknown agent.</exception>
    public Task MoveAsync(TopicPartition partition, IEnumerable<string> agents, CancellationToken ct = default)
    {
        MoveReplicasRequest request = new() { Topic = partition.Topic, Partition = partition.Partition, Agents = { agents } };
        return WatchAsync(partition, _caller.CallAsync(ReplicaService.MoveReplicas, request, isRepeatable: true, ct));
    }

    /// <summary>Returns a migrating partition to its former replicas.</summary>
    /// <exception cref="StreamHouseException"><see cref="StreamHouseErrorCode.NoMoveInProgress"/> if it does not move.</exception>
    public Task CancelMoveAsync(TopicPartition partition, CancellationToken ct = default) =>
        WatchAsync(partition, _caller.CallAsync(ReplicaService.CancelMove, Undo(partition), isRepeatable: false, ct));

    /// <summary>Like <see cref="CancelMoveAsync"/>, but also reverses the last move after its end.</summary>
    /// <exception cref="StreamHouseException"><see cref="StreamHouseErrorCode.NoMoveInProgress"/> if it has never moved.</exception>
    public Task RollBackAsync(TopicPartition partition, CancellationToken ct = default) =>
        WatchAsync(partition, _caller.CallAsync(ReplicaService.RollBackMove, Undo(partition), isRepeatable: false, ct));

    /// <summary>Starts the moves that give all partitions of a topic a replication factor.</summary>
    /// <returns>The factor in force. An even one is raised by one if there are enough agents.</returns>
    public async Task<int> SetFactorAsync(string topic, int factor, CancellationToken ct = default)
    {
        SetReplicationFactorRequest request = new() { Topic = topic, ReplicationFactor = factor };
        SetReplicationFactorResponse response =
            await _caller.CallAsync(ReplicaService.SetReplicationFactor, request, isRepeatable: true, ct).OffContext();
        Warn(topic, response.Warning);
        return response.ReplicationFactor;
    }

    /// <summary>Says what <see cref="SetFactorAsync"/> would do, and changes nothing. It does not check the factor.</summary>
    /// <returns>The highest factor among the topic's partitions now, and the factor that all would get.</returns>
    public async Task<(int Present, int Next)> PreviewFactorAsync(string topic, int factor, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        int present = 0;
        await foreach (ReplicatedPartition partition in ListAsync(new ReplicaQuery(topic), ct).OffContext())
        {
            present = Math.Max(present, partition.Factor);
        }
        bool isRaised = factor > 0 && factor % 2 == 0 && (await GetPageAsync(new ReplicaQuery(topic), 0, 1, ct).OffContext()).Agents.Count > factor;
        return (present, isRaised ? factor + 1 : factor);
    }

    /// <summary>Makes the first replica the leader: of one partition, of those of a topic, or of all.</summary>
    /// <returns>The partitions whose first replica did not lead before.</returns>
    public async Task<IReadOnlyList<LeaderElection>> ElectPreferredAsync(string? topic = null, int? partition = null, CancellationToken ct = default)
    {
        ElectLeadersRequest request = new() { Topic = topic ?? "" };
        if (partition is { } number)
        {
            request.Partition = number;
        }
        ElectLeadersResponse response = await _caller.CallAsync(ReplicaService.ElectLeaders, request, isRepeatable: true, ct).OffContext();
        return [.. response.Elections.Select(ClusterConversions.ToElection)];
    }

    /// <summary>Founds a partition again after the loss of its majority. Acknowledged records can be lost. A dry run changes nothing.</summary>
    /// <exception cref="StreamHouseException"><see cref="StreamHouseErrorCode.ElectionNotNeeded"/> if it can get a leader by itself.</exception>
    public Task<RecoveryInfo> RecoverAsync(TopicPartition partition, bool dryRun, CancellationToken ct = default) =>
        RecoverAsync(partition, dryRun, endOffsetMin: 0, ct);

    /// <summary>Fails if the partition would end below <paramref name="endOffsetMin"/>.</summary>
    internal async Task<RecoveryInfo> RecoverAsync(TopicPartition partition, bool dryRun, long endOffsetMin, CancellationToken ct)
    {
        RecoverPartitionRequest request = new()
        {
            Topic = partition.Topic, Partition = partition.Partition, Execute = !dryRun, EndOffsetMin = endOffsetMin,
        };
        return ClusterConversions.ToRecovery(
            partition, await _caller.CallAsync(ReplicaService.RecoverPartition, request, isRepeatable: dryRun, ct).OffContext());
    }

    private static UndoMoveRequest Undo(TopicPartition partition) => new() { Topic = partition.Topic, Partition = partition.Partition };

    [LoggerMessage(1, LogLevel.Warning, "{Subject}: {Warning}")]
    private static partial void FactorFalls(ILogger logger, string subject, string warning);

    private async Task WatchAsync(TopicPartition partition, Task<ReplicaMoveResponse> call) =>
        Warn($"{partition}", (await call.OffContext()).Warning);

    private void Warn(string subject, string warning)
    {
        if (warning.Length > 0)
        {
            FactorFalls(_log, subject, warning);
        }
    }
}
