using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;
using GroupOffset = StreamHouse.Contracts.Groups.GroupOffset;

namespace StreamHouse.Tests.Metadata;

public abstract class MirrorStoreContract : MetadataStoreContract
{
    private const long ProducerIdBase = StoredMirror.ProducerIdMin + 5;

    private static readonly Guid Me = Id(1);

    [Fact]
    public async Task Promotion_opens_each_partition_under_its_lease_and_a_late_attempt_changes_nothing()
    {
        (StoredMirror mirror, Lease lease) = await CreateMirrorAsync();
        HeldLease held = new(lease.Partition, lease.Epoch);
        await Store.StoreSourceEpochAsync(Me, held, 4, 0, Ct);
        await Store.CommitAsync(Commit(Me, Slice(lease.Partition, lease.Epoch, 0, 10)), Ct);
        await Store.StoreSourceEpochAsync(Me, held, 6, 10, Ct);
        (await Store.SettleGateAsync(new(held, Me, 1, 10, 12), Ct)).ShouldBe(WriteGate.Copying);

        (await Store.TryChangeMirrorAsync(mirror with { Phase = MirrorPhase.Promoted }, [], Ct)).ShouldBeTrue();
        (await Store.TryChangeMirrorAsync(mirror, [], Ct), await Store.ForgetMirrorAsync(mirror.Topic, Ct)).ShouldBe((false, false));
        GateChange change = new(held, Me, 2, 10, 12);
        foreach (GateChange wrong in new[] { change with { Turn = 1 }, change with { EndOffset = 9 }, change with { Holder = Id(2) } })
        {
            (await Store.SettleGateAsync(wrong, Ct)).ShouldBeNull();
        }
        (await Store.SettleGateAsync(change, Ct)).ShouldBe(WriteGate.Open);

        (await Store.ReadLinkProgressAsync(null, Ct)).Promotions.ShouldBe([new PromotedPartition(lease.Partition, 10, 4, 12)]);
        (await Store.GrowMirrorAsync(mirror.Topic, 2, null, Ct), await Store.ForgetMirrorAsync(mirror.Topic, Ct)).ShouldBe((false, true));
        (await Store.AllocateProducerIdsAsync(1, Ct)).ShouldBe(ProducerIdBase);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_promotion_by_force_leaves_an_earlier_log(bool isForced)
    {
        TimeSpan ever = TimeSpan.FromDays(50 * 365);
        (StoredMirror mirror, _) = await CreateMirrorAsync();
        (await Store.FindEarlierLogAsync(mirror.Topic, ever, Ct)).ShouldBe(new EarlierLog(Exists: false, MayFollow: true));

        await Store.TryChangeMirrorAsync(mirror with { Phase = MirrorPhase.Promoted, IsForced = isForced, PromotedAt = Clock.GetUtcNow() }, [], Ct);

        (await Store.FindEarlierLogAsync(mirror.Topic, ever, Ct)).ShouldBe(new EarlierLog(isForced, MayFollow: false));
    }

    [Fact]
    public async Task Copied_offsets_replace_only_copied_ones_and_end_with_the_promotion()
    {
        (StoredMirror mirror, Lease lease) = await CreateMirrorAsync();
        await Store.CopyOffsetsAsync(Copies(1), Ct);
        await Store.CommitOffsetsAsync("moved", [new GroupOffset(lease.Partition, 7, -1, null, Clock.GetUtcNow())], Ct);
        await Store.TryChangeMirrorAsync(mirror with { Phase = MirrorPhase.Promoted }, Copies(3), Ct);
        await Store.CopyOffsetsAsync(Copies(2), Ct);

        (await Store.ListOffsetsAsync(Ct)).Select(o => (o.Group, o.Offset)).ShouldBe([("following", 3L), ("moved", 7L)]);
        (await Store.FetchOffsetsAsync("following", Ct)).Single().Metadata.ShouldBe("note\0");

        CopiedOffset[] Copies(long offset) => [new("following", lease.Partition, offset, "note\0"), new("moved", lease.Partition, offset, null)];
    }

    [Fact]
    public async Task Sealed_topic_becomes_a_mirror_only_with_its_final_offsets()
    {
        await RegisterAsync(Me, TimeSpan.FromMinutes(1), "agent");
        TopicId id = (await CreateTopicAsync("t", partitions: 1)).Id;
        Lease lease = await TakeAsync(new(id, 0), Me);
        await Store.CommitOffsetsAsync("g", [new GroupOffset(lease.Partition, 1, 3, null, Clock.GetUtcNow())], Ct);
        await Store.ChangeTopicConfigAsync(id, c => c.With(TopicConfig.SealedName, "true"), Ct);
        (await Store.TurnIntoMirrorAsync(MirrorOf(id), [], ProducerIdBase, Ct)).ShouldBeFalse();
        (await Should.ThrowAsync<BrokerException>(() => Store.AddPartitionsAsync(id, 2, Ct))).Code.ShouldBe(BrokerErrorCode.TopicReadOnly);

        (await Store.SettleGateAsync(new(new(lease.Partition, lease.Epoch), Me, 1, 0, -1), Ct)).ShouldBe(WriteGate.Sealed);
        (await TakeAsync(lease.Partition, Me)).Gate.ShouldBe(WriteGate.Sealed);
        (await Store.TurnIntoMirrorAsync(MirrorOf(id), (await Store.ReadFinalOffsetsAsync(id, Ct))!, ProducerIdBase, Ct)).ShouldBeTrue();

        DateTimeOffset stamp = Clock.GetUtcNow().AddDays(30);
        await Store.CopyOffsetsAsync([new("g", lease.Partition, 0, null) { StampMs = stamp.ToUnixTimeMilliseconds() }], Ct);
        (await Store.FetchOffsetsAsync("g", Ct)).Select(o => (o.Offset, o.LeaderEpoch, o.CommittedAt)).ShouldBe([(0L, -1, stamp)]);
        (await Store.ReadFinalOffsetsAsync(id, Ct)).ShouldBeNull();
        await Store.GrowMirrorAsync(id, 2, null, Ct);
        (await ReadLeaseAsync(new(id, 1))).Gate.ShouldBe(WriteGate.Copying);
    }

    [Theory]
    [InlineData(false, 9)]
    [InlineData(true, 0)]
    public async Task Queue_with_held_records_follows_after_a_failback_until_a_write_has_a_take(bool hasTake, long start)
    {
        Session process = new(Me, "me", new Dictionary<string, string>());
        await Store.RegisterSessionAsync(process, null, Ct);
        TopicId id = (await CreateTopicAsync("t", partitions: 1)).Id;
        Lease lease = await TakeAsync(new(id, 0), Me);
        await Store.StartQueueAsync(new("g", id, [0], [], 1, ClusterSettings.QueueResetsName), Ct);
        QueueRow row = (await Store.LoadQueueAsync(new("g", lease.Partition, lease.Epoch, Me, 1), Ct)).Row;
        await Store.ChangeTopicConfigAsync(id, c => c.With(TopicConfig.SealedName, "true"), Ct);
        await Store.SettleGateAsync(new(new(lease.Partition, lease.Epoch), Me, 1, 0, -1), Ct);
        (await Store.TurnIntoMirrorAsync(MirrorOf(id), (await Store.ReadFinalOffsetsAsync(id, Ct))!, ProducerIdBase, Ct)).ShouldBeTrue();

        (await Store.WriteQueuesAsync([new(row with { Cursor = 2, Counts = new() { Held = 1 }, IsCopied = !hasTake }, [])], Ct)).ShouldBe([true]);
        await Store.CopyOffsetsAsync([new("g", lease.Partition, 9, null) { IsOfQueue = true }], Ct);

        (await Store.ListQueuesAsync("g", id, Ct)).Single().StartOffset.ShouldBe(start);
    }

    [Fact]
    public async Task Copied_queue_follows_in_a_new_partition_that_its_leader_has_opened_first()
    {
        Session process = new(Me, "me", new Dictionary<string, string>());
        await Store.RegisterSessionAsync(process, null, Ct);
        TopicDescription topic = new(new(Id(8)), "t", 1, Durability.Object, TopicConfig.Default, Clock.GetUtcNow());
        await Store.CreateMirrorAsync(topic, null, MirrorOf(topic.Id), null, ProducerIdBase, Ct);
        await Store.CopyOffsetsAsync([new("g", new(topic.Id, 0), 3, null) { IsOfQueue = true }], Ct);
        await Store.GrowMirrorAsync(topic.Id, 2, null, Ct);
        Lease added = await TakeAsync(new(topic.Id, 1), Me);
        await Store.LoadQueueAsync(new("g", added.Partition, added.Epoch, Me, 1), Ct);

        await Store.CopyOffsetsAsync([new("g", added.Partition, 9, null) { IsOfQueue = true }], Ct);

        (await Store.ListQueuesAsync("g", topic.Id, Ct)).Select(row => row.StartOffset).ShouldBe([3, 9]);
    }

    [Fact]
    public async Task Late_offsets_of_a_deleted_mirror_create_no_group()
    {
        Session process = new(Me, "me", new Dictionary<string, string>());
        await Store.RegisterSessionAsync(process, null, Ct);
        TopicDescription topic = new(new(Id(8)), "t", 1, Durability.Object, TopicConfig.Default, Clock.GetUtcNow());
        await Store.CreateMirrorAsync(topic, null, MirrorOf(topic.Id), null, ProducerIdBase, Ct);
        await Store.DeleteTopicAsync(topic.Id, Ct);

        await Store.CopyOffsetsAsync([new("g", new(topic.Id, 0), 3, null) { IsOfQueue = true }], Ct);

        (await Store.FindGroupAsync("g", Ct)).ShouldBeNull();
    }

    [Fact]
    public async Task Only_the_holder_stores_reports_fences_and_epochs()
    {
        (StoredMirror mirror, Lease lease) = await CreateMirrorAsync();
        DateTimeOffset at = DateTimeOffset.FromUnixTimeMilliseconds(1234);
        LinkReport report = new(new(lease.Partition, lease.Epoch), "east", MirroringState.Behind, 1, 2, at, at, "why");
        await Store.StoreLinkProgressAsync(Me, [report with { Problem = null }], [new(report.Lease, 1, 2, at)], Ct);
        await Store.StoreLinkProgressAsync(Me, [report], [new(report.Lease, 3, 4, at)], Ct);
        await Store.StoreLinkProgressAsync(Id(2), [report with { Offset = 9 }], [new(report.Lease, 9, 9, at)], Ct);

        (await Store.StoreSourceEpochAsync(Id(2), report.Lease, 1, 0, Ct)).ShouldBeFalse();
        LinkProgress stored = await Store.ReadLinkProgressAsync(mirror.Topic, Ct);
        (stored.Reports.Single(), stored.Fences.Single().Offset, stored.Epochs.Count).ShouldBe((report, 3, 0));
    }

    [Fact]
    public async Task Patterns_and_regions_change_only_at_their_versions()
    {
        TopicId id = (await CreateTopicAsync("t")).Id;
        StoredPattern pattern = new(Id(3), "", new MirrorRequest("east") { Pattern = "a.*", Durability = Durability.Object }, ["ab"]);
        StoredRegion region = new(id, new Dictionary<string, string> { ["west"] = "x" }, ["y"]) { Replica = 5 };
        foreach ((long version, bool isStored) in new[] { (0L, true), (0L, false), (1L, true), (1L, false) })
        {
            (await Store.TryChangePatternAsync(pattern with { Version = version }, Ct)).ShouldBe(isStored);
            (await Store.TryChangeRegionAsync(region with { Version = version }, Ct)).ShouldBe(isStored);
        }

        LinkRows rows = await Store.ReadLinksAsync(Ct);
        (rows.Patterns[0].Request, rows.Patterns[0].Seen[0], rows.Regions[0].Peers["west"], rows.Regions[0].Replica).ShouldBe(
            (pattern.Request, "ab", "x", 5));
        await Store.DeletePatternAsync(pattern.Id, Ct);
        await Store.DeleteTopicAsync(id, Ct);
        (await Store.ReadLinksAsync(Ct) is { Patterns: [], Regions: [] }).ShouldBeTrue();
    }

    private static StoredMirror MirrorOf(TopicId topic) => new(topic, "east", "t", "cluster", Id(7), ".*") { BytesPerSecond = 9, Generation = 1 };

    private async Task<(StoredMirror, Lease)> CreateMirrorAsync()
    {
        await RegisterAsync(Me, TimeSpan.FromMinutes(1), "agent");
        TopicDescription topic = new(new(Id(8)), "t", 1, Durability.Object, TopicConfig.Default, Clock.GetUtcNow());
        await Store.CreateMirrorAsync(topic, null, MirrorOf(topic.Id), null, ProducerIdBase, Ct);
        StoredMirror stored = (await Store.ReadLinksAsync(Ct)).Mirrors.Single();
        stored.ShouldBe(MirrorOf(topic.Id) with { Version = 1 });
        Lease lease = await TakeAsync(new(topic.Id, 0), Me);
        lease.Gate.ShouldBe(WriteGate.Copying);
        return (stored, lease);
    }
}
