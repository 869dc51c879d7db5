using StreamHouse.Contracts.Cluster;
using StreamHouse.FrontEnds.Kafka.Clients;

namespace StreamHouse.FrontEnds.Kafka.Metadata;

/// <summary>Finds this server's broker id for handlers that need no other brokers.</summary>
internal static class OwnBrokerId
{
    /// <summary>See <see cref="BrokerDirectory.FindOwnId"/>.</summary>
    public static int BrokerIdFor(this KafkaOptions options, KafkaClient client, ICluster cluster) =>
        new BrokerDirectory(cluster, options).FindOwnId(client);
}
