using System.Runtime.CompilerServices;
using StreamHouse.Client.Administration;
using StreamHouse.Client.Async;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client;

/// <summary>
/// Manages topics, groups and offsets, and reports on segments and the server. Calls retry retriable failures until
/// <see cref="StreamHouseClientOptions.CallTimeout"/> has passed, then throw a <see cref="StreamHouseException"/>.
/// </summary>
public sealed class Admin : IAdmin
{
    private readonly RetryingCaller _caller;

    internal Admin(RetryingCaller caller) => _caller = caller;

    /// <inheritdoc/>
    public async Task<TopicInfo> CreateTopicAsync(NewTopic topic, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(topic);
        ThrowIfNoPartitions(topic.Partitions);
        CreateTopicRequest request = new()
        {
            Name = topic.Name,
            Partitions = topic.Partitions ?? 0,
            Durability = Conversions.ToDurability(topic.Durability),
            ValidateOnly = topic.ValidateOnly,
        };
        if (topic.ReplicationFactor is { } factor)
        {
            request.ReplicationFactor = factor;
        }
        request.Configs.Add(topic.Config.ToDictionary());
        CreateTopicResponse created =
            await AboutAsync(topic.Name, _caller.CallAsync(AdminService.CreateTopic, request, isRepeatable: false, ct)).OffContext();
        return Conversions.ToTopic(created.Topic);
    }

    /// <inheritdoc/>
    public async Task<TopicDetails> GetTopicAsync(string topic, CancellationToken ct = default) =>
        Conversions.ToDetails(await AboutAsync(
            topic, _caller.CallAsync(AdminService.GetTopic, new GetTopicRequest { Topic = topic }, isRepeatable: true, ct)).OffContext());

    /// <inheritdoc/>
    public async IAsyncEnumerable<TopicInfo> ListTopicsAsync(string? prefix = null, [EnumeratorCancellation] CancellationToken ct = default)
    {
        ListTopicsRequest request = new() { Prefix = prefix ?? "" };
        do
        {
            ListTopicsResponse page = await _caller.CallAsync(AdminService.ListTopics, request, isRepeatable: true, ct).OffContext();
            foreach (Topic topic in page.Topics)
            {
                yield return Conversions.ToTopic(topic);
            }
            request = new ListTopicsRequest { Prefix = request.Prefix, PageToken = page.NextPageToken };
        }
        while (request.PageToken.Length > 0);
    }

    /// <inheritdoc/>
    public async Task<TopicInfo> AlterTopicAsync(string topic, TopicChanges changes, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(changes);
        ThrowIfNoPartitions(changes.Partitions);
        AlterTopicRequest request = new() { Topic = topic, Partitions = changes.Partitions ?? 0 };
        request.SetConfigs.Add(changes.SetConfig.ToDictionary());
        request.ResetConfigs.Add(changes.ResetConfig);
        return Conversions.ToTopic(
            (await AboutAsync(topic, _caller.CallAsync(AdminService.AlterTopic, request, isRepeatable: true, ct)).OffContext()).Topic);
    }

    /// <inheritdoc/>
    public Task DeleteTopicAsync(string topic, CancellationToken ct = default) => DeletePreviewedAsync(topic, id: null, recordsMax: null, ct);

    /// <summary>Deletes a topic, unless it is another one than a preview has shown, or has more records. Null accepts any.</summary>
    internal Task DeletePreviewedAsync(string topic, Guid? id, long? recordsMax, CancellationToken ct)
    {
        DeleteTopicRequest request = recordsMax is { } max ? new() { RecordsMax = max } : new();
        (request.Topic, request.TopicId) = (topic, $"{id}");
        return AboutAsync(topic, _caller.CallAsync(AdminService.DeleteTopic, request, isRepeatable: false, ct));
    }

    /// <inheritdoc/>
    public Task<IReadOnlyDictionary<int, long>> DeleteRecordsAsync(
        string topic, IReadOnlyDictionary<int, long> beforeOffsets, CancellationToken ct = default) =>
        TrimPreviewedAsync(topic, id: null, beforeOffsets, ct);

    /// <summary>Deletes records, unless the topic is another one than a preview has shown. Null accepts any.</summary>
    internal async Task<IReadOnlyDictionary<int, long>> TrimPreviewedAsync(
        string topic, Guid? id, IReadOnlyDictionary<int, long> beforeOffsets, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(beforeOffsets);
        DeleteRecordsRequest request = new() { Topic = topic, TopicId = $"{id}" };
        foreach ((int partition, long offset) in beforeOffsets)
        {
            request.Partitions.Add(new DeleteRecordsRequest.Types.Partition { Partition_ = partition, BeforeOffset = offset });
        }
        DeleteRecordsResponse response = await AboutAsync(
            topic, _caller.CallAsync(AdminService.DeleteRecords, request, isRepeatable: true, ct)).OffContext();
        return response.Partitions.ToDictionary(partition => partition.Partition_, partition => partition.LogStartOffset);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<OffsetInfo>> ListOffsetsAsync(
        string topic, OffsetSpec offset, IReadOnlyCollection<int>? partitions = null, CancellationToken ct = default)
    {
        (ListOffsetsResponse answer, ReadConsistency level) = await AskOffsetsAsync(topic, offset, partitions, ct).OffContext();
        return [.. answer.Offsets.Select(p => new OffsetInfo(p.Partition, p.Offset, p.TimestampMs, p.LeaderEpoch) { Consistency = level })];
    }

    /// <inheritdoc/>
    public Task CommitGroupOffsetsAsync(string group, IEnumerable<GroupOffset> offsets, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(offsets);
        return CommitAsync(group, offsets.Select(Conversions.ToMessage), ct);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<GroupOffset>> FetchGroupOffsetsAsync(string group, string? topic = null, CancellationToken ct = default)
    {
        FetchGroupOffsetsRequest request = new() { Group = group, Topic = topic ?? "" };
        FetchGroupOffsetsResponse answer = await _caller.CallAsync(AdminService.FetchGroupOffsets, request, isRepeatable: true, ct).OffContext();
        return [.. answer.Offsets.Where(offset => offset.Offset >= 0).Select(Conversions.FromMessage)];
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<TransactionInfo>> ListTransactionsAsync(CancellationToken ct = default) => ListAsync(new ListTransactionsRequest(), ct);

    internal Task<IReadOnlyList<TransactionInfo>> ListUnfinishedTransactionsAsync(CancellationToken ct) =>
        ListAsync(new ListTransactionsRequest { OnlyUnfinished = true }, ct);

    private async Task<IReadOnlyList<TransactionInfo>> ListAsync(ListTransactionsRequest request, CancellationToken ct) =>
        [.. (await _caller.CallAsync(TransactionService.List, request, isRepeatable: true, ct).OffContext()).Transactions.Select(Conversions.ToInfo)];

    /// <inheritdoc/>
    public async Task<TransactionInfo?> DescribeTransactionAsync(string transactionalId, CancellationToken ct = default)
    {
        DescribeTransactionRequest request = new() { TransactionalId = transactionalId };
        DescribeTransactionResponse answer = await _caller.CallAsync(TransactionService.Describe, request, isRepeatable: true, ct).OffContext();
        return answer.Transaction is { } found ? Conversions.ToInfo(found) : null;
    }

    /// <summary>Aborts an open transaction of another producer, so that consumers need not wait for its timeout. Its records are discarded.</summary>
    /// <param name="transaction">The transaction, as it was listed or described.</param>
    /// <exception cref="StreamHouseException"><see cref="StreamHouseErrorCode.InvalidTransactionState"/> if it has ended meanwhile.</exception>
    public Task AbortTransactionAsync(TransactionInfo transaction, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        AbortTransactionRequest request = new()
        {
            TransactionalId = transaction.TransactionalId, StartedMs = transaction.StartedAt?.ToUnixTimeMilliseconds() ?? -1,
        };
        return _caller.CallAsync(TransactionService.Abort, request, isRepeatable: false, ct);
    }

    /// <summary>Lists the settings with which the server that responds has started.</summary>
    public async Task<IReadOnlyList<ServerSettingInfo>> ListServerSettingsAsync(CancellationToken ct = default) =>
    [
        .. (await _caller.CallAsync(InspectionService.ListServerSettings, new ListServerSettingsRequest(), isRepeatable: true, ct).OffContext())
            .Settings
            .Select(s => new ServerSettingInfo(s.Name, s.HasValue ? s.Value : null, s.Source, s.Variable)),
    ];

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> ListGroupsAsync(CancellationToken ct = default) =>
        [.. (await ListConsumerGroupsAsync(ct).OffContext()).Select(g => g.Group)];

    /// <inheritdoc/>
    public async Task<IReadOnlyList<ConsumerGroupInfo>> ListConsumerGroupsAsync(CancellationToken ct = default)
    {
        ListConsumerGroupsResponse answer =
            await _caller.CallAsync(GroupService.List, new ListConsumerGroupsRequest(), isRepeatable: true, ct).OffContext();
        return [.. answer.Groups.Select(GroupConversions.ToInfo)];
    }

    /// <inheritdoc/>
    public async Task<ConsumerGroupDetails> DescribeGroupAsync(string group, CancellationToken ct = default) =>
        GroupConversions.ToDetails(
            await _caller.CallAsync(GroupService.Describe, new DescribeGroupRequest { Group = group }, isRepeatable: true, ct).OffContext());

    /// <inheritdoc/>
    public Task DeleteGroupAsync(string group, CancellationToken ct = default) =>
        _caller.CallAsync(GroupService.Delete, new DeleteGroupRequest { Group = group }, isRepeatable: false, ct);

    /// <inheritdoc/>
    public async IAsyncEnumerable<SegmentInfo> ListSegmentsAsync(
        string topic, int? partition = null, long fromOffset = 0, [EnumeratorCancellation] CancellationToken ct = default)
    {
        string token = "";
        do
        {
            ListSegmentsRequest request = new() { Topic = topic, FromOffset = fromOffset, PageToken = token };
            if (partition is { } only)
            {
                request.Partition = only;
            }
            ListSegmentsResponse page = await AboutAsync(
                topic, _caller.CallAsync(AdminService.ListSegments, request, isRepeatable: true, ct)).OffContext();
            foreach (Segment segment in page.Segments)
            {
                yield return Conversions.ToSegment(segment);
            }
            token = page.NextPageToken;
        }
        while (token.Length > 0);
    }

    /// <inheritdoc/>
    public async Task<long> CopyObjectAsync(string key, Stream destination, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        long position = 0;
        while (true)
        {
            ReadObjectRequest request = new() { Key = key, Position = position };
            ReadOnlyMemory<byte> part = (await _caller.CallAsync(AdminService.ReadObject, request, isRepeatable: true, ct).OffContext()).Data.Memory;
            if (part.IsEmpty)
            {
                return position;
            }
            await destination.WriteAsync(part, ct).OffContext();
            position += part.Length;
        }
    }

    /// <inheritdoc/>
    public async Task<CostInfo> GetCostAsync(int hours = 24, CancellationToken ct = default) =>
        Conversions.ToCost(await _caller.CallAsync(AdminService.GetCost, new GetCostRequest { Hours = hours }, isRepeatable: true, ct).OffContext());

    /// <inheritdoc/>
    public async Task<ServerStatus> GetStatusAsync(CancellationToken ct = default) =>
        Conversions.ToStatus(await _caller.CallAsync(AdminService.GetStatus, new GetStatusRequest(), isRepeatable: true, ct).OffContext());

    /// <inheritdoc/>
    public async Task<ClusterInfo> DescribeClusterAsync(CancellationToken ct = default) =>
        ClusterConversions.ToCluster(
            await _caller.CallAsync(ClusterService.Describe, new DescribeClusterRequest(), isRepeatable: true, ct).OffContext());

    /// <inheritdoc/>
    public async Task<AgentInfo> DescribeAgentAsync(string agentId, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(agentId);
        DescribeClusterRequest request = new() { AgentId = agentId };
        return ClusterConversions.ToCluster(
            await _caller.CallAsync(ClusterService.Describe, request, isRepeatable: true, ct).OffContext()).Agents[0];
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<PartitionAssignment> ListAssignmentsAsync(
        string? topic = null, string? agentId = null, AssignmentState? state = null, [EnumeratorCancellation] CancellationToken ct = default)
    {
        string token = "";
        do
        {
            ListAssignmentsRequest request = new()
            {
                Topic = topic ?? "", AgentId = agentId ?? "", State = (Rpc.V1.AssignmentState)state.GetValueOrDefault(), PageToken = token,
            };
            Task<ListAssignmentsResponse> call = _caller.CallAsync(ClusterService.ListAssignments, request, isRepeatable: true, ct);
            ListAssignmentsResponse page = await (topic is null ? call : AboutAsync(topic, call)).OffContext();
            foreach (Rpc.V1.PartitionAssignment assignment in page.Assignments)
            {
                yield return ClusterConversions.ToAssignment(assignment);
            }
            token = page.NextPageToken;
        }
        while (token.Length > 0);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<ClusterEvent> WatchClusterAsync(CancellationToken ct = default) => _caller.WatchClusterAsync(ct);

    /// <inheritdoc/>
    public Task DrainAgentAsync(string agentId, bool undo = false, CancellationToken ct = default) =>
        _caller.CallAsync(ClusterService.DrainAgent, new DrainAgentRequest { AgentId = agentId, Undo = undo }, isRepeatable: true, ct);

    /// <inheritdoc/>
    public Task MovePartitionAsync(TopicPartition partition, string? agentId, CancellationToken ct = default)
    {
        MovePartitionRequest request = new()
        {
            Partition = new PartitionName { Topic = partition.Topic, Partition = partition.Partition }, AgentId = agentId ?? "",
        };
        return AboutAsync(partition.Topic, _caller.CallAsync(ClusterService.MovePartition, request, isRepeatable: true, ct));
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<PartitionMove>> RebalanceAsync(bool dryRun = false, CancellationToken ct = default) =>
        ClusterConversions.ToMoves(
            await _caller.CallAsync(ClusterService.Rebalance, new RebalanceRequest { DryRun = dryRun }, isRepeatable: true, ct).OffContext());

    /// <inheritdoc/>
    public async Task<IReadOnlyList<ClusterSetting>> ListClusterSettingsAsync(CancellationToken ct = default) =>
        ClusterConversions.ToSettings(
            await _caller.CallAsync(ClusterService.ListSettings, new ListSettingsRequest(), isRepeatable: true, ct).OffContext());

    /// <inheritdoc/>
    public Task ChangeClusterSettingsAsync(IReadOnlyDictionary<string, string?> changes, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(changes);
        ChangeSettingsRequest request = new();
        request.Unset.Add(changes.Where(c => c.Value is null).Select(c => c.Key));
        foreach ((string name, string? value) in changes.Where(c => c.Value is not null))
        {
            request.Set.Add(name, value!);
        }
        return _caller.CallAsync(ClusterService.ChangeSettings, request, isRepeatable: true, ct);
    }

    /// <summary>Says whether a Kafka Streams application may read a split topic below its split offsets, out of order. Its group need not exist.</summary>
    public Task AllowUnorderedSplitsAsync(string group, bool isAllowed, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(group);
        ChangeSettingsRequest request = new() { Group = group, Set = { ["streamhouse.split.allow.unordered"] = isAllowed ? "true" : "false" } };
        return _caller.CallAsync(ClusterService.ChangeSettings, request, isRepeatable: true, ct);
    }

    internal async Task<(ListOffsetsResponse Answer, ReadConsistency Reached)> AskOffsetsAsync(
        string topic, OffsetSpec offset, IReadOnlyCollection<int>? partitions, CancellationToken ct)
    {
        ListOffsetsRequest request = new()
        {
            Topic = topic, Kind = offset.Kind, TimestampMs = offset.TimestampMs, Consistency = Conversions.ToConsistency(offset.Consistency),
            Stable = offset.IsStable,
        };
        request.Partitions.Add(partitions ?? []);
        ListOffsetsResponse answer =
            await AboutAsync(topic, _caller.CallAsync(AdminService.ListOffsets, request, isRepeatable: true, ct)).OffContext();
        return (answer, Conversions.ToReached(answer.Consistency));
    }

    internal Task CommitAsync(string group, IEnumerable<Rpc.V1.GroupOffset> offsets, CancellationToken ct) => _caller.CallAsync(
        AdminService.CommitGroupOffsets, new CommitGroupOffsetsRequest { Group = group, Offsets = { offsets } }, isRepeatable: true, ct);

    /// <summary>Returns a group's committed offsets in a topic. Those that are pending in a transaction are marked as unstable.</summary>
    internal Task<FetchGroupOffsetsResponse> FetchStableOffsetsAsync(string group, string topic, CancellationToken ct)
    {
        FetchGroupOffsetsRequest request = new() { Group = group, Topic = topic, RequireStable = true };
        return _caller.CallAsync(AdminService.FetchGroupOffsets, request, isRepeatable: true, ct);
    }

    /// <summary>Names the topic in the errors of a call.</summary>
    internal static async Task<T> AboutAsync<T>(string topic, Task<T> call)
    {
        try
        {
            return await call.OffContext();
        }
        catch (StreamHouseException e)
        {
            e.About(topic);
            throw;
        }
    }

    // In the requests, 0 means the server's default or no change. A caller that passes 0 wants neither.
    private static void ThrowIfNoPartitions(int? partitions) => ArgumentOutOfRangeException.ThrowIfLessThan(partitions ?? 1, 1, nameof(partitions));

    /// <summary>Asks whether the server accepts records. Unlike <see cref="GetStatusAsync"/>, it needs no right.</summary>
    internal async Task<bool> IsServerReadyAsync(CancellationToken ct) =>
        !(await _caller.CallAsync(AdminService.GetStatus, new GetStatusRequest { WithoutUsage = true }, isRepeatable: true, ct).OffContext())
            .IsUnavailable;
}
