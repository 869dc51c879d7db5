using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;

namespace StreamHouse.FrontEnds.Kafka.Cluster;

/// <summary>Describes the cluster: its id and its brokers.</summary>
internal sealed class DescribeClusterHandler(IBroker broker, BrokerDirectory directory) : IKafkaHandler<DescribeClusterRequest, DescribeClusterResponse>
{
    private const sbyte Brokers = 1;
    private const sbyte Controllers = 2;

    public async ValueTask<DescribeClusterResponse> HandleAsync(DescribeClusterRequest request, KafkaCall call)
    {
        if (request.EndpointType != Brokers)
        {
            return Refuse(
                request,
                request.EndpointType == Controllers ? KafkaErrorCode.MismatchedEndpointType : KafkaErrorCode.UnsupportedEndpointType,
                "This address belongs to a broker. Use endpoint type 1.");
        }
        BrokerList brokers = await directory.ListAsync(call.Client);
        IEnumerable<KafkaBroker> stopped = request.IncludeFencedBrokers ? brokers.FindStopped(call.Client.Listener) : [];
        return new DescribeClusterResponse
        {
            ClusterId = MetadataHandler.ClusterIdOf(broker.Server.Status.ClusterId),
            ControllerId = brokers.Controller.Id,
            Brokers = [.. brokers.Brokers.Select(b => Describe(b, isFenced: false)), .. stopped.Select(b => Describe(b, isFenced: true))],
            ClusterAuthorizedOperations = AuthorizedOperations.OnCluster(call.Caller, request.IncludeClusterAuthorizedOperations),
        };
    }

    public DescribeClusterResponse Refuse(DescribeClusterRequest request, KafkaErrorCode error, string message) =>
        new() { ErrorCode = error, ErrorMessage = message };

    private static DescribeClusterResponse.Broker Describe(KafkaBroker known, bool isFenced) =>
        new() { BrokerId = known.Id, Host = known.Host, Port = known.Port, Rack = known.Zone, IsFenced = isFenced };
}
