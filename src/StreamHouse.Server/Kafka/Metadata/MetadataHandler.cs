using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Server.Fleet;
using StreamHouse.Server.Kafka.Connections;
using StreamHouse.Server.Kafka.Dispatch;

namespace StreamHouse.Server.Kafka.Metadata;

/// <summary>Describes brokers, topics and leaders.</summary>
internal sealed class MetadataHandler(IBroker broker, KafkaOptions options, BrokerDirectory directory) : IKafkaHandler<MetadataRequest, MetadataResponse>
{
    private readonly string _clusterId = ClusterIdOf(broker.Server.Status.ClusterId);

    /// <summary>Formats a cluster id as Kafka does: 22 characters of URL-safe base64.</summary>
    public static string ClusterIdOf(Guid id) =>
        Convert.ToBase64String(id.ToByteArray(bigEndian: true))[..22].Replace('+', '-').Replace('/', '_');

    public async ValueTask<MetadataResponse> HandleAsync(MetadataRequest request, KafkaCall call)
    {
        await LearnAsync(request.Topics ?? []);
        BrokerList brokers = await directory.ListAsync(call.Client, clientZone: ClientZone.InClientId(call.ClientId).ToString());
        MetadataResponse response = Describe(request, brokers);
        bool withOperations = request.IncludeTopicAuthorizedOperations;
        bool wantsAll = request.Topics is null || (call.Version == 0 && request.Topics.Length == 0);
        if (wantsAll)
        {
            response.Topics = [.. broker.Topics.List().Select(t => Describe(t, brokers, withOperations))];
            return response;
        }
        // Deduplicate topics. Otherwise a small request could demand an unbounded response.
        List<MetadataResponse.Topic> topics = [];
        HashSet<(string?, Guid)> named = [];
        foreach (MetadataRequest.Topic asked in request.Topics!)
        {
            if (named.Add(IsById(asked) ? (null, asked.TopicId) : (asked.Name, default)))
            {
                call.Client.Closed.ThrowIfCancellationRequested();
                topics.Add(await FindAsync(asked, brokers, request, call.Client.Software));
            }
        }
        response.Topics = [.. topics];
        return response;
    }

    public MetadataResponse Refuse(MetadataRequest request, KafkaErrorCode error, string message) => new()
    {
        ControllerId = options.NodeId,
        ClusterId = _clusterId,
        Topics = [.. (request.Topics ?? []).Select(t => Unknown(t, error))],
    };

    private static MetadataResponse.Topic Unknown(MetadataRequest.Topic asked, KafkaErrorCode error) =>
        new() { ErrorCode = error, Name = IsById(asked) ? null : asked.Name, TopicId = asked.TopicId };

    // Java sends an empty name with the id.
    private static bool IsById(MetadataRequest.Topic asked) => asked.Name is null || asked.TopicId != Guid.Empty;

    // librdkafka 2.0 to 2.6 releases a leader only when metadata names another one or none. If a topic disappears at once, its consumer cannot be closed.
    private static bool NeedsLeaderlessTopics(ClientSoftware? software) =>
        software?.Librdkafka is { Major: 2, Minor: <= 6 };

    private MetadataResponse Describe(MetadataRequest request, BrokerList brokers) => new()
    {
        Brokers = [.. brokers.Brokers.Select(b => new MetadataResponse.Broker { NodeId = b.Id, Host = b.Host, Port = b.Port, Rack = b.Zone })],
        ClusterId = _clusterId,
        ControllerId = brokers.Self.Id,
        ClusterAuthorizedOperations = AuthorizedOperations.OnCluster(request.IncludeClusterAuthorizedOperations),
    };

    // One read for all topics. Otherwise a small request could demand any number of them.
    private ValueTask LearnAsync(MetadataRequest.Topic[] topics) =>
        topics.Any(t => (IsById(t) ? broker.Topics.Find(new TopicId(t.TopicId)) : broker.Topics.Find(t.Name!)) is null)
            ? new(broker.ReadTopicsAsync()) : default;

    private async ValueTask<MetadataResponse.Topic> FindAsync(
        MetadataRequest.Topic asked, BrokerList brokers, MetadataRequest request, ClientSoftware? software)
    {
        bool withOperations = request.IncludeTopicAuthorizedOperations;
        if (IsById(asked))
        {
            return broker.Topics.Find(new TopicId(asked.TopicId)) is { } known
                ? Describe(known, brokers, withOperations)
                : Unknown(asked, KafkaErrorCode.UnknownTopicId);
        }
        string name = asked.Name!;
        if (broker.Topics.Find(name) is { } found)
        {
            return Describe(found, brokers, withOperations);
        }
        try
        {
            if (request.AllowAutoTopicCreation && (broker.Cluster.Settings.AutoCreateTopics ?? options.AutoCreateTopics) && !TopicName.IsInternal(name))
            {
                TopicDescription created = await CreateAsync(name);
                return Describe(created, brokers with { Cluster = broker.Cluster.View }, withOperations);
            }
            if (NeedsLeaderlessTopics(software) && broker.Topics.FindDeleted(name) is { } deleted)
            {
                return Leaving(deleted, brokers, withOperations);
            }
            TopicName.ThrowIfInvalid(name);
            return Unknown(asked, KafkaErrorCode.UnknownTopicOrPartition);
        }
        catch (BrokerException e)
        {
            return Unknown(asked, KafkaErrors.Of(e.Code));
        }
    }

    // A topic that has just been deleted, with partitions that have lost their leader.
    private static MetadataResponse.Topic Leaving(TopicDescription topic, BrokerList brokers, bool withOperations) => new()
    {
        Name = topic.Name,
        TopicId = topic.Id.Value,
        Partitions =
        [
            .. Enumerable.Range(0, topic.Partitions).Select(p => new MetadataResponse.Partition
            {
                ErrorCode = KafkaErrorCode.LeaderNotAvailable,
                PartitionIndex = p,
                LeaderId = -1,
                LeaderEpoch = -1,
                ReplicaNodes = [brokers.Self.Id],
                IsrNodes = [brokers.Self.Id],
                OfflineReplicas = [brokers.Self.Id],
            }),
        ],
        TopicAuthorizedOperations = AuthorizedOperations.OnTopic(withOperations),
    };

    private async ValueTask<TopicDescription> CreateAsync(string name)
    {
        try
        {
            return await broker.TopicAdmin.CreateAsync(name, null, null, TopicConfig.Default, CancellationToken.None);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.TopicAlreadyExists)
        {
            // A concurrent request has created the topic, here or on another server. Return it.
            await broker.LearnAsync(name);
            if (broker.Topics.Find(name) is { } created)
            {
                return created;
            }
            throw;
        }
    }

    private MetadataResponse.Topic Describe(TopicDescription topic, BrokerList brokers, bool withOperations)
    {
        IReadOnlyList<PartitionStatus> partitions;
        try
        {
            partitions = broker.Partitions.Describe(topic.Id);
        }
        catch (BrokerException e)
        {
            return new MetadataResponse.Topic { ErrorCode = KafkaErrors.Of(e.Code), Name = topic.Name, TopicId = topic.Id.Value };
        }
        var described = new MetadataResponse.Partition[partitions.Count];
        for (int i = 0; i < described.Length; i++)
        {
            described[i] = Describe(partitions[i], brokers);
        }
        return new MetadataResponse.Topic
        {
            Name = topic.Name,
            TopicId = topic.Id.Value,
            Partitions = described,
            TopicAuthorizedOperations = AuthorizedOperations.OnTopic(withOperations),
        };
    }

    private static MetadataResponse.Partition Describe(PartitionStatus partition, BrokerList brokers)
    {
        (KafkaBroker? leader, long epoch) = brokers.LeaderOf(partition);
        int[] replicas = leader is null ? [brokers.Self.Id] : brokers.ReplicasOf(partition.Partition, leader);
        return new MetadataResponse.Partition
        {
            ErrorCode = leader is null ? KafkaErrorCode.LeaderNotAvailable : KafkaErrorCode.None,
            PartitionIndex = partition.Partition.Partition,
            LeaderId = leader?.Id ?? -1,
            LeaderEpoch = (int)epoch,
            ReplicaNodes = replicas,
            IsrNodes = replicas,
            OfflineReplicas = leader is null ? replicas : [],
        };
    }
}
