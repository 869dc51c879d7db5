using StreamHouse.Contracts;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Server.Kafka.Dispatch;
using StreamHouse.Server.Kafka.Transactions;
using StreamHouse.Server.Security.Rights;

namespace StreamHouse.Server.Kafka.Producers;

/// <summary>Assigns ids to idempotent producers. Each request gets a new id with epoch 0, because a restarted producer is a new one.</summary>
internal sealed class InitProducerIdHandler(IBroker broker, TransactionRefusal transactions) : IKafkaHandler<InitProducerIdRequest, InitProducerIdResponse>
{
    public async ValueTask<InitProducerIdResponse> HandleAsync(InitProducerIdRequest request, KafkaCall call)
    {
        if (request.TransactionalId is not null)
        {
            KafkaErrorCode error = !call.Caller.Check(Right.UseTransaction, request.TransactionalId)
                ? KafkaErrorCode.TransactionalIdAuthorizationFailed
                : request.TransactionalId.Length == 0 ? KafkaErrorCode.InvalidRequest : transactions.Refuse(call);
            return Refuse(request, error, TransactionRefusal.Message);
        }
        call.Caller.Demand(Right.GetProducerId);
        if (request.ProducerId < 0 != request.ProducerEpoch < 0)
        {
            return Refuse(request, KafkaErrorCode.InvalidRequest, "A producer gives both its id and its epoch, or neither.");
        }
        try
        {
            return new InitProducerIdResponse { ProducerId = await broker.Partitions.NewProducerIdAsync(call.Client.Closed) };
        }
        catch (BrokerException e)
        {
            return Refuse(request, KafkaErrors.OfInitProducerId(e.Code), e.Message);
        }
    }

    public InitProducerIdResponse Refuse(InitProducerIdRequest request, KafkaErrorCode error, string message) =>
        new() { ErrorCode = error, ProducerEpoch = -1 };
}
