using System.Text;
using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Queues;

internal sealed record Delivery(int Partition, long Offset, string Value, int Count, long Holder);

/// <summary>An engine with a topic "t", its queue of group "g", and a topic "dead" that takes letters.</summary>
internal sealed class QueueRig(EngineRig engine)
{
    private long _holders;

    public EngineRig Engine => engine;

    public IQueues Queues => engine.Broker.Queues;

    public TopicDescription Topic => engine.Broker.Topics.Find("t")!;

    public long NowMs => engine.Broker.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Runs a test in virtual time. The group's settings have the form "name=value name=value".</summary>
    public static void Run(string settings, Func<QueueRig, Task> test, BrokerOptions? options = null) => OneThread.Simulate(async () =>
    {
        await using EngineRig engine = await EngineRig.StartAsync(options);
        await test(await CreateAsync(engine, settings));
        engine.Broker.Failed.IsCompleted.ShouldBeFalse();
    });

    public static async Task<QueueRig> CreateAsync(EngineRig engine, string settings)
    {
        QueueRig rig = new(engine);
        await engine.CreateTopicAsync();
        await engine.CreateTopicAsync("dead", config: (QueueRules.TakesDeadLettersName, "true"));

        // Schedules delay the retention, and with key order they forbid splits. So only the tests that ask for them have them.
        string schedules = settings.Contains(QueueRules.DelayMaxName, StringComparison.Ordinal) ? "" : $"{QueueRules.DelayMaxName}=0";
        await rig.SetAsync($"share.auto.offset.reset=earliest {schedules} {settings}");
        (await rig.Queues.CreateAsync("g", rig.Topic.Id, Ct)).ShouldBeTrue();
        return rig;
    }

    public Task SetAsync(string settings) => engine.Broker.Cluster.ChangeGroupSettingsAsync(
        "g", settings.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(s => s.Split('=')).ToDictionary(s => s[0], string? (s) => s[1]), Ct);

    public Task ConfigureAsync(string topic, string name, string value) => engine.Broker.TopicAdmin.ChangeConfigAsync(
        engine.Broker.Topics.Find(topic)!.Id, [new(name, TopicConfigOperation.Set, value)], Ct);

    /// <summary>Appends one batch. Each word is a value, whose first letter is the key. A time to deliver may follow an @.</summary>
    public async Task SendAsync(string words, int partition = 0, CompressionCodec codec = CompressionCodec.None)
    {
        using RecordBatchBuilder batch = new();
        foreach (string[] parts in words.Split(' ').Select(word => word.Split('@')))
        {
            byte[] value = Encoding.UTF8.GetBytes(parts[0]);
            batch.Add(NowMs, value[..1], value, [.. parts.Skip(1).Select(time => RecordHeader.FromText("streamhouse.deliver-at", time))]);
        }
        (await engine.Append(Topic, batch.Build(new() { Codec = codec }).ToArray(), partition)).Error.ShouldBe(BrokerErrorCode.None);
    }

    public TakeRequest Request(int max = 100, int waitMs = 0) => new(
        "g", [.. Enumerable.Range(0, Topic.Partitions).Select(p => new TopicPartition(Topic.Id, p))],
        new TakeTerms(Interlocked.Increment(ref _holders), max, 1 << 20), TimeSpan.FromMilliseconds(waitMs));

    public Task<List<Delivery>> TakeAsync(int max = 100, int waitMs = 0) => TakeAsync(Request(max, waitMs));

    public async Task<List<Delivery>> TakeAsync(TakeRequest request)
    {
        using TakeResult result = await Queues.TakeAsync(request, Ct);
        using RecordBatchReader reader = new();
        List<Delivery> all = [];
        foreach (TakenRecords taken in result.Partitions.OrderBy(p => p.Partition.Partition))
        {
            _ = taken.Error == BrokerErrorCode.None ? 0 : throw new BrokerException(taken.Error, taken.Message!);
            Dictionary<long, string> values = [];
            for (ReadOnlySpan<byte> rest = taken.Batches.Span; !rest.IsEmpty;)
            {
                RecordBatchView batch = new(rest[..(int)new RecordBatchView(rest).SizeBytes]);
                batch.ComputeCrc().ShouldBe(batch.Crc);
                foreach (var record in reader.Open(batch.Bytes))
                {
                    values.Add(record.Offset, Encoding.UTF8.GetString(record.Value.Span));
                }
                rest = rest[batch.Bytes.Length..];
            }
            all.AddRange(taken.Ranges.SelectMany(
                range => Enumerable.Sequence(range.First, range.Last, 1),
                (range, offset) => new Delivery(taken.Partition.Partition, offset, values[offset], range.Deliveries, request.Terms.Holder)));
        }
        return all;
    }

    /// <summary>Takes, and compares the values. A count above 1 follows its value after a #.</summary>
    public async Task<List<Delivery>> ExpectAsync(string values, int max = 100, int waitMs = 0)
    {
        List<Delivery> taken = await TakeAsync(max, waitMs);
        string.Join(' ', taken.Select(d => d.Count == 1 ? d.Value : $"{d.Value}#{d.Count}")).ShouldBe(values);
        return taken;
    }

    public async Task<BrokerErrorCode> TrySettleAsync(AcknowledgeType type, params IEnumerable<Delivery> deliveries) => (await Queues.SettleAsync(
        "g",
        [.. deliveries.Select(d => new Settlement(new(Topic.Id, d.Partition), d.Holder, SettlementKind.Receipt, [new(d.Offset, d.Offset, type)]))],
        Ct)).DefaultIfEmpty().Max();

    public async Task SettleAsync(AcknowledgeType type, params IEnumerable<Delivery> deliveries) =>
        (await TrySettleAsync(type, deliveries)).ShouldBe(BrokerErrorCode.None);

    public async Task<QueueStatus> DescribeAsync() => (await Queues.ListAsync("g", Topic.Id, Ct)).ShouldHaveSingleItem();

    public Task UntilAsync(QueueCounts counts) => OneThread.UntilAsync(async () => (await DescribeAsync()).Counts == counts, stepMs: 500);

    public Task<List<string>> ReadLettersAsync() => engine.ReadAllAsync(engine.Broker.Topics.Find("dead")!);
}
