using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Links.Connections;
using StreamHouse.Links.Settings;

namespace StreamHouse.Links.Questions;

/// <summary>Asks a broker about consumer groups. Results contain the error, because the caller retries some at another broker.</summary>
internal static class GroupQuestions
{
    public static async Task<(KafkaErrorCode Error, SourceAddress? Address)> FindCoordinatorAsync(
        this SourceConnection connection, string group, CancellationToken ct)
    {
        FindCoordinatorResponse response = await connection.CallAsync<FindCoordinatorRequest, FindCoordinatorResponse>(new() { Key = group }, ct);
        return response.ErrorCode != KafkaErrorCode.None ? (response.ErrorCode, null)
            : (KafkaErrorCode.None, SourceAddress.Of(response.Host, response.Port)
                ?? throw connection.Channel.Nonsense("It names no valid address."));
    }

    /// <summary>Lists the broker's groups. Any type but <c>share</c> can commit offsets.</summary>
    public static async Task<RemoteGroup[]> ListGroupsAsync(this SourceConnection connection, CancellationToken ct)
    {
        ListGroupsResponse response = await connection.CallAsync<ListGroupsRequest, ListGroupsResponse>(new(), ct);
        return response.ErrorCode != KafkaErrorCode.None
            ? throw connection.Refusal(response.ErrorCode)
            : [.. response.Groups.Select(static g => new RemoteGroup(g.GroupId, IsShared: g.ProtocolType == "share"))];
    }

    /// <summary>See <see cref="IRemoteLog.ReadCommitsAsync"/>.</summary>
    public static async Task<(KafkaErrorCode Error, RemoteCommit[] Commits)> ReadCommitsAsync(
        this SourceConnection connection, string group, HashSet<RemotePartition>? partitions, CancellationToken ct)
    {
        OffsetFetchRequest request = new()
        {
            GroupId = group,
            Topics = partitions is null ? null : [.. partitions.GroupBy(static p => p.Topic).Select(static topic => new OffsetFetchRequest.Topic
            {
                Name = topic.Key, PartitionIndexes = [.. topic.Select(static p => p.Partition)],
            })],
        };
        OffsetFetchResponse response = await connection.CallAsync<OffsetFetchRequest, OffsetFetchResponse>(request, ct);
        if (response.ErrorCode != KafkaErrorCode.None)
        {
            return (response.ErrorCode == KafkaErrorCode.GroupIdNotFound ? KafkaErrorCode.None : response.ErrorCode, []);
        }

        // Some sources leave out the partitions without an offset.
        (RemotePartition Key, OffsetFetchResponse.Partition Answer)[] found =
        [
            .. response.Topics.SelectMany(static t => t.Partitions, static (t, p) => (Key: new RemotePartition(t.Name, p.PartitionIndex), p))
                .Where(p => partitions?.Contains(p.Key) != false).DistinctBy(static p => p.Key),
        ];
        return (
            found.Select(static p => p.Answer.ErrorCode)
                .FirstOrDefault(static e => e is not (KafkaErrorCode.None or KafkaErrorCode.UnknownTopicOrPartition)),
            [.. found.Where(static p => p.Answer is { ErrorCode: KafkaErrorCode.None, CommittedOffset: >= 0 })
                .Select(static p => new RemoteCommit(p.Key, p.Answer.CommittedOffset, p.Answer.Metadata))]);
    }

    /// <summary>See <see cref="IRemoteLog.CommitAsync"/>. No partition may occur twice.</summary>
    public static async Task<KafkaErrorCode> CommitAsync(this SourceConnection connection, string group, RemoteCommit[] commits, CancellationToken ct)
    {
        OffsetCommitRequest request = new()
        {
            GroupId = group,
            Topics = [.. commits.GroupBy(static c => c.Partition.Topic).Select(static topic => new OffsetCommitRequest.Topic
            {
                Name = topic.Key,
                Partitions = [.. topic.Select(static c => new OffsetCommitRequest.Partition
                {
                    PartitionIndex = c.Partition.Partition, CommittedOffset = c.Offset, CommittedMetadata = c.Metadata,
                })],
            })],
        };
        OffsetCommitResponse response = await connection.CallAsync<OffsetCommitRequest, OffsetCommitResponse>(request, ct);
        Answers<RemotePartition, KafkaErrorCode> answers = new(connection.Channel, commits.Select(static c => c.Partition));
        foreach (OffsetCommitResponse.Topic topic in response.Topics)
        {
            Array.ForEach(topic.Partitions, p => answers.Add(new(topic.Name, p.PartitionIndex), p.ErrorCode));
        }
        return Array.Find(answers.Finish(), static error => error != KafkaErrorCode.None);
    }

    /// <summary>Reads the known start offsets of a share group. They are null if the source does not serve that request.</summary>
    public static async Task<(KafkaErrorCode Error, RemoteCommit[]? Starts)> ReadQueueStartsAsync(
        this SourceConnection connection, string group, CancellationToken ct)
    {
        if (connection.Versions.Find(ApiKey.DescribeShareGroupOffsets) is null)
        {
            return (KafkaErrorCode.None, null);
        }
        DescribeShareGroupOffsetsResponse response = await connection.CallAsync<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>(
            new() { Groups = [new() { GroupId = group }] }, ct);
        if (response.Groups is not [{ } found] || found.GroupId != group)
        {
            throw connection.Channel.Nonsense("It describes another group.");
        }
        IEnumerable<RemoteCommit> starts = found.Topics.SelectMany(
            static t => t.Partitions.Where(static p => p is { ErrorCode: KafkaErrorCode.None, StartOffset: >= 0 }),
            static (t, p) => new RemoteCommit(new(t.TopicName, p.PartitionIndex), p.StartOffset, null));
        return (found.ErrorCode, [.. starts.DistinctBy(static start => start.Partition)]);
    }

    /// <summary>See <see cref="IRemoteLog.ReadGroupSettingsAsync"/>.</summary>
    public static async Task<IReadOnlyDictionary<string, string>?> ReadGroupSettingsAsync(
        this SourceConnection connection, string group, CancellationToken ct)
    {
        const sbyte GroupResource = 32, SetForGroup = 8;
        DescribeConfigsResponse response = await connection.CallAsync<DescribeConfigsRequest, DescribeConfigsResponse>(
            new() { Resources = [new() { ResourceType = GroupResource, ResourceName = group }] }, ct);
        if (response.Results is not [{ } result] || result.ResourceName != group)
        {
            throw connection.Channel.Nonsense("It describes another group.");
        }
        return result.ErrorCode == KafkaErrorCode.GroupAuthorizationFailed ? null
            : result.ErrorCode != KafkaErrorCode.None ? throw connection.Refusal(result.ErrorCode, result.ErrorMessage)
            : result.Configs.Where(static s => s is { ConfigSource: SetForGroup, Value: not null }).DistinctBy(static s => s.Name)
                .ToDictionary(static s => s.Name, static s => s.Value!);
    }
}
