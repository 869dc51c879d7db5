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

    public bool NeedsLeaders => _partitions.Values.Any(IsMisdirected);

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
        partition.AcquiredRecords = [.. taken.Ranges.Select(
            static range => new Response.Acquired { FirstOffset = range.First, LastOffset = range.Last, DeliveryCount = (short)range.Deliveries })];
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
    public void Complete(SharePartition[] fetched, int lockMs)
    {
        foreach (SharePartition partition in fetched)
        {
            if (partition.LastError != KafkaErrorCode.None || _partitions.ContainsKey(partition.Key))
            {
                partition.LastError = this[partition.Key].ErrorCode;
            }
        }
        response.AcquisitionLockTimeoutMs = lockMs;
        response.Responses =
            [.. _partitions.GroupBy(p => p.Key.Topic.Value, p => p.Value).Select(t => new Response.Topic { TopicId = t.Key, Partitions = [.. t] })];
    }

    private static bool IsMisdirected(Response.Partition partition) =>
        partition.ErrorCode == KafkaErrorCode.NotLeaderOrFollower || partition.AcknowledgeErrorCode == KafkaErrorCode.NotLeaderOrFollower;
}
