using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Cluster;

/// <summary>Shows and changes which processes of the cluster lead which partitions.</summary>
public interface IClusterAdmin
{
    /// <summary>Describes the processes and the partitions that have no leader.</summary>
    Task<ClusterReport> DescribeAsync(CancellationToken ct);

    /// <summary>Counts what the processes lead. Reads memory only, so it works while the metadata does not respond.</summary>
    ClusterSummary Summarize();

    /// <summary>Returns the changes that this process has seen. Reads memory only.</summary>
    Timeline ReadTimeline();

    /// <summary>Lists partitions with their leaders and states.</summary>
    /// <exception cref="BrokerException">The query is invalid, or the metadata did not respond.</exception>
    Task<AssignmentPage> ListAssignmentsAsync(AssignmentQuery query, CancellationToken ct);

    /// <summary>
    /// Follows the processes until it is cancelled. The first list has all of them. Then a list of changes follows about once a second, even if it
    /// is empty. A slow reader gets the difference to its last list, so nothing queues up.
    /// </summary>
    IAsyncEnumerable<IReadOnlyList<ClusterEvent>> WatchAsync(CancellationToken ct);

    /// <summary>Tells an agent to hand its partitions to others, or to take partitions again. Returns when the change is stored.</summary>
    /// <exception cref="BrokerException">The agent does not run.</exception>
    Task SetDrainingAsync(string agentId, bool draining, CancellationToken ct);

    /// <summary>Makes an agent lead a partition from now on. Returns when the agent leads it.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="agentId">The agent. If null, the cluster chooses the agent again.</param>
    /// <param name="ct">Cancels the wait. The partition moves nevertheless.</param>
    /// <exception cref="BrokerException">The agent does not run, is draining or serves another agent group; or the partition has not moved yet.</exception>
    Task MoveAsync(TopicPartition partition, string? agentId, CancellationToken ct);

    /// <summary>Undoes all calls of <see cref="MoveAsync"/>, so that the partitions are spread evenly again.</summary>
    /// <param name="dryRun">Returns what would move, but changes nothing.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <returns>The partitions that move.</returns>
    Task<IReadOnlyList<Client.PartitionMove>> RebalanceAsync(bool dryRun, CancellationToken ct);
}
