using StreamHouse.Contracts.Partitions;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Metadata;

namespace StreamHouse.FrontEnds.Kafka.Fetching;

/// <summary>Translates the engine's redirects to and from cold servers into preferred read replicas (KIP-392).</summary>
internal static class ColdDetours
{
    /// <summary>The first version of Fetch with preferred read replicas.</summary>
    public const short VersionMin = 11;

    /// <summary>Lists the brokers if the result sends the client to one. Otherwise returns null.</summary>
    public static BrokerList? FindBrokers(FetchResult result, BrokerDirectory directory, KafkaClient client)
    {
        for (int i = 0; i < result.Partitions.Count; i++)
        {
            if (result.Partitions[i] is { ColdServer: not null } or { IsSentBack: true })
            {
                return directory.ListKnown(client);
            }
        }
        return null;
    }

    /// <summary>
    /// Finds the broker that the client should ask next. A cold server that leaves names the leader, because librdkafka stays with a reader that only
    /// returns errors.
    /// </summary>
    public static KafkaBroker? FindReader(PartitionFetch fetched, BrokerList brokers) =>
        fetched.ColdServer is { } server ? brokers.FindAt(server)
        : fetched.IsSentBack ? brokers.LeaderOf(PartitionStatus.Offline(fetched.Partition)).Broker
        : null;
}
