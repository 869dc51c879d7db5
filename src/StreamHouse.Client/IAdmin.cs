namespace StreamHouse.Client;

/// <summary>The operations of <see cref="Admin"/>, for code that tests replace with a fake.</summary>
public interface IAdmin
{
    /// <summary>Creates a topic, which is ready for use when the task completes.</summary>
    /// <exception cref="StreamHouseException"><see cref="StreamHouseErrorCode.TopicAlreadyExists"/> and others.</exception>
    Task<TopicInfo> CreateTopicAsync(NewTopic topic, CancellationToken ct = default);

    /// <summary>Describes a topic and its partitions.</summary>
    /// <exception cref="StreamHouseException"><see cref="StreamHouseErrorCode.UnknownTopic"/> and others.</exception>
    Task<TopicDetails> GetTopicAsync(string topic, CancellationToken ct = default);

    /// <summary>Lists topics by name. Requests further pages as the enumeration needs them.</summary>
    /// <param name="prefix">Lists only names with this prefix; null lists all.</param>
    /// <param name="ct">Cancels the enumeration.</param>
    IAsyncEnumerable<TopicInfo> ListTopicsAsync(string? prefix = null, CancellationToken ct = default);

    /// <summary>Changes a topic's settings or adds partitions.</summary>
    Task<TopicInfo> AlterTopicAsync(string topic, TopicChanges changes, CancellationToken ct = default);

    /// <summary>Deletes a topic and its records.</summary>
    Task DeleteTopicAsync(string topic, CancellationToken ct = default);

    /// <summary>Deletes the oldest records of partitions.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="beforeOffsets">For each partition, the offset below which records are deleted. -1 deletes all records.</param>
    /// <param name="ct">Cancels the request. The server may still delete records.</param>
    /// <returns>The first offset that can still be read in each partition.</returns>
    /// <exception cref="StreamHouseException">The deletion failed in at least one partition.</exception>
    Task<IReadOnlyDictionary<int, long>> DeleteRecordsAsync(
        string topic, IReadOnlyDictionary<int, long> beforeOffsets, CancellationToken ct = default);

    /// <summary>Looks up one offset in each partition of a topic.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="offset">The offset to look up.</param>
    /// <param name="partitions">The partitions to search; null searches all.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <exception cref="StreamHouseException">The lookup failed in at least one partition.</exception>
    Task<IReadOnlyList<OffsetInfo>> ListOffsetsAsync(
        string topic, OffsetSpec offset, IReadOnlyCollection<int>? partitions = null, CancellationToken ct = default);

    /// <summary>Commits offsets for a consumer group without members. They are durable when the task completes.</summary>
    /// <exception cref="StreamHouseException"><see cref="StreamHouseErrorCode.GroupNotEmpty"/> while the group has members, and others.</exception>
    Task CommitGroupOffsetsAsync(string group, IEnumerable<GroupOffset> offsets, CancellationToken ct = default);

    /// <summary>Returns the committed offsets of a consumer group. Partitions without a committed offset are omitted.</summary>
    /// <param name="group">The group.</param>
    /// <param name="topic">Returns only offsets of this topic; null returns all.</param>
    /// <param name="ct">Cancels the call.</param>
    Task<IReadOnlyList<GroupOffset>> FetchGroupOffsetsAsync(string group, string? topic = null, CancellationToken ct = default);

    /// <summary>Lists the consumer groups that have committed offsets.</summary>
    Task<IReadOnlyList<string>> ListGroupsAsync(CancellationToken ct = default);

    /// <summary>Lists the consumer groups that have members or committed offsets, by name.</summary>
    Task<IReadOnlyList<ConsumerGroupInfo>> ListConsumerGroupsAsync(CancellationToken ct = default);

    /// <summary>Describes a consumer group and its members.</summary>
    /// <exception cref="StreamHouseException"><see cref="StreamHouseErrorCode.GroupNotFound"/> and others.</exception>
    Task<ConsumerGroupDetails> DescribeGroupAsync(string group, CancellationToken ct = default);

    /// <summary>Deletes a consumer group and its committed offsets.</summary>
    /// <exception cref="StreamHouseException">
    /// <see cref="StreamHouseErrorCode.GroupNotFound"/>, <see cref="StreamHouseErrorCode.GroupNotEmpty"/> while the group has members, and others.
    /// </exception>
    Task DeleteGroupAsync(string group, CancellationToken ct = default);

    /// <summary>Reports what each topic costs, on all servers of the agent group together.</summary>
    /// <param name="hours">Full hours to count besides the current one: 1 to 744.</param>
    /// <param name="ct">Cancels the call.</param>
    Task<CostInfo> GetCostAsync(int hours = 24, CancellationToken ct = default);

    /// <summary>Lists the slices of objects that hold a topic's records, by partition and offset.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="partition">Lists only this partition; null lists all.</param>
    /// <param name="fromOffset">Lists only slices that end above this offset.</param>
    /// <param name="ct">Cancels the enumeration.</param>
    IAsyncEnumerable<SegmentInfo> ListSegmentsAsync(
        string topic, int? partition = null, long fromOffset = 0, CancellationToken ct = default);

    /// <summary>Describes the server.</summary>
    Task<ServerStatus> GetStatusAsync(CancellationToken ct = default);

    /// <summary>Describes the agents of the cluster, and the partitions without a leader.</summary>
    Task<ClusterInfo> DescribeClusterAsync(CancellationToken ct = default);

    /// <summary>Describes an agent and the partitions that it leads.</summary>
    /// <exception cref="StreamHouseException">There is no running agent with this id.</exception>
    Task<AgentInfo> DescribeAgentAsync(string agentId, CancellationToken ct = default);

    /// <summary>Lists partitions with their leaders and states, by topic name and number. A filter that is null selects all.</summary>
    /// <param name="topic">Selects the partitions of this topic.</param>
    /// <param name="agentId">Selects the partitions that this agent leads now or will lead next.</param>
    /// <param name="state">Selects the partitions in this state.</param>
    /// <param name="ct">Cancels the enumeration.</param>
    IAsyncEnumerable<PartitionAssignment> ListAssignmentsAsync(
        string? topic = null, string? agentId = null, AssignmentState? state = null, CancellationToken ct = default);

    /// <summary>
    /// Returns all agents, then their joins, losses and changes of health, until it is cancelled. If its server goes away, it retries without a
    /// time limit, and then reports what has changed in between.
    /// </summary>
    IAsyncEnumerable<ClusterEvent> WatchClusterAsync(CancellationToken ct = default);

    /// <summary>Tells an agent to hand its partitions to others.</summary>
    /// <param name="agentId">The agent.</param>
    /// <param name="undo">Lets the agent take partitions again.</param>
    /// <param name="ct">Cancels the call.</param>
    Task DrainAgentAsync(string agentId, bool undo = false, CancellationToken ct = default);

    /// <summary>Moves a partition. The task completes when the agent leads the partition.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="agentId">The agent. If null, the cluster chooses the agent again.</param>
    /// <param name="ct">Cancels the wait.</param>
    Task MovePartitionAsync(TopicPartition partition, string? agentId, CancellationToken ct = default);

    /// <summary>Undoes all calls of <see cref="MovePartitionAsync"/>, so that the partitions are spread evenly again.</summary>
    /// <param name="dryRun">Returns what would move, but changes nothing.</param>
    /// <param name="ct">Cancels the call.</param>
    Task<IReadOnlyList<PartitionMove>> RebalanceAsync(bool dryRun = false, CancellationToken ct = default);

    /// <summary>Lists all settings that a cluster can have, by name.</summary>
    Task<IReadOnlyList<ClusterSetting>> ListClusterSettingsAsync(CancellationToken ct = default);

    /// <summary>Changes settings of the whole cluster, all of them or none. Every server follows within two seconds.</summary>
    /// <param name="changes">The values by name. A null value removes a setting, so that each server uses its own configuration.</param>
    /// <param name="ct">Cancels the call.</param>
    Task ChangeClusterSettingsAsync(IReadOnlyDictionary<string, string?> changes, CancellationToken ct = default);

    /// <summary>Copies a segment from the server's object store to a stream.</summary>
    /// <param name="key">The <see cref="SegmentInfo.ObjectKey"/>.</param>
    /// <param name="destination">Receives the bytes.</param>
    /// <param name="ct">Cancels the copy.</param>
    /// <returns>The size of the object. 0 if it does not exist.</returns>
    Task<long> CopyObjectAsync(string key, Stream destination, CancellationToken ct = default);

    /// <summary>Lists the transactional ids with their last transactions, without the partitions. Ordered by id.</summary>
    Task<IReadOnlyList<TransactionInfo>> ListTransactionsAsync(CancellationToken ct = default);

    /// <summary>Describes a transactional id and its last transaction. Null if the id is unknown.</summary>
    Task<TransactionInfo?> DescribeTransactionAsync(string transactionalId, CancellationToken ct = default);
}
