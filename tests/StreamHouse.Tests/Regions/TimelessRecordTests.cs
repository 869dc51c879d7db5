using StreamHouse.Broker.Lifecycle;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Tests.Regions;

/// <summary>A record with an old timestamp, or without any, expires by the time of its upload.</summary>
public sealed class TimelessRecordTests : MirrorRig
{
    [Theory]
    [InlineData(1_000)]
    [InlineData(-1)]
    public async Task Promotion_keeps_an_unread_record_that_is_beyond_the_retention(long timestamp)
    {
        Set(("retention.ms", "3600000"));
        Source.Show(0, 1, Timed(0, timestamp));
        await CreateAsync();
        await Eventually.TrueAsync(() => Rig.Status(Topic).HighWatermark == 1);
        await Rig.TierAsync(Topic);
        await Rig.RestartAsync(() => Task.Run(() => Clock.Shift(TimeSpan.FromHours(2))));
        Source.Show(0, 2, Timed(0, timestamp), Timed(1, Clock.GetUtcNow().ToUnixTimeMilliseconds()));
        await UntilAsync(m => m.Partitions[0].Offset == 2);
        await CommitAsync("g", 0);
        IReadOnlyList<SegmentRow> segments = await Rig.Broker.Partitions.ListSegmentsAsync(new(Topic.Id, 0), 0, 10, Ct);
        RetentionPolicy.LogStart(segments, Topic.Config, Clock.GetUtcNow(), 0, 2).ShouldBe(1);

        (await PromoteAsync()).Warnings.ShouldContain(warning => warning.Contains("Retention keeps"));
    }

    [Theory]
    [InlineData(false, -1)]
    [InlineData(true, -1)]
    [InlineData(true, 1_000)]
    public async Task Promotion_does_not_call_a_record_overdue_that_was_just_copied(bool isUploaded, long timestamp)
    {
        Set(("retention.ms", "3600000"));
        Source.Show(0, 2, Timed(0, timestamp), Timed(1, timestamp));
        await CreateAsync();
        await Eventually.TrueAsync(() => Rig.Status(Topic).HighWatermark == 2);
        await (isUploaded ? Rig.TierAsync(Topic) : Task.CompletedTask);

        (await PromoteAsync()).Warnings.ShouldBeEmpty();
    }

    private static byte[] Timed(long offset, long timestamp)
    {
        byte[] batch = EngineRig.Batch(["v"], timestamp: timestamp);
        RecordBatchStamp.SetOffset(batch, offset, 0);
        return batch;
    }
}
