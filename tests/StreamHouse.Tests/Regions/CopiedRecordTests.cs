using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Tests.Regions;

public sealed class CopiedRecordTests : MirrorRig
{
    [Fact]
    public async Task Paused_cleanup_follows_and_trims_nothing()
    {
        Set((TopicConfig.CleanupPausedName, "true"));
        Show(2, 10);
        await CreateAsync();
        await Eventually.TrueAsync(() => Rig.Status(Topic).LogStartOffset == 2);

        Show(6, 11);
        Source.Commits[("g", "t")] = 11;
        await UntilOffsetAsync("g", 11);

        (await PromoteAsync()).Warnings.ShouldBeEmpty();
        (Topic.Config.IsCleanupPaused, Rig.Status(Topic).LogStartOffset).ShouldBe((true, 2));
    }

    [Fact]
    public async Task New_partition_waits_for_the_settings_that_tell_whether_it_is_a_child_of_a_split()
    {
        await CreateAsync();
        (Source.RefusesSettings, Source.Partitions) = (true, 2);

        await UntilProblemAsync("It is busy.");
        Topic.Partitions.ShouldBe(1);

        Source.RefusesSettings = false;
        await Eventually.TrueAsync(() => Topic.Partitions == 2);
    }

    [Fact]
    public async Task Mirror_without_records_waits_while_its_source_has_trimmed_offsets_again()
    {
        await CreateAsync();
        Show(10, 10);
        await Eventually.TrueAsync(() => Rig.Status(Topic).LogStartOffset == 10);
        await Rig.RestartAsync(() => Task.Run(() => Show(0, 12, "other")));

        await UntilProblemAsync("records below offset 10, which were deleted. If that lasts, reset the mirror.");
        Rig.Status(Topic).LogEndOffset.ShouldBe(10);

        Show(10, 12);
        await Eventually.TrueAsync(() => Rig.Status(Topic).HighWatermark == 12);
    }

    [Fact]
    public async Task Source_that_has_lost_a_partition_gets_a_cure_that_works()
    {
        Source.Partitions = 2;
        await Mirrors.CreateAsync(new MirrorRequest("east") { Topic = "t" }, Ct);
        await Rig.RestartAsync(() => Task.FromResult(Source.Partitions = 1));

        await UntilProblemAsync("only 1 partitions at the source. If that lasts, reset the mirror.");
        await Mirrors.ResetAsync("t", _ => Task.CompletedTask, Ct);

        (await UntilAsync(m => m.State == MirroringState.Copying)).Partitions.Count.ShouldBe(1);
    }

    [Fact]
    public async Task Promotion_compares_the_log_starts()
    {
        Show(4, 10);
        await CreateAsync();
        await Eventually.TrueAsync(() => Rig.Status(Topic).LogStartOffset == 4);
        Set((TopicConfig.CleanupPausedName, "true"));
        Show(1, 10);

        await Mirrors.PromoteAsync("t", Promotion.Planned, Ct);
        await UntilProblemAsync("lacks the first 3 records");
        Set((TopicConfig.CleanupPausedName, "false"));

        (await PromoteAsync()).Warnings.ShouldHaveSingleItem().ShouldStartWith("The first 3 records");
    }

    [Theory]
    [InlineData(Promotion.Planned, "retention.ms", "3000")]
    [InlineData(Promotion.Forced, "retention.bytes", "0")]
    public async Task Promotion_counts_what_retention_would_delete_and_keeps_what_a_group_has_not_read(Promotion promotion, string name, string value)
    {
        Source.Settings = new Dictionary<string, string> { ["retention.ms"] = "-1", [name] = value };
        Source.Commits[("billing", "t")] = 4;
        Rig.NextOptions = Rig.NextOptions with { Lifecycle = new LifecycleOptions { RetentionInterval = TimeSpan.FromMilliseconds(30) } };
        await Rig.RestartAsync();
        await CreateAsync();
        await UntilOffsetAsync("billing", 4);
        await Rig.TierAsync(Topic);
        await Rig.RestartAsync(() => Task.Run(() => Clock.Shift(TimeSpan.FromMinutes(1))));
        await UntilAsync(m => m.State == MirroringState.Copying);

        string warning = (await PromoteAsync(promotion)).Warnings.ShouldHaveSingleItem();

        warning.ShouldMatch("^10 records are beyond .* 6 of them left: billing");
        await Eventually.TrueAsync(() => Rig.Status(Topic).LogStartOffset > 0);
        Rig.Status(Topic).LogStartOffset.ShouldBe(4);
        (await Should.ThrowAsync<BrokerException>(() => Mirrors.DeleteAsync("t", Ct))).Message.ShouldContain("would delete 6 records");
        await CommitAsync("billing", 10);
        await Eventually.TrueAsync(() => Rig.Status(Topic).LogStartOffset == 10);
        await Mirrors.DeleteAsync("t", Ct);
    }

    [Fact]
    public async Task Short_retention_of_tombstones_is_named_with_its_cure()
    {
        Set(("cleanup.policy", "compact"), ("delete.retention.ms", "0"));
        await CreateAsync();

        Source.Show(0, 13, At(12));

        (await UntilAsync(m => m.State == MirroringState.Behind)).Problem!.ShouldContain("raise delete.retention.ms at the source");
    }

    [Fact]
    public async Task Forgotten_epoch_of_a_compacted_source_has_two_reasons()
    {
        Set(("cleanup.policy", "compact"));
        byte[] later = At(0);
        RecordBatchStamp.SetOffset(later, 0, 2);
        Source.Show(0, 1, later);
        await CreateAsync();

        Source.EpochEnd = new RemoteOffset(50, Epoch: 0);
        await Rig.RestartAsync();

        (await UntilAsync(m => m.State == MirroringState.Diverged)).Problem!.ShouldContain("lost copied records, or compaction has emptied");
    }

    [Theory]
    [InlineData("9223372036854775807", null, long.MaxValue, long.MaxValue)]
    [InlineData("5", "9223372036854775807", 5, 5)]
    [InlineData("5", "7", 7, 5)]
    public async Task Old_limit_of_timestamps_stands_for_both_new_ones(string difference, string? after, long ahead, long behind)
    {
        Set([("message.timestamp.difference.max.ms", difference), .. after is null ? [] : new[] { ("message.timestamp.after.max.ms", after) }]);

        await CreateAsync();

        (Topic.Config.TimestampAfterMaxMs, Topic.Config.TimestampBeforeMaxMs).ShouldBe((ahead, behind));
    }
}
