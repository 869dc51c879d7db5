using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Contracts.Partitions;

/// <summary>Checks the records of topics that demand schemas. Thread-safe.</summary>
public interface IPayloadCheck
{
    /// <summary>Checks a well-formed batch. It never waits: if it lacks a schema that may exist, its refusal is retriable.</summary>
    /// <returns>The refusal, or null if the batch is acceptable.</returns>
    AppendResult? Check(TopicPartition partition, string topic, TopicConfig config, RecordReader records);
}
