using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Remote;

/// <summary>Sends the markers of transactions to the leaders of their partitions, in this process or another.</summary>
/// <param name="led">The partitions that this process leads.</param>
/// <param name="manifest">Knows whether a topic is deleted.</param>
/// <param name="cluster">The leaders. Null for a unified server.</param>
/// <param name="peers">Calls the leaders. Null for a unified server.</param>
internal sealed class MarkerSender(LedPartitions led, IManifestStore manifest, ClusterFollower? cluster, IPeerCalls? peers)
{
    /// <summary>Appends a marker in this process.</summary>
    /// <exception cref="BrokerException">There is no writer, or the marker might not have been stored.</exception>
    public static Task AppendAsync(PartitionWriter? writer, TransactionMarker marker, CancellationToken ct) => AppendAsync(writer, marker).WaitAsync(ct);

    /// <summary>See <see cref="IPartitions.WriteMarkerAsync"/>.</summary>
    public Task SendAsync(TopicPartition partition, TransactionMarker marker, CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
    {
        try
        {
            await SendOnceAsync(partition, marker, ct);
        }
        catch (BrokerException e) when (e.Code is BrokerErrorCode.NotLeader or BrokerErrorCode.Fenced)
        {
            // Only the metadata can say that a topic is gone. A process that does not know the topic may not have heard of it yet.
            if (await manifest.ReadKnowledgeAsync([partition], ct) is not [{ Presence: PartitionPresence.Live }])
            {
                throw new BrokerException(BrokerErrorCode.UnknownTopic, $"The topic of {partition} was deleted.") { Partition = partition };
            }
            await (cluster?.TryReadAsync() ?? Task.CompletedTask);
            await SendOnceAsync(partition, marker, ct);
        }
        return true;
    });

    private static async Task AppendAsync(PartitionWriter? writer, TransactionMarker marker)
    {
        AppendResult result = writer is null
            ? AppendResult.Refused(BrokerErrorCode.NotLeader, "The leader of the partition is not known. Retry.")
            : await writer.AppendMarker(marker);
        if (result.Error != BrokerErrorCode.None)
        {
            throw new BrokerException(result.Error, result.Message!);
        }
    }

    private Task SendOnceAsync(TopicPartition partition, TransactionMarker marker, CancellationToken ct)
    {
        PartitionWriter? writer = led.Find(partition);
        return writer is not { ReadRefusal: null } && peers is not null && cluster?.View.LeaderOf(partition).Node is { } leader
            ? peers.WriteMarkerAsync(leader, partition, marker, ct)
            : AppendAsync(writer, marker, ct);
    }
}
