using System.Collections.Concurrent;
using System.Text;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Tests.Engine;

/// <summary>Batches that name a schema which their leader lacks. Values that begin with "new" or "bad" do, and only the first kind exists.</summary>
public sealed class LateSchemaTests : IAsyncLifetime
{
    private readonly Registry _registry = new();
    private EngineRig _rig = null!;
    private TopicDescription _topic = null!;

    public async ValueTask InitializeAsync()
    {
        _rig = await EngineRig.StartAsync(EngineRig.Options with { Tail = new TailOptions { WaitingBytesMax = 1 << 20 } });
        _rig.NextPayloads = _registry;
        await _rig.RestartAsync();
        _topic = await _rig.CreateTopicAsync(config: [("confluent.value.schema.validation", "true"), ("compression.type", "gzip")]);
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData(Acks.None)]
    [InlineData(Acks.All)]
    public async Task Batch_waits_for_its_schema_and_keeps_its_place_without_a_retry(Acks acks)
    {
        Task<AppendResult>[] answers = [AppendAsync("new", acks: acks), AppendAsync("bad", acks: acks), AppendAsync("known", acks: acks)];
        answers.ShouldAllBe(answer => !answer.IsCompleted);

        _registry.Answer.SetResult(true);

        (await Task.WhenAll(answers)).Select(a => a.Error).ShouldBe([BrokerErrorCode.None, BrokerErrorCode.InvalidRecord, BrokerErrorCode.None]);
        await _rig.AppendAsync(_topic, "last");
        (await _rig.ReadAllAsync(_topic)).ShouldBe(["0:new", "1:known", "2:last"]);
    }

    [Fact]
    public async Task Waiting_batch_holds_back_only_its_own_producer()
    {
        Task<AppendResult> first = AppendAsync("new", producer: 1, sequence: 0), second = AppendAsync("known", producer: 1, sequence: 1);

        (await AppendAsync("other", producer: 2, sequence: 0)).BaseOffset.ShouldBe(0);
        _registry.Answer.SetResult(true);

        ((await first).BaseOffset, (await second).BaseOffset).ShouldBe((1, 2));
    }

    [Fact]
    public async Task Without_the_metadata_the_producer_retries_in_order()
    {
        Task<AppendResult> first = AppendAsync("new", producer: 1, sequence: 0), second = AppendAsync("known", producer: 1, sequence: 1);
        _registry.Answer.SetResult(false);
        ((await first).Error, (await second).Error).ShouldBe((BrokerErrorCode.Overloaded, BrokerErrorCode.Overloaded));

        _registry.Answer = new();
        _registry.Answer.SetResult(true);

        (await AppendAsync("new", producer: 1, sequence: 0)).BaseOffset.ShouldBe(0);
        (await AppendAsync("known", producer: 1, sequence: 1)).BaseOffset.ShouldBe(1);
    }

    [Fact]
    public async Task Batch_that_the_queue_has_refused_is_not_stored_and_its_check_reads_no_reused_buffer()
    {
        Task<AppendResult> withdrawn = AppendAsync("new");
        _rig.Broker.Partitions.Withdraw(new TopicPartition(_topic.Id, 0), withdrawn).ShouldBeTrue();
        await _rig.AppendAsync(_topic, "one");
        _registry.Seen.Clear();

        _registry.Answer.SetResult(true);

        await Eventually.TrueAsync(() => !_registry.Seen.IsEmpty);
        _registry.Seen.ShouldBe(["new"]);
        await _rig.AppendAsync(_topic, "two");
        (await _rig.ReadAllAsync(_topic)).ShouldBe(["0:one", "1:two"]);
    }

    [Fact]
    public async Task Flood_of_unknown_schemas_waits_only_up_to_the_limit_of_the_queue()
    {
        string value = "bad" + Convert.ToBase64String(System.Security.Cryptography.RandomNumberGenerator.GetBytes(100_000));
        Task<AppendResult>[] answers = [.. Enumerable.Range(0, 30).Select(_ => AppendAsync(value))];

        answers.Count(answer => !answer.IsCompleted).ShouldBe(_registry.Questions);
        _registry.Questions.ShouldBeInRange(1, 10);
        _registry.Answer.SetResult(true);
        (await Task.WhenAll(answers)).Count(a => a.Error == BrokerErrorCode.InvalidRecord).ShouldBe(_registry.Questions);
    }

    [Fact]
    public async Task Failing_check_refuses_its_batch_and_frees_the_next()
    {
        Task<AppendResult> first = AppendAsync("new"), second = AppendAsync("known");

        _registry.Answer.SetException(new InvalidOperationException("A bug."));

        ((await first).Error, (await second).BaseOffset).ShouldBe((BrokerErrorCode.Internal, 0));
    }

    [Fact]
    public async Task Producers_on_real_threads_keep_their_order_while_checks_end_at_any_time()
    {
        const int Producers = 4, Batches = 300;
        _registry.Answer.SetResult(true);

        await Task.WhenAll(Enumerable.Range(0, Producers).Select(producer => Task.Run(async () =>
        {
            Task<AppendResult>[] answers = [.. Enumerable.Range(0, Batches)
                .Select(i => AppendAsync($"{(i % 3 == 0 ? "new" : "old")} {producer} {i}"))];
            (await Task.WhenAll(answers)).ShouldAllBe(a => a.Error == BrokerErrorCode.None);
        })));

        (await _rig.ReadAllAsync(_topic)).Select(record => record.Split(' ')).GroupBy(words => words[1], words => words[2])
            .Count(numbers => numbers.SequenceEqual(Enumerable.Range(0, Batches).Select(i => $"{i}"))).ShouldBe(Producers);
    }

    private Task<AppendResult> AppendAsync(string value, long producer = -1, int sequence = -1, Acks acks = Acks.All) =>
        _rig.Append(_topic, EngineRig.Batch([value], producer, sequence), acks: acks);

    private sealed class Registry : IPayloadCheck
    {
        private int _questions;

        public TaskCompletionSource<bool> Answer { get; set; } = new();

        public ConcurrentQueue<string> Seen { get; } = new();

        public int Questions => _questions;

        public AppendResult? Check(string topic, TopicConfig config, RecordReader records, bool hasOneSchema, bool hasCaughtUp)
        {
            records.Read().ShouldBeTrue();
            string value = Encoding.UTF8.GetString(records.Current.Value.Span)[..3];
            Seen.Enqueue(value);
            return (value, hasCaughtUp) switch
            {
                ("new" or "bad", false) => AppendResult.Refused(BrokerErrorCode.Overloaded, "The schema is unknown."),
                ("bad", true) => AppendResult.Refused(BrokerErrorCode.InvalidRecord, "The schema is not registered."),
                _ => null,
            };
        }

        public async Task<bool> TryCatchUpAsync()
        {
            Interlocked.Increment(ref _questions);
            return await Answer.Task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
    }
}
