using System.Text;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Tests.Engine;

/// <summary>What the check of schemas does to other appends. Values that begin with "bad" name a schema that does not exist.</summary>
public sealed class SchemaWaitEffectTests : IAsyncLifetime
{
    private static readonly (string, string) Demand = ("confluent.value.schema.validation", "true");

    private readonly Registry _registry = new();
    private EngineRig _rig = null!;
    private TopicDescription _topic = null!;

    private TopicPartition Partition => new(_topic.Id, 0);

    public async ValueTask InitializeAsync()
    {
        _rig = await EngineRig.StartAsync(EngineRig.Options with { Tail = new TailOptions { WaitingBytesMax = 1 << 20 } });
        _rig.NextPayloads = _registry;
        await _rig.RestartAsync();
        _topic = await _rig.CreateTopicAsync(config: [Demand]);
    }

    public ValueTask DisposeAsync()
    {
        _registry.Answer.TrySetResult(true);
        return _rig.DisposeAsync();
    }

    // An API server sends references until it learns that the topic demands schemas.
    [Fact]
    public async Task Leader_declines_a_reference_for_a_topic_that_demands_schemas()
    {
        TopicDescription topic = await _rig.CreateTopicAsync("stored", durability: Durability.Object, config: [Demand]);
        await _rig.AppendAsync(topic, "known");
        byte[] header = EngineRig.Batch(["bad"])[..RecordBatchLayout.Records];
        SliceReference reference = new(Guid.NewGuid(), ObjectBytes: 8 << 20, Position: 64, UncompressedBytes: 100);

        AppendResult result = await _rig.Broker.Engine.Led.Find(new TopicPartition(topic.Id, 0))!.AppendReference(reference, header);

        result.Error.ShouldBe(PartitionWriter.Declined.Error);
    }

    [Fact]
    public async Task Full_queue_of_unknown_schemas_refuses_no_batch_that_need_not_wait()
    {
        string filler = new('x', 100_000);
        for (int i = 0; i < 11; i++)
        {
            _ = AppendAsync("bad" + filler, producer: 1, sequence: i);
        }

        AppendResult other = await AppendAsync("known" + filler, producer: 2, sequence: 0);

        other.Error.ShouldBe(BrokerErrorCode.None, other.Message);
    }

    [Fact]
    public async Task Final_refusal_ends_the_remembered_refusal_of_its_batch()
    {
        _registry.Answer.SetResult(false);
        (await AppendAsync("bad", producer: 1, sequence: 0)).Error.ShouldBe(BrokerErrorCode.Overloaded);
        _registry.Answer = new();
        _registry.Answer.SetResult(true);
        (await AppendAsync("bad", producer: 1, sequence: 0)).Error.ShouldBe(BrokerErrorCode.InvalidRecord);

        AppendResult next = await AppendAsync("known", producer: 1, sequence: 1);

        next.Error.ShouldBeOneOf([BrokerErrorCode.None, BrokerErrorCode.OutOfOrderSequence], next.Message);
    }

    [Fact]
    public async Task Batch_whose_request_times_out_learns_that_it_waited_for_a_schema()
    {
        Task<AppendResult> waiting = AppendAsync("bad");

        _rig.Broker.Partitions.Withdraw(Partition, waiting).ShouldBeTrue();

        (await waiting).Message!.ShouldContain("schema");
    }

    [Fact]
    public async Task Batch_behind_a_withdrawn_one_does_not_wait_for_its_check()
    {
        Task<AppendResult> first = AppendAsync("bad"), second = AppendAsync("known");

        _rig.Broker.Partitions.Withdraw(Partition, first).ShouldBeTrue();

        _rig.Broker.Partitions.Withdraw(Partition, second).ShouldBeFalse("Nothing holds the batch back, so it must have left the queue.");
        (await second).BaseOffset.ShouldBe(0);
    }

    private Task<AppendResult> AppendAsync(string value, long producer = -1, int sequence = -1) =>
        _rig.Append(_topic, EngineRig.Batch([value], producer, sequence));

    private sealed class Registry : IPayloadCheck
    {
        public TaskCompletionSource<bool> Answer { get; set; } = new();

        public AppendResult? Check(string topic, TopicConfig config, RecordReader records, bool hasOneSchema, bool hasCaughtUp)
        {
            records.Read().ShouldBeTrue();
            return Encoding.UTF8.GetString(records.Current.Value.Span[..3]) != "bad" ? null
                : hasCaughtUp ? AppendResult.Refused(BrokerErrorCode.InvalidRecord, "The schema is not registered.")
                : AppendResult.Refused(BrokerErrorCode.Overloaded, "The metadata does not respond.");
        }

        public async Task<bool> TryCatchUpAsync() => await Answer.Task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }
}
