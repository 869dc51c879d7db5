using StreamHouse.Contracts;
using StreamHouse.Contracts.Transactions;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security;

namespace StreamHouse.FrontEnds.Kafka.Transactions;

/// <summary>Commits or aborts a transaction.</summary>
internal sealed class EndTxnHandler(IBroker broker) : IKafkaHandler<EndTxnRequest, EndTxnResponse>
{
    private const short FencedVersion = 2;
    private const short BumpVersion = 5;

    public bool HasShortRequests => true;

    // Only small rows are in memory. A large transaction leaves the event loop when it waits for its row.
    public bool IsShort(EndTxnRequest request) => true;

    public async ValueTask<EndTxnResponse> HandleAsync(EndTxnRequest request, KafkaCall call)
    {
        try
        {
            ProducerIdentity next = await new CheckedBroker(broker, call.Caller).EndTransactionAsync(
                request.TransactionalId, new ProducerIdentity(request.ProducerId, request.ProducerEpoch), request.Committed,
                bumpsEpoch: call.Version >= BumpVersion, call.Client.Closed);
            return new EndTxnResponse { ProducerId = next.Id, ProducerEpoch = next.Epoch };
        }
        catch (BrokerException e)
        {
            return Refuse(request, TransactionErrors.Of(e.Code, call.Version >= FencedVersion), e.Message);
        }
    }

    public EndTxnResponse Refuse(EndTxnRequest request, KafkaErrorCode error, string message) => new() { ErrorCode = error };
}
