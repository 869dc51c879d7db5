using StreamHouse.Kafka;
using StreamHouse.Services.Budgets;

namespace StreamHouse.FrontEnds.Kafka.Replies;

/// <summary>
/// Counts the listings that their clients have not received yet. They may take half of the <see cref="FetchMemory"/>. Beyond that, the connections with
/// the oldest ones are closed, so that no client waits for a stalled one. Thread-safe.
/// </summary>
internal sealed class ListingMemory(FetchMemory memory)
{
    private readonly Lock _lock = new();
    private readonly LinkedList<Unsent> _oldestFirst = [];
    private long _bytes;

    /// <summary>Whether a short request of an API can have a long response without records.</summary>
    public static bool IsListing(ApiKey api) => api is ApiKey.Metadata or ApiKey.DescribeTopicPartitions or ApiKey.DescribeConfigs
        or ApiKey.DescribeLogDirs or ApiKey.ListConfigResources or ApiKey.ListPartitionReassignments or ApiKey.ElectLeaders
        or ApiKey.OffsetFetch or ApiKey.ListGroups or ApiKey.DescribeGroups or ApiKey.ConsumerGroupDescribe
        or ApiKey.ShareGroupDescribe or ApiKey.DescribeShareGroupOffsets
        or ApiKey.DescribeProducers or ApiKey.ListTransactions or ApiKey.DescribeTransactions
        or ApiKey.DescribeAcls or ApiKey.DescribeClientQuotas or ApiKey.DescribeUserScramCredentials;

    /// <summary>Counts bytes until their send ends. The newest listing always stays, however large it is.</summary>
    /// <param name="sending">The send.</param>
    /// <param name="bytes">The memory that it holds.</param>
    /// <param name="close">Closes its connection.</param>
    public async ValueTask HoldAsync(ValueTask sending, long bytes, Action close)
    {
        LinkedListNode<Unsent> own = new(new Unsent(bytes, close));
        lock (_lock)
        {
            _oldestFirst.AddLast(own);
            _bytes += bytes;
        }
        memory.Release(-bytes);
        try
        {
            while (TakeExcess() is { } oldest)
            {
                oldest.Close();
            }
            await sending.ConfigureAwait(false);
        }
        finally
        {
            lock (_lock)
            {
                Remove(own);
            }
            memory.Release(bytes);
        }
    }

    private Unsent? TakeExcess()
    {
        lock (_lock)
        {
            if (_bytes <= memory.LimitBytes / 2 || _oldestFirst.First is not { Next: not null } oldest)
            {
                return null;
            }
            Remove(oldest);
            return oldest.Value;
        }
    }

    private void Remove(LinkedListNode<Unsent> node)
    {
        if (node.List is not null)
        {
            _oldestFirst.Remove(node);
            _bytes -= node.Value.Bytes;
        }
    }

    private sealed record Unsent(long Bytes, Action Close);
}
