using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Server.Kafka.Dispatch;
using StreamHouse.Server.Security.Rights;

namespace StreamHouse.Server.Kafka.Transactions;

/// <summary>Describes transactions. All transactional ids are unknown, because the server does not support transactions yet.</summary>
internal sealed class DescribeTransactionsHandler : IKafkaHandler<DescribeTransactionsRequest, DescribeTransactionsResponse>
{
    public ValueTask<DescribeTransactionsResponse> HandleAsync(DescribeTransactionsRequest request, KafkaCall call) =>
        ValueTask.FromResult(Answer(request, id => call.Caller.Check(Right.DescribeTransaction, id)
            ? KafkaErrorCode.TransactionalIdNotFound : KafkaErrorCode.TransactionalIdAuthorizationFailed));

    public DescribeTransactionsResponse Refuse(DescribeTransactionsRequest request, KafkaErrorCode error, string message) =>
        Answer(request, _ => error);

    private static DescribeTransactionsResponse Answer(DescribeTransactionsRequest request, Func<string, KafkaErrorCode> errorOf) => new()
    {
        TransactionStates = [.. request.TransactionalIds.Distinct().Select(id => new DescribeTransactionsResponse.Transaction
        {
            TransactionalId = id, ErrorCode = errorOf(id), ProducerId = -1, ProducerEpoch = -1,
        })],
    };
}
