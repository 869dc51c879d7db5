using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Monitoring;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Insight;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Insight;

/// <summary>The last minutes of one server.</summary>
public sealed class ActivityHistoryTests
{
    private static readonly TopicDescription Topic = new(new TopicId(Guid.NewGuid()), "t", 1, Durability.Local, TopicConfig.Default, default);

    private readonly ManualTimeProvider _clock = new();
    private readonly ActivityLedger _ledger = new();
    private readonly TopicCatalog _topics;
    private readonly ActivityHistory _history;

    public ActivityHistoryTests()
    {
        _topics = new TopicCatalog(_clock);
        _topics.Put(Topic);
        _history = new ActivityHistory(_ledger, _topics, () => null, "a", _clock);
    }

    [Fact]
    public async Task Engine_counts_traffic_by_topic_and_lag_by_group_and_sampling_asks_no_store()
    {
        await using EngineRig rig = await EngineRig.StartAsync(clock: _clock);
        TopicDescription topic = await rig.CreateTopicAsync("busy");
        await rig.CreateTopicAsync("idle");
        string[] values = ["a", "b", "c", "d"];
        await rig.AppendAsync(topic, values);
        await rig.ReadAllAsync(topic);
        await rig.ReadAllAsync(topic);
        foreach ((string group, long offset) in new[] { ("near", 3), ("far", 1), ("done", 4) })
        {
            await rig.Broker.Groups.CommitOffsetsAsync(group, null, [new OffsetCommit(new TopicPartition(topic.Id, 0), offset)], Ct);
        }
        await rig.Broker.Monitor.MeasureLagAsync(Ct);
        rig.Metadata.Unavailable = true;

        _clock.Advance(TimeSpan.FromSeconds(2));
        rig.Broker.Monitor.SampleActivity();

        ServerActivity activity = rig.Broker.Server.ReadActivity(0);
        double bytes = EngineRig.Batch(values).Length;
        activity.Topics.ShouldBe([new TopicRate("busy", new Traffic(2, bytes / 2, 4, bytes))]);
        activity.Groups.ShouldBe([new LaggingGroup("far", 3), new LaggingGroup("near", 1)]);
        activity.Samples.Select(s => (s.PerSecond, s.Lag)).ShouldBe([(activity.PerSecond, 4)]);

        await Should.ThrowAsync<MetadataUnavailableException>(rig.Broker.Monitor.MeasureLagAsync(Ct));
        _clock.Advance(TimeSpan.FromSeconds(2));
        rig.Broker.Server.ReadActivity(activity.NewestStep).Samples.ShouldHaveSingleItem().Lag.ShouldBeNull("An unknown lag is not zero.");
        rig.Metadata.Unavailable = false;
    }

    [Fact]
    public void History_keeps_a_quarter_of_an_hour_and_rates_only_ten_seconds()
    {
        for (int i = 0; i < 1000; i++)
        {
            Step(records: i < 995 ? 100 : i == 999 ? 10 : 0);
        }

        ServerActivity activity = _history.Read(0);

        activity.Samples.Count.ShouldBe(450);
        activity.Samples[^1].End.ShouldBe(_clock.GetUtcNow());
        activity.PerSecond.RecordsIn.ShouldBe(1);
        _topics.Remove(Topic);
        _history.Read(0).Topics.ShouldBeEmpty();
    }

    [Fact]
    public void Paused_process_spreads_its_traffic_over_the_missed_steps()
    {
        Step(records: 60, seconds: 6);
        _history.Read(0).Samples.Select(s => s.PerSecond.RecordsIn).ShouldBe([10, 10, 10]);

        Step(records: 0, seconds: 86_400 * 365);
        _history.Read(0).Samples.Count.ShouldBe(450);
    }

    [Fact]
    public void Clock_that_is_set_back_does_not_stop_the_samples()
    {
        Step(records: 2);
        _clock.JumpWallClock(TimeSpan.FromHours(-1));

        Step(records: 4);

        ActivitySample sample = _history.Read(0).Samples.ShouldHaveSingleItem();
        (sample.End, sample.PerSecond.RecordsIn).ShouldBe((_clock.GetUtcNow(), 2));
    }

    private void Step(int records, int seconds = 2)
    {
        _ledger.CountAppended(Topic.Id, records, 0);
        _clock.Advance(TimeSpan.FromSeconds(seconds));
        _history.Sample();
    }
}
