using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Merging;
using StreamHouse.Tests.Support;
using static StreamHouse.Tests.Compaction.CompactionRig;

namespace StreamHouse.Tests.Compaction;

/// <summary>When a partition is compacted, and how fast.</summary>
public sealed class CompactionScheduleTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly ManualTimeProvider _clock = new();

    [Fact]
    public async Task A_pass_waits_for_the_dirty_ratio()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateCompactedAsync(("min.cleanable.dirty.ratio", "0.5"));
        await rig.WriteAsync(topic, "a=1", "b=1");
        await rig.CompactAsync();

        await rig.WriteAsync(topic, "a=2", "a=3");
        await rig.CompactAsync();
        (await rig.LogAsync(topic)).ShouldBe("0:a=1 1:b=1 2:a=2 3:a=3");

        await rig.WriteAsync(topic, "a=4");
        await rig.CompactAsync();
        (await rig.LogAsync(topic)).ShouldBe("1:b=1 4:a=4");
    }

    [Fact]
    public async Task Records_within_the_minimum_lag_neither_go_nor_replace_others()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand, _clock);
        TopicDescription topic = await rig.CreateCompactedAsync(("min.compaction.lag.ms", "600000"));
        await WriteNowAsync(rig, topic, "a=1 a=2");
        _clock.Advance(5 * Minute);
        await WriteNowAsync(rig, topic, "a=3 a=4");
        await rig.CompactAsync();
        (await rig.LogAsync(topic)).ShouldBe("0:a=1 1:a=2 2:a=3 3:a=4");

        _clock.Advance(6 * Minute);
        await rig.CompactAsync();
        (await rig.LogAsync(topic)).ShouldBe("1:a=2 2:a=3 3:a=4");

        _clock.Advance(5 * Minute);
        await rig.CompactAsync();
        (await rig.LogAsync(topic)).ShouldBe("3:a=4");
    }

    [Theory]
    [InlineData("max.compaction.lag.ms", "1", 2)]
    [InlineData("segment.ms", "0.5", 2)]
    [InlineData("delete.retention.ms", "0.5", 5)]
    public async Task A_few_dirty_records_of_a_quiet_topic_are_compacted_in_time(string twoMinutes, string ratio, int minutes)
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with { Compaction = AtOnce with { DirtyBytesMin = 4 << 20 } }, _clock);
        TopicDescription topic = await rig.CreateCompactedAsync((twoMinutes, "120000"), ("min.cleanable.dirty.ratio", ratio));
        await WriteNowAsync(rig, topic, "a=1 a=2");
        _clock.Advance((minutes * Minute) - TimeSpan.FromSeconds(1));
        await rig.CompactAsync();
        (await rig.LogAsync(topic)).ShouldBe("0:a=1 1:a=2");

        _clock.Advance(TimeSpan.FromSeconds(2));
        await rig.CompactAsync();

        (await rig.LogAsync(topic)).ShouldBe("1:a=2");
    }

    [Fact]
    public async Task A_partition_with_nothing_to_do_costs_no_query()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand, _clock);
        TopicDescription topic = await rig.CreateCompactedAsync(("delete.retention.ms", "0"));
        await rig.WriteAsync(topic, "a=1", "a");
        for (int i = 0; i < 3; i++)
        {
            await rig.CompactAsync();
        }
        int queries = 0;
        rig.Metadata.OnCall = name => queries += name == nameof(ICompactionStore.ReadCompactionStateAsync) ? 1 : 0;

        _clock.Advance(60 * Minute);
        await rig.CompactAsync();

        queries.ShouldBe(0);
        (await rig.LogAsync(topic)).ShouldBe("1:a", "the last record of the log stays");
    }

    [Fact]
    public async Task A_pass_keeps_the_rate_limit_while_appends_go_on()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with { Compaction = AtOnce with { BytesPerSecondMax = 100_000 } }, _clock);
        TopicDescription topic = await rig.CreateCompactedAsync();
        await rig.WriteAsync(topic, [.. Enumerable.Repeat($"a={new string('x', 50_000)}", 4)]);
        long began = _clock.GetTimestamp();

        Task compaction = rig.CompactAsync();
        await rig.WriteAsync(topic, "b=1");
        await Eventually.TrueAsync(() =>
        {
            _clock.Advance(TimeSpan.FromMilliseconds(100));
            return compaction.IsCompleted;
        });

        await compaction;
        _clock.GetElapsedTime(began).TotalSeconds.ShouldBeGreaterThanOrEqualTo(4, "a pass reads dirty slices twice");
        (await rig.RowsAsync(topic)).Sum(r => r.Records).ShouldBe(2);
    }

    private Task<long> WriteNowAsync(EngineRig rig, TopicDescription topic, string batch) =>
        rig.WriteAsync(topic, Batch(batch, timestamp: _clock.GetUtcNow().ToUnixTimeMilliseconds() - 1));
}
