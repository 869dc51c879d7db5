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
        return new DescribeClusterResponse
        {
            ClusterId = MetadataHandler.ClusterIdOf(broker.Server.Status.ClusterId),
            ControllerId = brokers.Controller.Id,
            Brokers = [.. brokers.Brokers.Select(b => new DescribeClusterResponse.Broker { BrokerId = b.Id, Host = b.Host, Port = b.Port, Rack = b.Zone })],
            ClusterAuthorizedOperations = AuthorizedOperations.OnCluster(call.Caller, request.IncludeClusterAuthorizedOperations),
        };
    }

    public DescribeClusterResponse Refuse(DescribeClusterRequest request, KafkaErrorCode error, string message) =>
        new() { ErrorCode = error, ErrorMessage = message };
}
