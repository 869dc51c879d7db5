using System.Text;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Mixed;

/// <summary>An idempotent Kafka producer with one record in flight. It learns of a split late, or by a refusal.</summary>
internal sealed class Writer(SimKernel kernel, Ledger ledger) : Application(kernel)
{
    // With four partitions, each gets a key.
    private static readonly string[] Keys =
    [
        .. Enumerable.Range(0, 100).Select(n => $"key{n}").DistinctBy(key => KeyPartitioner.PartitionOf(Encoding.ASCII.GetBytes(key), 4)),
    ];

    private readonly Dictionary<int, int> _sequences = [];
    private TopicDescription? _topic;
    private long? _id;
    private (int Id, string Field)? _schema;
    private int _urgent;

    /// <summary>The only field of its records' schema, which it registers as serializers do. Null for records without a schema.</summary>
    public string? Field { get; set; }

    /// <summary>Sends some records without a pause, and waits for their outcomes.</summary>
    public async Task HurryAsync(int records)
    {
        _urgent = records;
        Wake();
        while (_urgent > 0 && Site is not null)
        {
            await Kernel.DelayAsync(TimeSpan.FromMilliseconds(50));
        }
    }

    protected override async Task<TimeSpan> StepAsync(Site site)
    {
        TopicDescription topic = _topic = _topic is null || Random.Chance(0.3) ? await site.DescribeAsync(Stage.Topic) : _topic;
        _id ??= await site.AskAsync(b => b.Partitions.NewProducerIdAsync(default));
        if (Field is { } field && _schema?.Field != field)
        {
            _schema = (await site.AskAsync(broker => SimRegistry.Of(broker).RegisterAsync(field)), field);
        }
        Written record = ledger.Make(Random.Pick(Keys));
        record.Schema = _schema;
        byte[] key = Encoding.ASCII.GetBytes(record.Key);
        int partition = KeyPartitioner.PartitionOf(key, topic.Partitions);
        using RecordBatchBuilder builder = new();
        builder.Add(Kernel.World.Clock.GetUtcNow().ToUnixTimeMilliseconds(), key, record.Value);
        byte[] batch =
            builder.Build(new() { ProducerId = _id.Value, ProducerEpoch = 0, BaseSequence = _sequences.GetValueOrDefault(partition) }).ToArray();
        try
        {
            record.Place = (partition, await site.AskAsync(
                async broker =>
                {
                    AppendResult result = await Requests.AppendAsync(broker, new(topic.Id, partition), batch, Acks.All);
                    Site.Demand(result.Error, result.Message);
                    return result.BaseOffset;
                },
                $"{partition}"));
            _sequences[partition] = _sequences.GetValueOrDefault(partition) + 1;
        }
        catch (BrokerException e) when (e.Code is BrokerErrorCode.KeyMoved or BrokerErrorCode.TopicReadOnly)
        {
            Forget();
        }
        Kernel.Trace.Add("writer", $"{record} in {site.Name}");
        return TimeSpan.FromMilliseconds(--_urgent > 0 ? 1 : Random.Between(100, 2000));
    }

    protected override Task CloseAsync(Site site)
    {
        Forget();
        return Task.CompletedTask;
    }

    private void Forget()
    {
        (_topic, _id, _schema) = (null, null, null);
        _sequences.Clear();
    }
}
