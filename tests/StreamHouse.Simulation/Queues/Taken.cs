using System.Globalization;
using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Simulation.Queues;

/// <summary>A record in a response. Its value is its number.</summary>
internal readonly record struct TakenRecord(int Number, TopicPartition Partition, long Offset, int Count);

/// <summary>The response to a take, as a client receives it.</summary>
internal sealed record Taken(List<TakenRecord> Records, List<BrokerErrorCode> Errors, IReadOnlyList<BrokerErrorCode> Settled, TimeSpan Waited)
{
    /// <summary>Does the work of a front end. It takes from all partitions that its server knows, and checks the form of the response.</summary>
    public static async Task<Taken> FromAsync(LocalBroker broker, TopicDescription topic, TakeRequest request)
    {
        request = request with { Partitions = [.. Enumerable.Range(0, topic.Partitions).Select(p => new TopicPartition(topic.Id, p))] };
        using TakeResult result = await broker.Queues.TakeAsync(request, CancellationToken.None);
        List<TakenRecord> records = [.. result.Partitions.SelectMany(Read)];
        Require(!request.Terms.IsStrict || records.Count <= request.Terms.RecordsMax, "A take has more records than its strict limit.");
        return new(records, [.. result.Partitions.Select(p => p.Error).Where(e => e != BrokerErrorCode.None)], result.Settled, result.Waited);
    }

    public static List<TakenRecord> Read(TakenRecords taken)
    {
        Dictionary<long, int> numbers = [];
        foreach (RecordBatchView batch in new RecordBatchWalker(taken.Batches.Span))
        {
            Require(batch.Crc == batch.ComputeCrc(), "A take has a batch with a wrong checksum.");
            for (RecordReader reader = batch.IsControl ? default : new(batch, batch.Payload); reader.MoveNext();)
            {
                numbers.Add(reader.Current.Offset, int.Parse(reader.Current.Value.Span, CultureInfo.InvariantCulture));
            }
        }
        List<TakenRecord> records = [];
        foreach (TakenRange range in taken.Ranges)
        {
            for (long offset = range.First; offset <= range.Last; offset++)
            {
                Require(numbers.Remove(offset, out int number), $"A take has {taken.Partition.Partition}/{offset} without its record.");
                records.Add(new(number, taken.Partition, offset, range.Deliveries));
            }
        }
        return records;
    }
}
