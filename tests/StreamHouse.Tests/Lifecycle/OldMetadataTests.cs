using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Segments;

namespace StreamHouse.Tests.Lifecycle;

/// <summary>
/// Metadata restored from a backup does not refer to the newest objects. They look like orphans, but have the only copy of their records.
/// </summary>
public class OldMetadataTests
{
    private static readonly TimeSpan Later = TimeSpan.FromHours(2);
    private static readonly string PauseKey = SegmentKeys.CollectionPaused(SegmentWorld.Cluster);

    [Fact]
    public async Task Object_of_an_unknown_topic_stops_everything()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        SegmentObject orphan = await rig.OrphanAsync(await rig.LedAsync(), 0, 10);
        TopicPartition unknown = new(new TopicId(Guid.NewGuid()), 0);
        SegmentObject newer = await rig.UploadAsync((unknown, 1, 0, 10));

        await AssertKeepsAllAsync(rig, newer, orphan);
    }

    [Fact]
    public async Task Object_of_an_unknown_partition_stops_everything()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await rig.LedAsync();
        SegmentObject orphan = await rig.OrphanAsync(lease, 0, 10);
        SegmentObject newer = await rig.UploadAsync((new TopicPartition(lease.Partition.Topic, 1), 1, 0, 10));

        await AssertKeepsAllAsync(rig, newer, orphan);
    }

    [Theory]
    [InlineData(10, 20)]
    [InlineData(0, 10)]
    public async Task Object_of_an_epoch_never_given_out_stops_everything(long from, long to)
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await rig.LedAsync();
        SegmentObject orphan = await rig.OrphanAsync(lease, 0, 10);
        SegmentObject newer = await rig.UploadAsync((lease.Partition, lease.Epoch + 1, from, to));

        await AssertKeepsAllAsync(rig, newer, orphan);
    }

    [Fact]
    public async Task Shared_object_is_judged_by_the_end_that_its_API_server_knew()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await rig.LedAsync();
        await rig.CommitAsync(lease, 0, 10);
        SegmentObject orphan = await rig.UploadSharedAsync(lease, records: 20, committedEnd: 10);
        await rig.PassAfterAsync(Later);
        await rig.PassAfterAsync(Later);
        rig.Stored(orphan).ShouldBeFalse();

        await AssertKeepsAllAsync(rig, await rig.UploadSharedAsync(lease, records: 1, committedEnd: 11));
    }

    [Fact]
    public async Task Single_slice_of_many_suffices()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await rig.LedAsync();
        SegmentObject orphan = await rig.OrphanAsync(lease, 0, 10);
        SegmentObject newer = await rig.UploadAsync(
            (lease.Partition, lease.Epoch, 0, 10), (new TopicPartition(new TopicId(Guid.NewGuid()), 0), 1, 0, 10));

        await AssertKeepsAllAsync(rig, newer, orphan);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Upload_above_the_committed_end_is_kept_until_something_replaces_it(int epochsAgo)
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await rig.LedAsync();
        SegmentObject cutOff = await rig.UploadAsync(lease, 0, 10);
        for (int i = 0; i < epochsAgo; i++)
        {
            lease = await rig.NextEpochAsync(lease);
        }

        await rig.CommitAsync(lease, 0, 9);
        await rig.PassAfterAsync(Later);
        await rig.PassAfterAsync(Later);
        rig.Stored(cutOff).ShouldBeTrue();
        rig.Collector.Halted.ShouldBeFalse("a crash during an upload looks the same");

        await rig.CommitAsync(lease, 9, 10);
        await rig.PassAfterAsync(Later);
        await rig.PassAfterAsync(Later);
        rig.Stored(cutOff).ShouldBeFalse();
    }

    [Fact]
    public async Task More_uploads_than_a_process_has_in_flight_stop_everything()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await rig.LedAsync();
        SegmentObject orphan = await rig.OrphanAsync(lease, 0, 10);
        for (int i = 0; i < 64; i++)
        {
            await rig.UploadAsync(lease, 10 + i, 11 + i);
            await rig.UploadAsync(lease, 10 + i, 11 + i);
        }
        await rig.PassAfterAsync(Later);
        rig.Collector.Halted.ShouldBeFalse("repeated attempts at one upload count once");
        SegmentObject one = await rig.UploadAsync(lease, 74, 75);

        await AssertKeepsAllAsync(rig, one, orphan);
    }

    [Fact]
    public async Task Stop_outlasts_the_evidence()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await rig.LedAsync();
        SegmentObject newer = await rig.UploadAsync((lease.Partition, lease.Epoch + 1, 0, 10));
        await rig.PassAfterAsync(Later);
        lease = await rig.NextEpochAsync(lease);
        await rig.CommitAsync(lease, 0, 10);

        await AssertKeepsAllAsync(rig, newer);
    }

    [Fact]
    public async Task Stop_passes_to_the_next_collector_until_an_operator_ends_it()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await rig.LedAsync();
        SegmentObject newer = await rig.UploadAsync((lease.Partition, lease.Epoch + 1, 0, 10));
        await rig.PassAfterAsync(Later);
        await rig.CommitAsync(await rig.NextEpochAsync(lease), 0, 10);
        ObjectCollector next = rig.NewCollector();

        await TwoPassesAsync();
        (next.Halted, rig.Stored(newer)).ShouldBe((true, true));
        rig.Log.Errors.Last().ShouldContain($"delete the object {PauseKey}");

        await rig.Objects.DeleteAsync(PauseKey, LifecycleRig.Ct);
        await TwoPassesAsync();
        (next.Halted, rig.Stored(newer)).ShouldBe((false, false));

        async Task TwoPassesAsync()
        {
            await next.RunOnceAsync(LifecycleRig.Ct);
            rig.Clock.Advance(Later);
            await next.RunOnceAsync(LifecycleRig.Ct);
            rig.Clock.Advance(Later);
        }
    }

    [Fact]
    public async Task Collector_that_returns_sees_the_pause_of_another_one_at_once()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        await rig.PassAfterAsync(Later);
        await rig.Objects.PutAsync(PauseKey, [new byte[1]], LifecycleRig.Ct);

        rig.Collector.ForgetSearch();
        await rig.PassAfterAsync(TimeSpan.Zero);

        rig.Collector.Halted.ShouldBeTrue();
    }

    [Fact]
    public async Task Unreadable_object_is_kept_and_named()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await rig.LedAsync();
        SegmentObject damaged = await rig.OrphanAsync(lease, 0, 10);
        rig.Objects[damaged.Key][^1] ^= 1;
        SegmentObject moved = await rig.UploadAsync(lease, 0, 5);
        string movedTo = moved.Key.Replace(moved.Id.ToString("D"), Guid.NewGuid().ToString("D"), StringComparison.Ordinal);
        rig.Objects[movedTo] = rig.Objects[moved.Key];

        await rig.PassAfterAsync(Later);
        await rig.PassAfterAsync(Later);

        rig.Stored(damaged).ShouldBeTrue();
        rig.Objects.Keys.ShouldContain(movedTo, "its table says that it is another object");
        rig.Stored(moved).ShouldBeFalse();
        rig.Log.Lines.ShouldContain(
            l => l.Text.Contains(damaged.Key, StringComparison.Ordinal) && l.Text.Contains("cannot be read", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Unanswered_question_deletes_nothing()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        SegmentObject orphan = await rig.OrphanAsync(await rig.LedAsync(), 0, 10);
        rig.Objects.BeforeRead = (_, _) => throw new ObjectStoreException("away, says the test");

        await Should.ThrowAsync<ObjectStoreException>(() => rig.PassAfterAsync(Later));
        (await rig.Metadata.FilterKnownAsync([orphan.Id], LifecycleRig.Ct)).ShouldBeEmpty();

        rig.Objects.BeforeRead = null;
        await rig.PassAfterAsync(TimeSpan.FromSeconds(1));
        await rig.PassAfterAsync(Later);
        rig.Stored(orphan).ShouldBeFalse("a failed search is repeated in the next pass");
    }

    private static async Task AssertKeepsAllAsync(LifecycleRig rig, SegmentObject newer, SegmentObject? orphan = null)
    {
        string[] stored = [.. rig.Objects.Keys.Union([PauseKey])];
        await rig.PassAfterAsync(Later);
        await rig.PassAfterAsync(Later);

        rig.Collector.Halted.ShouldBeTrue();
        rig.Collector.MetadataIsOld.ShouldBeTrue();
        rig.Objects.Keys.ShouldBe(stored, ignoreOrder: true);
        rig.Stored(newer).ShouldBeTrue();
        rig.Log.Errors.ShouldContain(e => e.Contains("this metadata is old", StringComparison.Ordinal));
        if (orphan is not null)
        {
            rig.Stored(orphan).ShouldBeTrue();
        }
    }
}
