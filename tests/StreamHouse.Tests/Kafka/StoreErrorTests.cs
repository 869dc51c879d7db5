using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.Kafka;

namespace StreamHouse.Tests.Kafka;

/// <summary>Several clients do not know KAFKA_STORAGE_ERROR, and never recover from it.</summary>
public sealed class StoreErrorTests
{
    [Fact]
    public void No_fault_that_may_pass_reaches_producers_or_consumers_as_a_storage_error()
    {
        Func<BrokerErrorCode, KafkaErrorCode>[] maps = [KafkaErrors.OfProduce, KafkaErrors.OfFetch, KafkaErrors.OfOffsetSearch];

        Enum.GetValues<BrokerErrorCode>().Where(code => code.IsRetriable() && maps.Any(map => map(code) == KafkaErrorCode.KafkaStorageError))
            .ShouldBeEmpty();
        maps.Select(map => map(BrokerErrorCode.StorageFailed))
            .ShouldBe([KafkaErrorCode.NotEnoughReplicas, KafkaErrorCode.NotLeaderOrFollower, KafkaErrorCode.NotLeaderOrFollower]);
    }
}
