using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka.Groups;

/// <summary>
/// Lists the groups that this server coordinates, because clients ask every server of a cluster.
/// </summary>
internal sealed class ListGroupsHandler(IBroker broker, BrokerDirectory directory) : IKafkaHandler<ListGroupsRequest, ListGroupsResponse>
{
    public async ValueTask<ListGroupsResponse> HandleAsync(ListGroupsRequest request, KafkaCall call)
    {
        BrokerList brokers = await directory.ListAsync(call.Client);
        if (broker.Server.ForwardsAll && brokers.Forwarders is null)
        {
            // The client asks the agents too, and they list all groups.
            return new ListGroupsResponse();
        }
        IReadOnlyList<GroupListing> listed;
        try
        {
            listed = await broker.Groups.ListAsync(new GroupFilter { States = StatesOf(request) }, call.Client.Closed);
        }
        catch (BrokerException e)
        {
            return Refuse(request, KafkaErrors.OfGroup(e.Code), e.Message);
        }
        if (broker.Server.ForwardsAll)
        {
            // An API server knows all groups. It lists those for which FindCoordinator names it.
            listed = [.. listed.Where(g => brokers.FindCoordinator(broker.Groups.ShardOf(g.Group))?.Id == brokers.Self.Id)];
        }
        if (request.TypesFilter.Length > 0)
        {
            HashSet<string> types = new(request.TypesFilter, StringComparer.OrdinalIgnoreCase);
            listed = [.. listed.Where(g => types.Contains(g.Type.Name()))];
        }
        return new ListGroupsResponse
        {
            Groups = [.. listed.Where(g => call.Caller.May(Right.ListGroup, g.Group)).Select(g => new ListGroupsResponse.Group
            {
                GroupId = g.Group, ProtocolType = g.ProtocolType, GroupState = g.State.ToString(), GroupType = g.Type.Name(),
            })],
        };
    }

    public ListGroupsResponse Refuse(ListGroupsRequest request, KafkaErrorCode error, string message) => new() { ErrorCode = error };

    // An unknown state matches no group, as in Kafka.
    private static HashSet<GroupState>? StatesOf(ListGroupsRequest request) => request.StatesFilter.Length == 0 ? null :
        [.. Enum.GetValues<GroupState>().Where(s => request.StatesFilter.Contains(s.ToString(), StringComparer.OrdinalIgnoreCase))];
}
