using StreamHouse.Contracts.Groups;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Server.Kafka.Dispatch;
using StreamHouse.Server.Kafka.Metadata;
using StreamHouse.Server.Kafka.Transactions;
using StreamHouse.Server.Security;
using StreamHouse.Server.Security.Rights;

namespace StreamHouse.Server.Kafka.Groups;

/// <summary>Returns the coordinators of groups: one group up to version 3, several from version 4.</summary>
internal sealed class FindCoordinatorHandler(IGroupCoordinator groups, BrokerDirectory directory, TransactionRefusal transactions)
    : IKafkaHandler<FindCoordinatorRequest, FindCoordinatorResponse>
{
    private const sbyte Group = 0;
    private const sbyte Transaction = 1;
    private const short SeveralVersion = 4;

    public async ValueTask<FindCoordinatorResponse> HandleAsync(FindCoordinatorRequest request, KafkaCall call)
    {
        if (request.KeyType is not (Group or Transaction))
        {
            return Refuse(request, KafkaErrorCode.InvalidRequest, $"Key type {request.KeyType} is not supported. Use 0 for consumer groups.");
        }

        // Clients send this request after a coordinator has refused them. An old view would send them back to it.
        BrokerList brokers = await directory.ListAsync(call.Client, isFresh: true);
        FindCoordinatorResponse.Coordinator Find(string key) =>
            request.KeyType == Group ? FindForGroup(brokers, key, call.Caller) : FindForTransaction(key, call);
        if (call.Version >= SeveralVersion)
        {
            return new FindCoordinatorResponse { Coordinators = [.. request.CoordinatorKeys.Select(Find)] };
        }
        FindCoordinatorResponse.Coordinator only = Find(request.Key);
        return new FindCoordinatorResponse
        {
            ErrorCode = only.ErrorCode,
            ErrorMessage = only.ErrorMessage,
            NodeId = only.NodeId,
            Host = only.Host,
            Port = only.Port,
        };
    }

    public FindCoordinatorResponse Refuse(FindCoordinatorRequest request, KafkaErrorCode error, string message) => new()
    {
        ErrorCode = error,
        ErrorMessage = message,
        NodeId = -1,
        Port = -1,
        Coordinators = [.. request.CoordinatorKeys.Select(key => Failed(key, error, message))],
    };

    private static FindCoordinatorResponse.Coordinator Failed(string key, KafkaErrorCode error, string message) =>
        new() { Key = key, NodeId = -1, Port = -1, ErrorCode = error, ErrorMessage = message };

    private FindCoordinatorResponse.Coordinator FindForGroup(BrokerList brokers, string group, Caller caller) =>
        !caller.Check(Right.DescribeGroup, group)
            ? Failed(group, KafkaErrorCode.GroupAuthorizationFailed, caller.ExplainDenial(Right.DescribeGroup, group))
        : brokers.FindCoordinator(groups.ShardOf(group)) is { } found ? new() { Key = group, NodeId = found.Id, Host = found.Host, Port = found.Port }
        : Failed(group, KafkaErrorCode.CoordinatorNotAvailable, "No server coordinates the group at the moment. Try again soon.");

    private FindCoordinatorResponse.Coordinator FindForTransaction(string id, in KafkaCall call) => call.Caller.Check(Right.DescribeTransaction, id)
        ? Failed(id, transactions.Refuse(call), TransactionRefusal.Message)
        : Failed(id, KafkaErrorCode.TransactionalIdAuthorizationFailed, call.Caller.ExplainDenial(Right.DescribeTransaction, id));
}
