using System.Collections.Concurrent;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.Kafka;

namespace StreamHouse.FrontEnds.Kafka.Shares;

/// <summary>The partitions from which a member takes records through this server. <see cref="ShareSessions"/> guards its changes.</summary>
internal sealed class ShareSession(string group, string member, ulong number)
{
    public const int OpenEpoch = 0;
    public const int CloseEpoch = -1;

    private HashSet<TopicPartition> _keys = [];

    public string Group => group;

    public string Member => member;

    /// <summary>Names the member and this session in the locks of its records.</summary>
    public long Holder { get; } = SessionHolder.Of(member, number);

    /// <summary>The epoch of the next request.</summary>
    public int Epoch { get; set; }

    /// <summary>A change replaces the array, so a request can use it without the lock.</summary>
    public SharePartition[] Partitions { get; set => (field, _keys) = (value, [.. value.Select(static p => p.Key)]); } = [];

    /// <summary>The partitions that may have given it records, also forgotten ones. The values mean nothing.</summary>
    public ConcurrentDictionary<TopicPartition, bool> TakenFrom { get; } = new(concurrencyLevel: 1, capacity: 1);

    /// <summary>The group's rules at the last request.</summary>
    public QueueRules? Rules { get; set; }

    /// <summary>The connection that has opened the session. Null once the session has ended.</summary>
    public KafkaClient? Owner { get; set; }

    public CancellationTokenRegistration OwnerClosed { get; set; }

    /// <summary>The number of requests in progress.</summary>
    public int Requests { get; set; }

    public bool HasAll(NamedPartition[] named)
    {
        foreach (NamedPartition partition in named)
        {
            if (!_keys.Contains(partition.Key))
            {
                return false;
            }
        }

        return true;
    }
}

/// <summary>A partition of a share session.</summary>
internal sealed class SharePartition(TopicPartition key)
{
    public TopicPartition Key => key;

    /// <summary>The error that the client has last seen. Null until a response has named the partition.</summary>
    public KafkaErrorCode? LastError { get; set; }

    /// <summary>Whether its topic has existed during the session.</summary>
    public bool WasFound { get; set; }
}
