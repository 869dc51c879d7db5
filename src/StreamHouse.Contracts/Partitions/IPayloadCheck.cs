using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Contracts.Partitions;

/// <summary>Checks the records of topics that demand schemas. Thread-safe.</summary>
public interface IPayloadCheck
{
    /// <summary>Checks a well-formed batch. It never waits: if it lacks a schema that may exist, its refusal is retriable.</summary>
    /// <param name="topic">The topic's name.</param>
    /// <param name="config">The topic's settings.</param>
    /// <param name="records">The records, none of them read.</param>
    /// <param name="hasOneSchema">Whether all checked keys name one id, and so do all checked values.</param>
    /// <param name="hasCaughtUp">Whether <see cref="TryCatchUpAsync"/> has succeeded since the batch arrived. Then every refusal is final.</param>
    /// <returns>The refusal, or null if the batch is acceptable.</returns>
    AppendResult? Check(string topic, TopicConfig config, RecordReader records, bool hasOneSchema, bool hasCaughtUp);

    /// <summary>Learns all schemas that were registered before the call.</summary>
    /// <returns>False if the metadata did not respond in time.</returns>
    Task<bool> TryCatchUpAsync();
}
