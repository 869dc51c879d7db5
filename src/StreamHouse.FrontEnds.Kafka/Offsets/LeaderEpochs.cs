using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Metadata;

namespace StreamHouse.FrontEnds.Kafka.Offsets;

/// <summary>Compares a client's leader epoch with the partition's.</summary>
internal static class LeaderEpochs
{
    /// <summary>Refuses requests with another leader epoch.</summary>
    /// <param name="believed">The client's epoch, or -1 if unknown.</param>
    /// <param name="broker">The broker.</param>
    /// <param name="partition">The partition.</param>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.FencedLeaderEpoch"/> or <see cref="BrokerErrorCode.UnknownLeaderEpoch"/>.
    /// </exception>
    public static void Check(int believed, IBroker broker, TopicPartition partition)
    {
        PartitionStatus status = broker.Partitions.Describe(partition);
        if (!status.Online && broker.IsQuorum(partition) && broker.Cluster.View is { } view)
        {
            status = status with { LeaderEpoch = view.LeaderOf(partition).Epoch };
        }
        if (believed < 0 || believed == status.LeaderEpoch)
        {
            return;
        }
        throw believed < status.LeaderEpoch
            ? new BrokerException(BrokerErrorCode.FencedLeaderEpoch, $"Leader epoch {believed} is outdated. The current one is {status.LeaderEpoch}.")
            : new BrokerException(
                BrokerErrorCode.UnknownLeaderEpoch, $"Leader epoch {believed} is newer than the current one, {status.LeaderEpoch}.");
    }
}
