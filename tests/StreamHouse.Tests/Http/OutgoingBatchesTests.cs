using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Produce;
using StreamHouse.Records.Json;

namespace StreamHouse.Tests.Http;

public sealed class OutgoingBatchesTests
{
    [Fact]
    public void A_refusal_names_the_line_of_the_invalid_record_and_not_that_of_a_valid_one_in_its_batch()
    {
        using OutgoingBatches batches = new(new(new TopicId(Guid.NewGuid()), "t", 2, Durability.Local, TopicConfig.Default, default));
        for (int line = 1; line <= 6; line++)
        {
            batches.Add(RecordsJson.ReadLine("{\"value\":\"v\"}"u8.ToArray(), default, line), partition: line % 2, nowMs: 0);
        }
        AppendResult refused = AppendResult.Refused(BrokerErrorCode.InvalidRequest, "No.");

        batches.FindRefusedLine([default, refused with { InvalidRecords = [new(2, "is bad.")] }]).ShouldBe(6);
        batches.FindRefusedLine([default, refused]).ShouldBe(2);
    }
}
