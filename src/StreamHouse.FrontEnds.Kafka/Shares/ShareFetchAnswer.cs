using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.Kafka;
using Response = StreamHouse.Kafka.Messages.ShareFetchResponse;

namespace StreamHouse.FrontEnds.Kafka.Shares;

/// <summary>Collects the response to a ShareFetch, and holds its records until they are sent.</summary>
internal sealed class ShareFetchAnswer(Response response) : IKafkaMessage<ShareFetchAnswer>, IThrottledResponse, IFetchedResponse, IDisposable
{
    private readonly Dictionary<TopicPartition, Response.Partition> _partitions = [];
    private readonly TaskCompletionSource _sent = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static ApiKey Api => ApiKey.ShareFetch;

    public int ThrottleTimeMs { get => response.ThrottleTimeMs; set => response.ThrottleTimeMs = value; }

    public long FetchedBytes { get; private set; }

    /// <summary>Owns the memory of the records.</summary>
    public TakeResult? Taken { get; set; }

    /// <summary>Completes when the response is sent or dropped.</summary>
    public Task Sent => _sent.Task;

    /// <summary>Whether the complete response needs <see cref="NameLeaders"/>.</summary>
    public bool NeedsLeaders { get; private set; }

    /// <summary>Returns a partition of the response, and adds it if it is missing.</summary>
    public Response.Partition this[TopicPartition key] =>
        _partitions.TryGetValue(key, out Response.Partition? known) ? known : _partitions[key] = new() { PartitionIndex = key.Partition };

    public static ShareFetchAnswer Read(ref KafkaReader reader, short version) => new(Response.Read(ref reader, version));

    public void Write(ref KafkaWriter writer, short version) => response.Write(ref writer, version);

    public void Dispose()
    {
        Taken?.Dispose();
        _sent.TrySetResult();
    }

    public void Add(TakenRecords taken)
    {
        Response.Partition partition = this[taken.Partition];
        (partition.ErrorCode, partition.ErrorMessage, partition.Records) = (KafkaErrors.OfFetch(taken.Error), taken.Message, taken.Batches);
        partition.AcquiredRecords = new Response.Acquired[taken.Ranges.Count];
        for (int i = 0; i < partition.AcquiredRecords.Length; i++)
        {
            (long first, long last, int deliveries) = taken.Ranges[i];
            partition.AcquiredRecords[i] = new() { FirstOffset = first, LastOffset = last, DeliveryCount = (short)deliveries };
        }

        FetchedBytes += taken.Batches.Length;
    }

    /// <summary>Names the leaders of the partitions with error 6. A client that gets none reads the metadata.</summary>
    public void NameLeaders(BrokerList brokers)
    {
        HashSet<KafkaBroker> named = [];
        foreach ((TopicPartition key, Response.Partition partition) in _partitions.Where(static p => IsMisdirected(p.Value)))
        {
            partition.CurrentLeader = new() { LeaderId = -1, LeaderEpoch = -1 };
            if (brokers.LeaderOf(PartitionStatus.Offline(key)) is ({ } leader, >= 0 and long epoch) && leader.Id != brokers.Self.Id)
            {
                partition.CurrentLeader = new() { LeaderId = leader.Id, LeaderEpoch = (int)epoch };
                named.Add(leader);
            }
        }
        response.NodeEndpoints = [.. named.Select(b => new Response.NodeEndpoint { NodeId = b.Id, Host = b.Host, Port = b.Port, Rack = b.Zone })];
    }

    /// <summary>Completes the response. As in Kafka, it also names the partitions that are new in the session, or had an error before.</summary>
    public void Complete(SharePartition[] fetched, ShareAcknowledgements acks)
    {
        foreach ((TopicPartition key, (KafkaErrorCode error, string? message)) in acks.Outcomes)
        {
            Response.Partition partition = this[key];
            (partition.AcknowledgeErrorCode, partition.AcknowledgeErrorMessage) = (error, message);
        }

        foreach (SharePartition partition in fetched)
        {
            if (partition.LastError != KafkaErrorCode.None || _partitions.ContainsKey(partition.Key))
            {
                partition.LastError = this[partition.Key].ErrorCode;
            }
        }
        var all = new Response.Partition[_partitions.Count];
        (int at, int topics, Guid topic) = (0, 0, Guid.Empty);
        foreach ((TopicPartition key, Response.Partition partition) in _partitions)
        {
            NeedsLeaders |= IsMisdirected(partition);
            topics += at == 0 || key.Topic.Value != topic ? 1 : 0;
            (all[at++], topic) = (partition, key.Topic.Value);
        }

        response.AcquisitionLockTimeoutMs = acks.LockMs;
        response.Responses = topics == 1
            ? [new() { TopicId = topic, Partitions = all }]
            : [.. _partitions.GroupBy(p => p.Key.Topic.Value, p => p.Value, (id, its) => new Response.Topic { TopicId = id, Partitions = [.. its] })];
    }

    private static bool IsMisdirected(Response.Partition partition) =>
        partition.ErrorCode == KafkaErrorCode.NotLeaderOrFollower || partition.AcknowledgeErrorCode == KafkaErrorCode.NotLeaderOrFollower;
}
