using System.Text;
using StreamHouse.Broker;
using StreamHouse.Broker.Compaction;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Reclaiming;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Compaction;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;
using static StreamHouse.Tests.Merging.MergeRig;

namespace StreamHouse.Tests.Merging;

public sealed class ReclaimerTests
{
    private static readonly string Large = new('x', 200_000);

    [Fact]
    public async Task A_deleted_topic_frees_the_objects_that_it_shares_with_a_quiet_one()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        (TopicDescription large, TopicDescription quiet) = await ShareAsync(rig, Large, uploads: 5);
        IReadOnlyList<SegmentRow> before = await rig.RowsAsync(quiet);
        await DeleteAsync(rig, large);
        (await rig.Store.MeasureDeadBytesAsync(Ct)).SharedBytes.ShouldBeInRange(995_000, 1_005_000);

        await FreeAsync(rig);

        BrokerUsage usage = await rig.Broker.Server.MeasureUsageAsync(Ct);
        usage.DeadBytes.ShouldBe(0);
        usage.HeldBytes!.Value.ShouldBeGreaterThan(1_000_000);
        await rig.CollectAsync();
        StoredBytes(rig).ShouldBeLessThan(5000);
        (await rig.RowsAsync(quiet)).Select(r => (r.BaseOffset, r.MaxTimestamp)).ShouldBe(before.Select(r => (r.BaseOffset, r.MaxTimestamp)));
        (await rig.ReadAllAsync(quiet)).ShouldBe(["0:q", "1:q", "2:q", "3:q", "4:q"]);
        (await SegmentInspector.InspectAsync(rig.Objects, (await rig.RowsAsync(quiet))[0].Key, Ct)).Problems.ShouldBeEmpty();
    }

    [Fact]
    public async Task An_object_without_live_records_counts_as_held_before_it_is_pruned()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.AppendAsync(topic, Large);
        await rig.TierAsync(topic);

        await rig.Store.DeleteTopicAsync(topic.Id, Ct);

        SpaceSurvey survey = await rig.Broker.Reclaimer!.SurveyAsync(isFull: false, pace: null, Ct);
        (survey.LiveBytes, survey.DeadBytes, survey.HeldBytes).ShouldBe((0, 0, StoredBytes(rig)));
        BrokerUsage usage = await rig.Broker.Server.MeasureUsageAsync(Ct);
        (usage.ObjectBytes, usage.DeadBytes, usage.HeldBytes).ShouldBe((0, 0, StoredBytes(rig)));
    }

    [Fact]
    public async Task A_small_dead_slice_stays_until_the_sweep_which_copies_its_object_once()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        (TopicDescription large, TopicDescription quiet) = await ShareAsync(rig, Large, uploads: 2, quietValue: "secret");
        await DeleteAsync(rig, quiet);
        int puts = rig.Objects.Puts;

        await FreeAsync(rig);
        rig.Objects.Puts.ShouldBe(puts);
        await SweepAsync(rig);
        await SweepAsync(rig);

        rig.Objects.Puts.ShouldBe(puts + 2);
        Has(rig, "secret").ShouldBeFalse();
        (await rig.ReadAllAsync(large)).Count.ShouldBe(2);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_newest_slice_loses_its_trimmed_batches_and_keeps_its_producers(int logStart)
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.Append(topic, EngineRig.Batch(["secret"], producer: 7, sequence: 0));
        await rig.Append(topic, EngineRig.Batch(["second"], producer: 7, sequence: 1));
        await rig.TierAsync(topic);
        await rig.Broker.Partitions.DeleteRecordsAsync(new(topic.Id, 0), logStart, Ct);

        await SweepAsync(rig);
        int puts = rig.Objects.Puts;
        await SweepAsync(rig);

        (rig.Objects.Puts, Has(rig, "secret"), Has(rig, "second")).ShouldBe((puts, false, logStart == 1));
        await rig.RestartAsync();
        (await rig.Append(topic, EngineRig.Batch(["second"], producer: 7, sequence: 1))).BaseOffset.ShouldBe(1);
        (await rig.ReadAllAsync(topic, logStart)).ShouldBe(logStart == 1 ? ["1:second"] : []);
    }

    [Fact]
    public async Task A_merge_that_has_read_a_row_before_its_move_is_refused()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        (TopicDescription large, TopicDescription quiet) = await ShareAsync(rig, Large, uploads: 1);
        SegmentRow row = (await rig.RowsAsync(quiet))[0];
        await DeleteAsync(rig, large);

        await FreeAsync(rig);

        MergedSlice merged = new(new(row.Partition, row.Epoch, 0, 1, 0, row.Length, 0, 1, []), [row]);
        (await rig.Store.CommitMergeAsync(new(Guid.NewGuid(), "merged", 1, MergeLevel.First, [merged]), Ct)).ShouldBeFalse();
    }

    [Fact]
    public async Task Slices_that_have_moved_are_still_merged()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription quiet = await rig.CreateTopicAsync("quiet");
        for (int i = 0; i < 4; i++)
        {
            TopicDescription large = await rig.CreateTopicAsync($"large-{i}");
            await rig.AppendAsync(large, Large);
            await rig.AppendAsync(quiet, "q");
            await rig.TierAsync(quiet);
            await DeleteAsync(rig, large);
        }
        await FreeAsync(rig);
        (await rig.RowsAsync(quiet)).ShouldAllBe(row => SegmentKeys.IsMoved(row.Key));

        IReadOnlyList<SmallSlice> small = await rig.Store.ListSmallSlicesAsync(new(quiet.Id, 0), 0, long.MaxValue, 10, Ct);

        small.Select(slice => slice.Level).ShouldBe(Enumerable.Repeat(MergeLevel.Uploaded, 4));
        MergedSlice merged = new(new(new(quiet.Id, 0), small[0].Row.Epoch, 0, 3, 0, 1, 0, 3, []), [.. small.Take(3).Select(slice => slice.Row)]);
        (await rig.Store.CommitMergeAsync(new(Guid.NewGuid(), "merged", 1, MergeLevel.First, [merged]), Ct)).ShouldBeTrue();
        (await rig.EndsAsync(quiet)).ShouldBe([3, 4]);
    }

    [Fact]
    public async Task A_damaged_object_stays_and_does_not_hold_up_the_others()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        (TopicDescription large, TopicDescription quiet) = await ShareAsync(rig, Large, uploads: 2);
        SegmentRow damaged = (await rig.RowsAsync(quiet))[0];
        rig.Stored[damaged.Key][damaged.Position + damaged.Length - 2] ^= 1;
        await DeleteAsync(rig, large);

        await FreeAsync(rig);

        (await rig.RowsAsync(quiet)).Select(row => SegmentKeys.IsMoved(row.Key)).ShouldBe([false, true]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_slice_that_moves_while_its_producers_load_keeps_them(int logStart)
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        (TopicDescription large, TopicDescription quiet) = (await rig.CreateTopicAsync("large"), await rig.CreateTopicAsync("quiet"));
        byte[] batch = EngineRig.Batch(["q"], producer: 7, sequence: 0);
        await rig.AppendAsync(large, Large);
        await rig.Append(quiet, batch);
        await rig.TierAsync(quiet);
        await rig.Broker.Partitions.DeleteRecordsAsync(new(quiet.Id, 0), logStart, Ct);
        await DeleteAsync(rig, large);
        await rig.RestartAsync();

        // A full store deletes the old object within seconds.
        rig.Objects.BeforeRead = () => SweepAsync(rig);
        AppendResult retry = await rig.Append(quiet, batch);

        rig.Objects.BeforeRead.ShouldBeNull();
        (retry.Error, retry.BaseOffset).ShouldBe((BrokerErrorCode.None, 0), retry.Message);
    }

    [Fact]
    public async Task An_object_that_is_replaced_and_deleted_during_a_move_is_not_damaged()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        (TopicDescription large, _) = await ShareAsync(rig, Large, uploads: 1);
        await DeleteAsync(rig, large);
        rig.Objects.BeforeRead = () => SweepAsync(rig);

        await FreeAsync(rig);

        rig.Read("streamhouse.damaged_objects").ShouldBe(0);
    }

    [Theory]
    [InlineData(OffsetQuery.ByTimestamp)]
    [InlineData(OffsetQuery.MaxTimestamp)]
    public async Task A_search_by_time_follows_a_row_whose_object_has_just_gone(OffsetQuery query)
    {
        await using EngineRig rig = await EngineRig.StartAsync(MergeRig.ByHand);
        TopicDescription topic = await rig.CreateTopicAsync(durability: Durability.Object);
        await rig.FillAsync(topic, 3);
        await rig.RestartAsync();
        string first = (await rig.RowsAsync(topic))[0].Key;
        rig.Metadata.AfterList = async () =>
        {
            await rig.MergeAsync();
            await rig.CollectAsync();
        };

        OffsetResult found = await rig.Broker.Partitions.FindOffsetAsync(new(topic.Id, 0), query, 1000, ReadConsistency.Strong, Ct);

        (found.Offset, rig.Segments().Contains(first), rig.Read("streamhouse.damaged_objects")).ShouldBe((0, false, 0));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_object_that_is_moved_and_deleted_during_a_merge_or_a_compaction_is_not_damaged(bool compacts)
    {
        await using EngineRig rig = await EngineRig.StartAsync(
            CompactionRig.ByHand with { Merging = ByHand.Merging with { MemoryBytesMax = 2 << 20 }, Tail = ByHand.Tail });
        TopicDescription topic = await rig.CreateCompactedAsync();

        // With these limits, neither a copy nor the tail keeps so large a slice.
        await rig.WriteAsync(topic, $"a={Large}", "b=1", "c=1");
        SegmentRow first = (await rig.RowsAsync(topic))[0];
        rig.Objects.BeforeRead = async () =>
        {
            SliceCommit slice = new(first.Partition, first.Epoch, 0, 1, first.Position, first.Length, first.MaxTimestamp, 1, []);
            (await rig.Store.CommitMoveAsync(new(Guid.NewGuid(), "moved", first.ObjectBytes, [new(slice, first.ObjectId)]), Ct)).ShouldBeTrue();
            await rig.CollectAsync();
        };

        await (compacts ? rig.CompactAsync() : rig.MergeAsync());

        rig.Objects.BeforeRead.ShouldBeNull();
        rig.Read("streamhouse.damaged_objects").ShouldBe(0);
    }

    [Theory]
    [InlineData(nameof(IMergeStore.CommitMergeAsync))]
    [InlineData(nameof(ICompactionStore.CommitCompactionAsync))]
    public async Task A_copy_whose_commit_has_failed_does_not_keep_its_records_for_weeks(string commit)
    {
        await using EngineRig rig = await EngineRig.StartAsync(CompactionRig.ByHand);
        TopicDescription topic = await rig.CreateCompactedAsync();
        await rig.WriteAsync(topic, "a=1", "a=2", "b=1");
        IReadOnlyList<string> uploads = rig.Segments();
        rig.Metadata.OnCall = name => _ = name != commit ? 0 : throw new MetadataUnavailableException("no leader, says the test");

        await Should.ThrowAsync<MetadataUnavailableException>(commit.Contains("Merge") ? rig.MergeAsync() : rig.CompactAsync());

        string copy = rig.Segments().Except(uploads).ShouldHaveSingleItem();
        await Eventually.TrueAsync(async () => (await rig.Store.ListPendingDeletesAsync(-TimeSpan.FromHours(1), 10, Ct)).Any(o => o.Key == copy));
    }

    [Fact]
    public void A_few_dirty_records_are_compacted_in_time()
    {
        CompactionState state = new(0, 0, 10, 11, 11) { DirtyBytes = 1, CleanBytes = 1000, DirtyWrittenAtMs = 5, DirtyCommittedAtMs = 5 };

        CompactionPolicy.DirtyDueAt(state, TopicConfig.Default, new() { DirtyAgeMax = TimeSpan.FromSeconds(1) }).ShouldBe(1005);
    }

    [Fact]
    public async Task A_large_topic_gets_an_object_of_its_own()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        (TopicDescription large, TopicDescription quiet) = (await rig.CreateTopicAsync("large"), await rig.CreateTopicAsync("quiet"));
        await rig.AppendAsync(quiet, "q");
        for (int i = 0; i < 22; i++)
        {
            await rig.AppendAsync(large, Large);
        }

        await rig.TierAsync(large);

        (await rig.RowsAsync(quiet)).ShouldHaveSingleItem().ObjectBytes.ShouldBeLessThan(1000);
    }

    [Fact]
    public void A_full_store_opens_within_a_minute_of_a_deletion() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        (TopicDescription large, TopicDescription quiet) = await ShareAsync(rig, Large, uploads: 5);
        rig.Stored.BytesMax = StoredBytes(rig) + 20_000;
        await rig.AppendAsync(quiet, Large);
        rig.Broker.Uploads.Flush();
        await OneThread.PassAsync(10_000);
        rig.Status(quiet).TieredEndOffset.ShouldBe(5);

        await rig.Broker.TopicAdmin.DeleteAsync(large.Id, Ct);
        await OneThread.PassAsync(20_000);

        rig.Status(quiet).TieredEndOffset.ShouldBe(6);
        (await rig.ReadAllAsync(quiet)).Count.ShouldBe(6);
    });

    [Fact]
    public void A_full_store_deletes_without_pauses() => OneThread.Simulate(async () =>
    {
        const int Uploads = 70;
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        (TopicDescription gone, TopicDescription next) = (await rig.CreateTopicAsync("gone"), await rig.CreateTopicAsync("next"));
        for (int i = 0; i < Uploads; i++)
        {
            await rig.AppendAsync(gone, "v");
            await rig.TierAsync(gone);
        }
        rig.Stored.BytesMax = StoredBytes(rig) + 20_000;
        await rig.AppendAsync(next, Large);
        rig.Broker.Uploads.Flush();

        await rig.Broker.TopicAdmin.DeleteAsync(gone.Id, Ct);
        await OneThread.UntilAsync(() => rig.Segments().Count < Uploads);

        rig.Segments().ShouldBeEmpty();
    });

    [Fact]
    public void A_routine_survey_rests_after_each_page() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options);
        Dictionary<string, DateTimeOffset> firstCalls = [];
        rig.Metadata.OnCall = method => firstCalls.TryAdd(method, OneThread.Clock!.GetUtcNow());
        rig.Metadata.BeforeCall = () => OneThread.PassAsync(50);

        await OneThread.UntilAsync(() => firstCalls.ContainsKey(nameof(rig.Store.MeasureHeldBytesAsync)));

        TimeSpan step = firstCalls[nameof(rig.Store.MeasureHeldBytesAsync)] - firstCalls[nameof(rig.Store.ListObjectUsesAsync)];
        step.TotalMilliseconds.ShouldBeGreaterThanOrEqualTo(500);
        rig.Metadata.BeforeCall = null;
    });

    [Theory]
    [InlineData(8_000_000, false)]
    [InlineData(100_000_000, true)]
    public void Deleted_objects_go_early_only_if_they_would_fill_the_store(long storeBytes, bool keepsAll) => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        (rig.Stored.BytesMax, rig.Stored.KnowsRoom) = (storeBytes, true);
        const int Uploads = 50;

        for (int i = 0; i < Uploads; i++)
        {
            TopicDescription topic = await rig.CreateTopicAsync($"topic-{i}");
            await rig.AppendAsync(topic, Large);
            await rig.TierAsync(topic);
            await rig.Broker.TopicAdmin.DeleteAsync(topic.Id, Ct);
            await OneThread.PassAsync(2000);
        }

        rig.Objects.Puts.ShouldBe(Uploads, "No upload was refused.");
        (rig.Segments().Count == Uploads).ShouldBe(keepsAll);
    });

    [Fact]
    public async Task The_last_row_of_a_deleted_topic_goes_after_its_time()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        (TopicDescription large, TopicDescription quiet) = await ShareAsync(rig, "v", uploads: 1);
        await rig.Broker.TopicAdmin.DeleteAsync(large.Id, Ct);
        await rig.CreateTopicAsync("later");
        (await rig.Store.ForgetDeletedTopicsAsync(-TimeSpan.FromHours(1), Ct)).ShouldBe(0);
        await rig.Store.PruneAsync(1000, Ct);

        (await rig.Store.ForgetDeletedTopicsAsync(TimeSpan.FromHours(1), Ct)).ShouldBe(0);
        (await rig.Store.ForgetDeletedTopicsAsync(-TimeSpan.FromHours(1), Ct)).ShouldBe(1);

        await rig.RestartAsync();
        (await rig.ReadAllAsync(quiet)).ShouldBe(["0:q"]);
    }

    [Fact]
    public void Deleted_records_leave_the_objects_and_the_node_log_in_time() => OneThread.Simulate(async () =>
    {
        TimeSpan limit = TimeSpan.FromSeconds(40), second = TimeSpan.FromSeconds(1);
        BrokerOptions options = EngineRig.Options with
        {
            Lifecycle = new() { EraseWithin = limit, RetentionInterval = second, CollectInterval = second, DeleteDelay = second },
            Merging = new() { Interval = second },
        };
        await using EngineRig rig = await EngineRig.StartAsync(options);
        TopicDescription kept = await rig.CreateTopicAsync("kept", config: ("retention.ms", "-1"));
        await OneThread.PassAsync((int)limit.TotalMilliseconds);
        TopicDescription gone = await rig.CreateTopicAsync("gone");
        for (int i = 0; i < 20; i++)
        {
            await rig.AppendAsync(gone, "secret" + Large);
            await rig.AppendAsync(kept, "k");
            await rig.TierAsync(kept);
        }
        await rig.AppendAsync(gone, "secret");
        await rig.AppendAsync(kept, "k");
        await rig.TierAsync(kept);
        (await LogHasAsync(rig, "secret")).ShouldBeTrue();

        await rig.Broker.TopicAdmin.DeleteAsync(gone.Id, Ct);
        await OneThread.PassAsync((int)limit.TotalMilliseconds);

        (Has(rig, "secret"), await LogHasAsync(rig, "secret")).ShouldBe((false, false));
        await rig.AppendAsync(kept, "k");
        await rig.CrashAsync();
        (await rig.ReadAllAsync(kept)).Count.ShouldBe(22);
    });

    private static async Task<(TopicDescription, TopicDescription)> ShareAsync(EngineRig rig, string value, int uploads, string quietValue = "q")
    {
        (TopicDescription large, TopicDescription quiet) = (await rig.CreateTopicAsync("large"), await rig.CreateTopicAsync("quiet"));
        for (int i = 0; i < uploads; i++)
        {
            await rig.AppendAsync(large, value);
            await rig.AppendAsync(quiet, quietValue);
            await rig.TierAsync(quiet);
        }
        return (large, quiet);
    }

    private static async Task DeleteAsync(EngineRig rig, TopicDescription topic)
    {
        await rig.Broker.TopicAdmin.DeleteAsync(topic.Id, Ct);
        await rig.Store.PruneAsync(1000, Ct);
    }

    private static async Task<Reclaimer> AgeAsync(EngineRig rig)
    {
        await rig.ExecuteAsync("UPDATE objects SET changed_at = changed_at - 3 * 86400000 WHERE state = 'live'");
        return rig.Broker.Reclaimer!;
    }

    private static async Task FreeAsync(EngineRig rig)
    {
        Reclaimer reclaimer = await AgeAsync(rig);
        await reclaimer.FreeAsync(await reclaimer.SurveyAsync(isFull: false, pace: null, Ct), isFull: false, pace: null, Ct);
    }

    private static async Task SweepAsync(EngineRig rig)
    {
        (await (await AgeAsync(rig)).SweepAsync(Guid.Empty, Ct)).ShouldBe((null, true));
        await rig.CollectAsync();
    }

    private static long StoredBytes(EngineRig rig) => rig.Segments().Sum(key => (long)rig.Stored[key].Length);

    private static bool Has(EngineRig rig, string text) =>
        rig.Segments().Any(key => rig.Stored[key].AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0);

    private static async Task<bool> LogHasAsync(EngineRig rig, string text)
    {
        foreach (string name in await rig.Log.ListAsync(Ct))
        {
            byte[] bytes = new byte[1 << 20];
            await (await rig.Log.OpenAsync(name, Ct)).ReadAsync(0, bytes, Ct);
            if (bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0)
            {
                return true;
            }
        }
        return false;
    }
}
