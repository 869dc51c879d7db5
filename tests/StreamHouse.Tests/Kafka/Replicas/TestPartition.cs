using System.Runtime.CompilerServices;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;

namespace StreamHouse.Tests.Kafka.Replicas;

/// <summary>The requests about one partition. Each goes to the broker <c>at</c>, whether that leads or not.</summary>
internal sealed record TestPartition(ThreeBrokers Brokers, string Topic, Guid TopicId, int Index = 0)
{
    public const sbyte Unclean = 1;
    public const long Earliest = -2;
    public const long Latest = -1;

    public string User { get; init; } = "admin";

    /// <summary>The leader epoch that reads name.</summary>
    public int Epoch { get; init; } = -1;

    public async Task<MetadataResponse.Partition> ShowAsync(short version = 12, int at = 1)
    {
        MetadataResponse.Topic topic = (await Brokers.MetadataAsync(Topic, version, at)).Topics.Single();
        topic.ErrorCode.ShouldBe(KafkaErrorCode.None);
        return topic.Partitions.ElementAtOrDefault(Index) ?? new() { LeaderId = -1 };
    }

    /// <summary>Waits until the metadata of all running brokers meets a condition, and until the leader, if there is one, serves.</summary>
    public async Task<MetadataResponse.Partition> AwaitAsync(
        Func<MetadataResponse.Partition, bool> condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        MetadataResponse.Partition last = new();
        try
        {
            foreach (int id in Brokers.Running)
            {
                await Eventually.TrueAsync(
                    async () => condition(last = await ShowAsync(at: id))
                        && (last.LeaderId < 0 || (await ListOffsetAsync(last.LeaderId, Earliest)).ErrorCode == KafkaErrorCode.None),
                    text);
            }
            return last;
        }
        catch (ShouldAssertException e)
        {
            string replicas = AdminCalls.Text(last.ReplicaNodes, last.IsrNodes, last.OfflineReplicas);
            throw new TimeoutException(
                $"{Topic}/{Index} has leader {last.LeaderId} in epoch {last.LeaderEpoch}; all, in sync, offline: {replicas}", e);
        }
    }

    /// <summary>What the tools send to describe a topic.</summary>
    public async Task<DescribeTopicPartitionsResponse.Partition> DescribeAsync()
    {
        (await Brokers.DescribeClusterAsync()).ErrorCode.ShouldBe(KafkaErrorCode.None);
        DescribeTopicPartitionsRequest request = new() { Topics = [new() { Name = Topic }] };
        return (await Brokers.CallAsync<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>(request, 0))
            .Topics.Single().Partitions[Index];
    }

    public async Task<(ProduceResponse.Partition Result, ProduceResponse.NodeEndpoint[] Endpoints)> ProduceAsync(
        int at, short acks = -1, short version = 12, int bytes = 1, int timeoutMs = 15_000)
    {
        ProduceResponse response = await Brokers.CallAsync<ProduceRequest, ProduceResponse>(
            RawClient.ProduceOf(Topic, EngineRig.Batch([new string('x', bytes)]), acks, Index, timeoutMs), version, at, User);
        return (response.Responses.Single().PartitionResponses.Single(), response.NodeEndpoints);
    }

    /// <summary>Writes a record, and returns its offset.</summary>
    public async Task<long> WriteAsync(int at, short acks = -1, int bytes = 1)
    {
        (ProduceResponse.Partition result, _) = await ProduceAsync(at, acks, bytes: bytes);
        result.ErrorCode.ShouldBe(KafkaErrorCode.None, result.ErrorMessage);
        return result.BaseOffset;
    }

    /// <summary>A fetch that may wait would outlast the test's patience, unless it gets records, an error or a detour.</summary>
    public async Task<(FetchResponse.Partition Result, FetchResponse.NodeEndpoint[] Endpoints)> FetchAsync(
        int at, long offset = 0, short version = 17, string rack = "", int lastEpoch = -1, bool mayWait = true)
    {
        FetchRequest request = RawClient.FetchOf(version < 13 ? Topic : "", offset, mayWait ? 60_000 : 0, partition: Index);
        (request.RackId, request.Topics[0].TopicId) = (rack, version < 13 ? default : TopicId);
        (request.Topics[0].Partitions[0].CurrentLeaderEpoch, request.Topics[0].Partitions[0].LastFetchedEpoch) = (Epoch, lastEpoch);
        FetchResponse response = await Brokers.CallAsync<FetchRequest, FetchResponse>(request, version, at, User);
        return (response.Responses.Single().Partitions.Single(), response.NodeEndpoints);
    }

    public async Task<ListOffsetsResponse.Partition> ListOffsetAsync(int at, long time = Latest, int replica = -1)
    {
        ListOffsetsRequest request = new()
        {
            ReplicaId = replica,
            Topics = [new() { Name = Topic, Partitions = [new() { PartitionIndex = Index, Timestamp = time, CurrentLeaderEpoch = Epoch }] }],
        };
        return (await Brokers.CallAsync<ListOffsetsRequest, ListOffsetsResponse>(request, 9, at)).Topics.Single().Partitions.Single();
    }

    public async Task<(KafkaErrorCode Error, int Epoch, long End)> FindEndAsync(int at, int epoch)
    {
        OffsetForLeaderEpochRequest.Partition asked = new() { PartitionIndex = Index, LeaderEpoch = epoch, CurrentLeaderEpoch = Epoch };
        OffsetForLeaderEpochResponse response = await Brokers.CallAsync<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(
            new() { Topics = [new() { Name = Topic, Partitions = [asked] }] }, 4, at);
        return response.Topics.Single().Partitions.Select(p => (p.ErrorCode, p.LeaderEpoch, p.EndOffset)).Single();
    }

    public async Task<DescribeLogDirsResponse.Result> DescribeLogDirAsync(int at) =>
        (await Brokers.CallAsync<DescribeLogDirsRequest, DescribeLogDirsResponse>(
            new() { Topics = [new() { Name = Topic, Partitions = [Index] }] }, 4, at)).Results.Single();

    /// <summary>Starts a move. Null cancels it.</summary>
    public async Task<KafkaErrorCode> MoveAsync(int[]? target, bool mayChangeFactor = true)
    {
        AlterPartitionReassignmentsRequest request = new()
        {
            AllowReplicationFactorChange = mayChangeFactor,
            Topics = [new() { Name = Topic, Partitions = [new() { PartitionIndex = Index, Replicas = target }] }],
        };
        AlterPartitionReassignmentsResponse response =
            await Brokers.CallAsync<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(request, 1, user: User);
        response.AllowReplicationFactorChange.ShouldBe(mayChangeFactor);
        return response.Responses.Single().Partitions.Single().ErrorCode;
    }

    /// <summary>Returns all, added and removed replicas, or null without a move. It asks another broker than the one that starts moves.</summary>
    public async Task<string?> ListMoveAsync(bool byName = true)
    {
        ListPartitionReassignmentsResponse response = await Brokers.CallAsync<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(
            new() { Topics = byName ? [new() { Name = Topic, PartitionIndexes = [Index] }] : null }, 0, at: 2);
        response.ErrorCode.ShouldBe(KafkaErrorCode.None);
        return response.Topics.SingleOrDefault(t => t.Name == Topic)?.Partitions
            .Select(p => AdminCalls.Text(p.Replicas, p.AddingReplicas, p.RemovingReplicas)).Single();
    }

    /// <summary>Waits for the end of a move.</summary>
    public async Task<MetadataResponse.Partition> AwaitReplicasAsync(params int[] target)
    {
        MetadataResponse.Partition moved =
            await AwaitAsync(p => p.ReplicaNodes.SequenceEqual(target) && p.IsrNodes.SequenceEqual(target) && target.Contains(p.LeaderId));
        await Eventually.TrueAsync(async () => await ListMoveAsync() is null);
        return moved;
    }

    public async Task<ElectLeadersResponse.Partition> ElectAsync(sbyte type = 0)
    {
        ElectLeadersResponse response = await Brokers.CallAsync<ElectLeadersRequest, ElectLeadersResponse>(
            new() { ElectionType = type, TopicPartitions = [new() { Name = Topic, Partitions = [Index] }] }, 2, user: User);
        return response.ReplicaElectionResults.Single().Partitions.Single();
    }
}
