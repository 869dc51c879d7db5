using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka.Metadata;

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
        MetadataResponse response = Describe(request, brokers, call.Caller);
        bool wantsAll = request.Topics is null || (call.Version == 0 && request.Topics.Length == 0);
        if (wantsAll)
        {
            response.Topics = [.. broker.Topics.List().Where(t => call.Caller.May(RightTo.DescribeTopic, t.Name)).Select(t => Describe(t, brokers))];
            return Complete(response, request, call, brokers.Self);
        }
        // Deduplicate topics. Otherwise a small request could demand an unbounded response.
        List<MetadataResponse.Topic> topics = [];
        HashSet<(string?, Guid)> named = [];
        foreach (MetadataRequest.Topic asked in request.Topics!)
        {
            if (named.Add(IsById(asked) ? (null, asked.TopicId) : (asked.Name, default)))
            {
                call.Client.Closed.ThrowIfCancellationRequested();
                topics.Add(await FindAsync(asked, brokers, request, call));
            }
        }
        response.Topics = [.. topics];

        // Java's consumers assign by their cached metadata. Others read it with each rebalance, and may report a lost connection as an error.
        foreach (MetadataResponse.Topic told in topics.Where(t => t.Partitions.Length > 0 && call.Client.Software?.Name == "apache-kafka-java"))
        {
            call.Client.Topics.NoteMetadata(new TopicId(told.TopicId), told.Partitions.Length);
        }
        return Complete(response, request, call, brokers.Self);
    }

    /// <summary>Reads the leaders that a client must see, and returns a function that describes a topic with them.</summary>
    public async ValueTask<Func<TopicDescription, MetadataResponse.Topic>> ReadLeadersAsync(KafkaCall call)
    {
        BrokerList brokers = await directory.ListAsync(call.Client, clientZone: ClientZone.InClientId(call.ClientId).ToString());
        return topic => Describe(topic, brokers);
    }

    public MetadataResponse Refuse(MetadataRequest request, KafkaErrorCode error, string message) => new()
    {
        ControllerId = options.NodeId,
        Topics = [.. (request.Topics ?? []).Select(t => Unknown(t, error))],
    };

    private static MetadataResponse.Topic Unknown(MetadataRequest.Topic asked, KafkaErrorCode error) =>
        new() { ErrorCode = error, Name = IsById(asked) ? null : asked.Name, TopicId = asked.TopicId };

    private static MetadataResponse Complete(MetadataResponse response, MetadataRequest request, KafkaCall call, KafkaBroker self)
    {
        FreeStrays(response, call.Client, self);
        foreach (MetadataResponse.Topic topic in response.Topics.Where(t => t.Partitions.Length > 0))
        {
            topic.TopicAuthorizedOperations = AuthorizedOperations.OnTopic(call.Caller, topic.Name!, request.IncludeTopicAuthorizedOperations);
            if (call.Version == 0)
            {
                Array.ForEach(topic.Partitions, OmitOffline);
            }
        }
        return response;
    }

    private static void FreeStrays(MetadataResponse response, KafkaClient client, KafkaBroker self)
    {
        foreach (TopicPartition stuck in client.Strays?.TakeStuck(topic => Find(topic) is not null) ?? [])
        {
            if (Find(stuck.Topic)!.Partitions.ElementAtOrDefault(stuck.Partition) is { } partition && partition.LeaderId != self.Id)
            {
                (partition.ErrorCode, partition.LeaderId) = (KafkaErrorCode.LeaderNotAvailable, -1);
            }
        }

        MetadataResponse.Topic? Find(TopicId topic) => Array.Find(response.Topics, t => t.TopicId == topic.Value);
    }

    // Clients of version 0 expect an address for each replica.
    private static void OmitOffline(MetadataResponse.Partition partition)
    {
        if (partition is { LeaderId: >= 0, OfflineReplicas: { Length: > 0 } offline })
        {
            partition.ErrorCode = KafkaErrorCode.ReplicaNotAvailable;
            partition.ReplicaNodes = [.. partition.ReplicaNodes.Except(offline)];
            partition.IsrNodes = [.. partition.IsrNodes.Except(offline)];
        }
    }

    // Java sends an empty name with the id.
    private static bool IsById(MetadataRequest.Topic asked) => asked.Name is null || asked.TopicId != Guid.Empty;

    // librdkafka 2.0 to 2.6 releases a leader only when metadata names another one or none. If a topic disappears at once, its consumer cannot be closed.
    private static bool NeedsLeaderlessTopics(ClientSoftware? software) =>
        software?.Librdkafka is { Major: 2, Minor: <= 6 };

    private MetadataResponse Describe(MetadataRequest request, BrokerList brokers, Caller caller) => new()
    {
        Brokers = [.. brokers.Brokers.Select(b => new MetadataResponse.Broker { NodeId = b.Id, Host = b.Host, Port = b.Port, Rack = b.Zone })],
        ClusterId = _clusterId,
        ControllerId = brokers.Controller.Id,
        ClusterAuthorizedOperations = AuthorizedOperations.OnCluster(caller, request.IncludeClusterAuthorizedOperations),
    };

    // One read for all topics. Otherwise a small request could demand any number of them.
    private ValueTask LearnAsync(MetadataRequest.Topic[] topics) =>
        topics.Any(t => (IsById(t) ? broker.Topics.Find(new TopicId(t.TopicId)) : broker.Topics.Find(t.Name!)) is null)
            ? new(broker.ReadTopicsAsync()) : default;

    private async ValueTask<MetadataResponse.Topic> FindAsync(
        MetadataRequest.Topic asked, BrokerList brokers, MetadataRequest request, KafkaCall call)
    {
        if (IsById(asked))
        {
            return broker.Topics.Find(new TopicId(asked.TopicId)) is not { } known ? Unknown(asked, KafkaErrorCode.UnknownTopicId)
                : call.Caller.Check(RightTo.DescribeTopic, known.Name) ? Describe(known, brokers)
                : Unknown(asked, KafkaErrorCode.TopicAuthorizationFailed);
        }
        string name = asked.Name!;
        if (!call.Caller.Check(RightTo.DescribeTopic, name))
        {
            return Unknown(asked, KafkaErrorCode.TopicAuthorizationFailed);
        }
        if (broker.Topics.Find(name) is { } found)
        {
            return Describe(found, brokers);
        }
        try
        {
            if (request.AllowAutoTopicCreation && (broker.Cluster.Settings.AutoCreateTopics ?? options.AutoCreateTopics) && !TopicName.IsInternal(name))
            {
                TopicDescription created = await CreateAsync(name, call.Caller);
                return Describe(created, brokers with { Cluster = broker.Cluster.View });
            }
            if (NeedsLeaderlessTopics(call.Client.Software) && broker.Topics.FindDeleted(name) is { } deleted)
            {
                return Leaving(deleted, brokers);
            }
            TopicName.ThrowIfInvalid(name);
            return Unknown(asked, KafkaErrorCode.UnknownTopicOrPartition);
        }
        catch (BrokerException e)
        {
            // Clients do not expect a quota's error here. They ask again for a topic without a leader.
            return Unknown(asked, e.Code == BrokerErrorCode.QuotaExceeded ? KafkaErrorCode.LeaderNotAvailable : KafkaErrors.Of(e.Code));
        }
    }

    // A topic that has just been deleted, with partitions that have lost their leader.
    private static MetadataResponse.Topic Leaving(TopicDescription topic, BrokerList brokers) => new()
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
    };

    private async ValueTask<TopicDescription> CreateAsync(string name, Caller caller)
    {
        try
        {
            return await new CheckedBroker(broker, caller).CreateTopicAsync(name, null, null, TopicConfig.Default, CancellationToken.None);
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

    private MetadataResponse.Topic Describe(TopicDescription topic, BrokerList brokers)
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
            IsInternal = AuditTopic.Is(topic.Name),
            Partitions = described,
        };
    }

    private static MetadataResponse.Partition Describe(PartitionStatus partition, BrokerList brokers)
    {
        (KafkaBroker? leader, long epoch) = brokers.LeaderOf(partition);
        PartitionReplicas? quorum = brokers.FindReplicas(partition.Partition);
        int[] replicas = quorum is not null ? brokers.WithColdServers(partition.Partition, quorum.IdsOf(static _ => true))
            : leader is null ? [brokers.Self.Id] : brokers.ReplicasOf(partition.Partition, leader);
        return new MetadataResponse.Partition
        {
            ErrorCode = leader is null ? KafkaErrorCode.LeaderNotAvailable : KafkaErrorCode.None,
            PartitionIndex = partition.Partition.Partition,
            LeaderId = leader?.Id ?? -1,
            LeaderEpoch = (int)epoch,
            ReplicaNodes = replicas,
            IsrNodes = quorum is null ? replicas : brokers.WithColdServers(partition.Partition, quorum.IdsOf(static r => r.IsInSync)),
            OfflineReplicas = quorum?.IdsOf(r => r.Role == Client.PartitionRole.Offline || brokers.Find(r.Holder.NodeId) is null)
                ?? (leader is null ? replicas : []),
        };
    }
}
