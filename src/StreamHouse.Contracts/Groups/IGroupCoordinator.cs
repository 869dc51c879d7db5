using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Groups;

/// <summary>
/// Consumer groups: their members, generations and committed offsets. The rules are those of Kafka's classic protocol and of its consumer
/// protocol (KIP-848). Results that tell a member what to do next carry their error; all other methods throw <see cref="BrokerException"/>.
/// </summary>
/// <remarks>
/// In a cluster, a process coordinates only some groups. For the others it returns <see cref="BrokerErrorCode.NotLeader"/>; clients must send the
/// request to the coordinator. It returns <see cref="BrokerErrorCode.Overloaded"/> while it loads groups that it has taken over.
/// <para/>
/// Every method copies what it needs from its request before it first returns, so callers may reuse the buffers behind metadata and assignments. Call
/// in arrival order, because a group's commits are stored in the order of the calls.
/// </remarks>
public interface IGroupCoordinator
{
    /// <summary>
    /// Joins or rejoins a group. Waits until the next generation is decided: when all members have joined, or when the rebalance timeout has removed
    /// the rest. A caller that stops waiting may repeat the request.
    /// </summary>
    /// <param name="request">The member and the group.</param>
    /// <param name="ct">Ends the wait. A member whose id no client knows is removed; others stay until their session expires.</param>
    Task<JoinResult> JoinAsync(JoinRequest request, CancellationToken ct);

    /// <summary>Returns a member's assignment in a generation. The leader sends the assignments of all members; the others wait for them.</summary>
    /// <param name="request">The member, and the leader's assignments.</param>
    /// <param name="ct">Ends the wait. The member stays in the group.</param>
    Task<SyncResult> SyncAsync(SyncRequest request, CancellationToken ct);

    /// <summary>Extends a member's session.</summary>
    /// <returns>
    /// <see cref="BrokerErrorCode.RebalanceInProgress"/> if the member must rejoin. <see cref="BrokerErrorCode.UnknownMember"/>,
    /// <see cref="BrokerErrorCode.IllegalGeneration"/> or <see cref="BrokerErrorCode.FencedInstance"/> if it is no longer a member.
    /// </returns>
    ValueTask<BrokerErrorCode> HeartbeatAsync(string group, MemberIdentity member, CancellationToken ct);

    /// <summary>
    /// Completes with true when a classic group's next rebalance begins, and with false if this process cannot tell. It may never complete.
    /// </summary>
    Task<bool> NextRebalanceAsync(string group) => Task.FromResult(false);

    /// <summary>Serves a member whose partitions the server assigns. The group is stored before the member learns of a change.</summary>
    /// <param name="request">The member and the group.</param>
    /// <param name="ct">Ends the wait. The request still takes effect.</param>
    Task<MemberHeartbeatResult> MemberHeartbeatAsync(MemberHeartbeat request, CancellationToken ct);

    /// <summary>
    /// Serves a member of a share group, and creates the queues of its topics. The member gets all their partitions. A consumer group refuses it
    /// with <see cref="BrokerErrorCode.GroupNotFound"/>.
    /// </summary>
    /// <param name="request">The member and the group. Only the ids, the epoch, the rack, the client and the topics' names count.</param>
    /// <param name="ct">Ends the wait. The request still takes effect.</param>
    Task<MemberHeartbeatResult> ShareHeartbeatAsync(MemberHeartbeat request, CancellationToken ct);

    /// <summary>Checks the epoch of a member of the consumer protocol. Classic members and classic groups always pass.</summary>
    /// <returns>None, <see cref="BrokerErrorCode.UnknownMember"/>, or <see cref="BrokerErrorCode.IllegalGeneration"/> for a stale epoch.</returns>
    Task<BrokerErrorCode> CheckEpochAsync(string group, MemberIdentity member, CancellationToken ct);

    /// <summary>Removes members from a group.</summary>
    /// <param name="group">The group id.</param>
    /// <param name="members">The members to remove.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <returns>The outcome for each member, in order.</returns>
    ValueTask<LeaveResult> LeaveAsync(string group, IReadOnlyList<LeavingMember> members, CancellationToken ct);

    /// <summary>Commits offsets. They are durable when the task completes.</summary>
    /// <param name="group">The group id.</param>
    /// <param name="member">
    /// The member that commits. Null, or a generation below 0, commits without membership. Only an empty group allows that: for a reset, or for a
    /// reader that assigns its own partitions.
    /// </param>
    /// <param name="offsets">The offsets to store.</param>
    /// <param name="ct">Ends the wait. The commit continues.</param>
    /// <returns>
    /// The outcome for each offset, in order. An error of the whole request (membership, limits, storage) is repeated for every offset. A member of a
    /// group that no longer exists gets <see cref="BrokerErrorCode.GroupNotFound"/>.
    /// </returns>
    Task<IReadOnlyList<BrokerErrorCode>> CommitOffsetsAsync(string group, MemberIdentity? member, IReadOnlyList<OffsetCommit> offsets, CancellationToken ct);

    /// <summary>Whether a call for a group may block its thread now, for example while partitions are being assigned. This is only a hint.</summary>
    bool IsBusy(string group) => true;

    /// <summary>
    /// Like <see cref="CommitOffsetsAsync"/>, but the offsets take effect only if a transaction commits. A caller without membership is not checked.
    /// Front ends call <see cref="Transactions.ITransactionCoordinator.CommitOffsetsAsync"/> instead.
    /// </summary>
    Task<IReadOnlyList<BrokerErrorCode>> StageOffsetsAsync(
        string group, MemberIdentity? member, IReadOnlyList<OffsetCommit> offsets, StagingTransaction transaction, CancellationToken ct);

    /// <summary>
    /// Changes offsets of a group without members, all of them or none. No other write comes between the comparison and the change. If all offsets
    /// already have their new values, the call succeeds, so a caller may repeat it after a lost response.
    /// </summary>
    /// <param name="group">The group id.</param>
    /// <param name="swaps">The changes, at most one for each partition.</param>
    /// <param name="ct">Ends the wait. The change continues.</param>
    /// <returns>None, <see cref="BrokerErrorCode.OffsetsChanged"/>, <see cref="BrokerErrorCode.GroupNotEmpty"/>, or an error of a commit.</returns>
    Task<BrokerErrorCode> SwapOffsetsAsync(string group, IReadOnlyList<OffsetSwap> swaps, CancellationToken ct);

    /// <summary>Returns committed offsets of live topics, including every commit accepted before the call. An unknown group has none.</summary>
    /// <param name="group">The group id.</param>
    /// <param name="partitions">
    /// The partitions to look up, or null for all. Partitions without a committed offset are missing from the result.
    /// </param>
    /// <param name="ct">Ends the wait.</param>
    Task<IReadOnlyList<GroupOffset>> FetchOffsetsAsync(string group, IReadOnlyCollection<TopicPartition>? partitions, CancellationToken ct);

    /// <summary>Deletes committed offsets, including commits accepted before the call. Offsets of subscribed topics are refused.</summary>
    /// <param name="group">The group id.</param>
    /// <param name="partitions">The partitions whose offsets to delete.</param>
    /// <param name="ct">Ends the wait until the deletion starts. A started deletion continues.</param>
    /// <returns>
    /// The outcome for each partition, in order: <see cref="BrokerErrorCode.None"/> (also if nothing was committed),
    /// <see cref="BrokerErrorCode.GroupSubscribedToTopic"/>, <see cref="BrokerErrorCode.UnknownTopic"/> or <see cref="BrokerErrorCode.UnknownPartition"/>.
    /// If a member's subscription cannot be read, all topics count as subscribed.
    /// </returns>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.GroupNotFound"/>, or <see cref="BrokerErrorCode.GroupNotEmpty"/> if the group has members that are not consumers.
    /// </exception>
    Task<IReadOnlyList<BrokerErrorCode>> DeleteOffsetsAsync(string group, IReadOnlyList<TopicPartition> partitions, CancellationToken ct);

    /// <summary>Describes a group and its members. An unknown group is <see cref="GroupState.Dead"/>.</summary>
    Task<GroupDescription> DescribeAsync(string group, CancellationToken ct);

    /// <summary>
    /// Lists the groups that this process coordinates and that have members or committed offsets, or recently had some. Ordered by id.
    /// </summary>
    /// <param name="filter">Selects groups.</param>
    /// <param name="ct">Ends the wait.</param>
    Task<IReadOnlyList<GroupListing>> ListAsync(GroupFilter filter, CancellationToken ct);

    /// <summary>
    /// Deletes groups without members, including everything accepted for them before the call. Joins and commits that arrive later follow the
    /// deletion.
    /// </summary>
    /// <param name="groups">The group ids.</param>
    /// <param name="ct">Stops before the next group. A started deletion continues.</param>
    /// <returns>
    /// The outcome for each group, in order: none, <see cref="BrokerErrorCode.GroupNotEmpty"/> or <see cref="BrokerErrorCode.GroupNotFound"/>.
    /// </returns>
    Task<IReadOnlyList<BrokerErrorCode>> DeleteGroupsAsync(IReadOnlyList<string> groups, CancellationToken ct);

    /// <summary>
    /// The shard that a group belongs to. Its leader coordinates the group. Null for a unified server, which coordinates all groups, and for a
    /// process that has not joined its cluster yet.
    /// </summary>
    TopicPartition? ShardOf(string group);

    /// <summary>Returns a message for an error of a group. If another server coordinates the group, the message names it.</summary>
    string Explain(string group, BrokerErrorCode error);
}
