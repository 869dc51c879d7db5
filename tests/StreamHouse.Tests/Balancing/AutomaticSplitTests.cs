using System.Text;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Tests.Balancing;

/// <summary>
/// A unified server without <c>balance=load</c>. A partition becomes hot in its second interval, and is due twenty intervals later.
/// </summary>
public sealed class AutomaticSplitTests : MeasuredServer
{
    private const int IntervalsUntilDue = 22;

    private static readonly byte[] ManyKeys = KeyedBatches.Of(KeyedBatches.Keys(percentOfOne: 10), valueBytes: 400);

    [Fact]
    public async Task A_topic_is_split_after_ten_hot_minutes_again_after_ten_more_and_never_beyond_its_setting()
    {
        TopicDescription topic = await CreateAsync(partitionsMax: 7);
        await RunAsync(topic, ManyKeys, IntervalsUntilDue - 1);
        (PartitionsOf(topic), (await PlanAsync()).Planned.Count).ShouldBe((1, 0));

        await LoadAsync(topic, ManyKeys, 1);
        (await PlanAsync()).Planned.ShouldHaveSingleItem().Kind.ShouldBe(BalanceStepKind.SplitTopic);
        await Rig.Broker.Engine.Balance.Balancer!.RunOnceAsync(Ct);

        PartitionsOf(topic).ShouldBe(2);
        (await PlanAsync()).Made.ShouldHaveSingleItem().Reason.ShouldBe(
            "t/0 has been hot for 10 min, and its largest key has 10 % of the bytes. The topic grows from 1 to 2 partitions.");
        await AwaitOpenAsync(topic);
        byte[] staying = KeyedBatches.Of(KeysOfFirst(partitions: 4), valueBytes: 4000);
        await RunAsync(topic, staying, 20);
        PartitionsOf(topic).ShouldBe(2);
        await RunAsync(topic, staying, 1);
        PartitionsOf(topic).ShouldBe(4);
        await AwaitOpenAsync(topic);
        await RunAsync(topic, staying, 30);
        PartitionsOf(topic).ShouldBe(4);
        (await PlanAsync()).Summary.ShouldContain("8 partitions would pass streamhouse.split.max.partitions=7");
    }

    [Theory]
    [InlineData(0, 10, "runs alone")]
    [InlineData(8, 51, "one key has 51 % of its bytes")]
    public async Task No_topic_is_split_without_the_setting_or_for_one_key(int partitionsMax, int percentOfOne, string summary)
    {
        TopicDescription topic = await CreateAsync(partitionsMax);

        await RunAsync(topic, KeyedBatches.Of(KeyedBatches.Keys(percentOfOne), valueBytes: 400), IntervalsUntilDue + 2);

        PartitionsOf(topic).ShouldBe(1);
        (await PlanAsync()).Summary.ShouldContain(summary);
    }

    [Fact]
    public async Task A_refusal_is_logged_and_shown_and_the_next_attempt_waits_ten_minutes()
    {
        TopicDescription topic = await Rig.CreateTopicAsync(config: [(TopicConfig.SplitPartitionsMaxName, "8"), ("cleanup.policy", "compact")]);

        await RunAsync(topic, ManyKeys, IntervalsUntilDue + 19);

        Refusals().ShouldBe(1);
        BalanceInfo report = await PlanAsync();
        (report.Planned.Count, report.Made.Count).ShouldBe((0, 0));
        report.Summary.ShouldContain("the last attempt was refused.");
        report.Summary.ShouldContain("compact");
        await RunAsync(topic, ManyKeys, 1);
        Refusals().ShouldBe(2);

        int Refusals() => Log.All.Count(line => line.StartsWith("Warning: The balancer cannot split topic 't'", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("-1")]
    [InlineData("many")]
    public async Task A_wrong_limit_is_refused(string limit) =>
        (await Should.ThrowAsync<BrokerException>(() => Rig.CreateTopicAsync(config: (TopicConfig.SplitPartitionsMaxName, limit))))
        .Message.ShouldContain("from 0 to 100000");

    private static IEnumerable<string?> KeysOfFirst(int partitions) => KeyedBatches.Keys(0).Where(
        key => KeyPartitioner.PartitionOf(Encoding.UTF8.GetBytes(key!), partitions) == 0);

    private Task<TopicDescription> CreateAsync(int partitionsMax) =>
        Rig.CreateTopicAsync(config: [(TopicConfig.SplitPartitionsMaxName, $"{partitionsMax}"), (TopicConfig.PartitionerName, "murmur2")]);

    private int PartitionsOf(TopicDescription topic) => Rig.Broker.Topics.Find(topic.Id)!.Partitions;

    private Task<BalanceInfo> PlanAsync() => Rig.Broker.Loads.PlanAsync(Ct);

    private Task AwaitOpenAsync(TopicDescription topic) => Eventually.TrueAsync(() =>
    {
        Clock.Advance(TimeSpan.FromMilliseconds(100));
        return Rig.Broker.Topics.Find(topic.Id)!.Splits is { IsSplitting: false };
    });

    private async Task RunAsync(TopicDescription topic, byte[] batch, int intervals)
    {
        for (int i = 0; i < intervals; i++)
        {
            await LoadAsync(topic, batch, 1);
            await Rig.Broker.Engine.Balance.Balancer!.RunOnceAsync(Ct);
        }
    }
}
