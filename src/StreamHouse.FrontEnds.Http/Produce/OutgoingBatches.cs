using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Answers;
using StreamHouse.Records;
using StreamHouse.Records.Json;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;

namespace StreamHouse.FrontEnds.Http.Produce;

/// <summary>The record batches of a produce request: one for each partition, or more if the records exceed the topic's maximum batch size.</summary>
internal sealed class OutgoingBatches(TopicDescription topic) : IDisposable
{
    private readonly List<RecordBatchBuilder> _builders = [];
    private readonly List<int> _partitions = [];
    private readonly Dictionary<int, int> _open = [];
    private readonly List<(int Batch, int Index, long Line)> _places = [];

    /// <summary>Number of records.</summary>
    public int Count => _places.Count;

    /// <summary>Returns the line of the first record that was refused for its own sake, or 0 if the body has no lines.</summary>
    public long FindRefusedLine(AppendResult[] results) => _places.Find(place => results[place.Batch] is { Error: not BrokerErrorCode.None } result
        && result.InvalidRecords?.Any(invalid => invalid.Index == place.Index) != false).Line;

    public void Add(in IncomingRecord record, int partition, long nowMs)
    {
        if (!_open.TryGetValue(partition, out int batch))
        {
            batch = Open(partition);
        }
        if (!TryAdd(batch, record, nowMs))
        {
            // Add a record that exceeds the limit alone anyway. The broker rejects it with the right error.
            batch = _builders[batch].Count == 0 ? batch : Open(partition);
            if (!TryAdd(batch, record, nowMs))
            {
                _builders[batch].Add(record.TimestampMs ?? nowMs, record.Key, record.Value, record.Headers);
            }
        }
        _places.Add((batch, _builders[batch].Count - 1, record.Line));
    }

    /// <summary>Appends the batches in order. The results have the same order.</summary>
    public async ValueTask<Task<AppendResult>[]> AppendAsync(HeldAppends appends)
    {
        var answers = new Task<AppendResult>[_builders.Count];
        for (int i = 0; i < answers.Length; i++)
        {
            answers[i] = appends.Append(_partitions[i], _builders[i].Build(RecordBatchOptions.Default));
        }
        await appends.Released;
        return answers;
    }

    /// <summary>Returns the result of each record, in the order they were added.</summary>
    public RecordOutcome[] Outcomes(IBroker broker, AppendResult[] results)
    {
        string?[] leaders = [.. _partitions.Select((partition, batch) =>
            results[batch].Error == BrokerErrorCode.NotLeader ? broker.FindLeader(new TopicPartition(topic.Id, partition), BoundListener.Http) : null)];
        var outcomes = new RecordOutcome[_places.Count];
        for (int i = 0; i < outcomes.Length; i++)
        {
            (int batch, int index, _) = _places[i];
            outcomes[i] = RecordOutcome.Of(_partitions[batch], index, results[batch], leaders[batch]);
        }
        return outcomes;
    }

    public void Dispose() => _builders.ForEach(b => b.Dispose());

    private int Open(int partition)
    {
        _builders.Add(new RecordBatchBuilder());
        _partitions.Add(partition);
        return _open[partition] = _builders.Count - 1;
    }

    private bool TryAdd(int batch, in IncomingRecord record, long nowMs) =>
        _builders[batch].TryAdd(record.TimestampMs ?? nowMs, record.Key, record.Value, record.Headers, topic.Config.MaxMessageBytes);
}
