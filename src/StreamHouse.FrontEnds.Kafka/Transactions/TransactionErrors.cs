using StreamHouse.Contracts;
using StreamHouse.Kafka;

namespace StreamHouse.FrontEnds.Kafka.Transactions;

/// <summary>Maps the errors of the transaction coordinator to Kafka's error codes.</summary>
internal static class TransactionErrors
{
    /// <summary>Maps an error. Producers find their coordinator again after temporary ones.</summary>
    /// <param name="code">The error.</param>
    /// <param name="knowsFenced">Whether the request's version knows <see cref="KafkaErrorCode.ProducerFenced"/>.</param>
    public static KafkaErrorCode Of(BrokerErrorCode code, bool knowsFenced) =>
        code is not (BrokerErrorCode.ProducerFenced or BrokerErrorCode.InvalidProducerEpoch) ? KafkaErrors.OfGroup(code)
        : knowsFenced ? KafkaErrorCode.ProducerFenced
        : KafkaErrorCode.InvalidProducerEpoch;
}
