using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Groups;

namespace StreamHouse.Tests.Remote;

/// <summary>Appends by reference, as the clients of an API server see them.</summary>
public sealed class AppendByReferenceTests : ReferenceRig
{
    [Fact]
    public async Task The_leader_stores_nothing_and_every_server_reads_the_records()
    {
        await AppendAsync(0);
        AppendResult[] results = await Task.WhenAll(
            AppendAsync(EngineRig.Batch(["a", "b"], 7, sequence: 1, timestamp: 5000)), AppendAsync("c"), AppendAsync(3));

        results.Select(r => (r.BaseOffset, r.RecordCount)).ShouldBe([(1, 2), (3, 1), (4, 1)]);
        results.ShouldAllBe(r => r.Durability == AckDurability.Object);
        AgentObjects.Puts.ShouldBe(0);
        foreach (ClusterProcess reader in new[] { Agent, Api })
        {
            (await ReadAsync(reader)).ShouldBe(["0:0", "1:a", "2:b", "3:c", "4:3"]);
            (await reader.Broker.Partitions.FindOffsetAsync(Partition, OffsetQuery.ByTimestamp, 5001, ReadConsistency.Strong, Ct))
                .ShouldBe(new OffsetResult(2, 5001, results[0].LeaderEpoch));
        }
    }

    [Fact]
    public async Task Kafkas_acks_1_is_stored_by_reference_and_answered_when_it_is_durable()
    {
        (await AppendAsync("a", Acks.LeaderOrMajority)).Durability.ShouldBe(AckDurability.Object);

        (await SlicesAsync()).ShouldBe([(1, true)]);
    }

    [Fact]
    public async Task Waiting_readers_get_the_new_records_with_their_offsets()
    {
        await AppendAsync("old");
        await ReadAsync(Api);
        FetchRequest request = new([new(Partition, 1, 1 << 20)], 1, 1 << 20, TimeSpan.FromSeconds(30));
        Task<FetchResult>[] waiting = [.. new[] { Agent, Api }.Select(p => p.Broker.Partitions.FetchAsync(request, Ct).AsTask())];

        await AppendAsync("new");

        foreach (FetchResult read in await Task.WhenAll(waiting))
        {
            using (read)
            {
                List<string> records = [];
                EngineRig.Decode(read.Partitions[0], 1, records);
                records.ShouldBe(["1:new"]);
            }
        }
    }

    [Fact]
    public async Task A_duplicate_gets_its_first_offset_and_its_object_is_collected()
    {
        await AppendAsync(0);
        await AppendAsync(1);

        (await AppendAsync(1)).BaseOffset.ShouldBe(1);

        await Eventually.TrueAsync(async () => await Rig.Store.CountPendingDeletesAsync(Ct) == 1);
        (await AppendAsync(2)).BaseOffset.ShouldBe(2);
        (await SlicesAsync()).ShouldBe([(1, true), (2, true), (3, true)]);
    }

    [Fact]
    public async Task A_gap_or_an_invalid_batch_is_refused_and_the_batches_around_it_are_stored()
    {
        await AppendAsync(0);
        byte[] corrupt = EngineRig.Batch(["x"]);
        corrupt[^1] ^= 1;

        AppendResult[] results = await Task.WhenAll(AppendAsync(1), AppendAsync(3), AppendAsync("plain"));
        results = [.. results, await AppendAsync(corrupt), await AppendAsync("last")];

        results.Select(r => r.Error).ShouldBe(
            [BrokerErrorCode.None, BrokerErrorCode.OutOfOrderSequence, BrokerErrorCode.None, BrokerErrorCode.CorruptBatch, BrokerErrorCode.None]);
        (await ReadAsync(Api)).ShouldBe(["0:0", "1:1", "2:plain", "3:last"]);
    }

    [Fact]
    public async Task A_forwarded_batch_waits_for_the_object_of_an_earlier_one()
    {
        TaskCompletionSource put = HoldPuts(ApiObjects);
        Task<AppendResult> first = AppendAsync("first");
        await Eventually.TrueAsync(() => ApiObjects.Puts == 1);
        Task<AppendResult>[] later = [AppendAsync("second"), AppendAsync("weak", Acks.Leader), AppendAsync("last")];

        put.SetResult();

        (await Task.WhenAll([first, .. later])).Select(r => r.BaseOffset).ShouldBe([0, 1, 2, 3]);
        (await ReadAsync(Agent)).ShouldBe(["0:first", "1:second", "2:weak", "3:last"]);
    }

    [Fact]
    public async Task References_and_uploads_of_the_leader_commit_in_offset_order()
    {
        TaskCompletionSource put = HoldPuts(AgentObjects);
        List<Task<AppendResult>> answers = [];
        for (int i = 0; i < 6; i++)
        {
            answers.Add(AppendAsync(EngineRig.Batch([$"{i}"], 7, i), through: i % 2 == 0 ? Agent.Broker : Api.Broker));
            await UntilSequencedAsync(i + 1);
        }
        (await SlicesAsync()).ShouldBeEmpty();

        put.SetResult();

        (await Task.WhenAll(answers)).Select(r => r.BaseOffset).ShouldBe([0, 1, 2, 3, 4, 5]);
        (await SlicesAsync()).ShouldBe([(1, false), (2, true), (3, false), (4, true), (5, false), (6, true)]);
        await AppendAsync(EngineRig.Batch(["6"]), through: Agent.Broker);
        (await ReadAsync(Agent)).ShouldBe([.. Enumerable.Range(0, 7).Select(i => $"{i}:{i}")]);
    }

    [Fact]
    public async Task If_the_API_server_cannot_store_it_forwards()
    {
        HookPuts(ApiObjects, _ => throw new ObjectStoreException("refused, says the test"));

        (await Task.WhenAll(AppendAsync(0), AppendAsync(1), AppendAsync("plain"))).Select(r => r.BaseOffset).ShouldBe([0, 1, 2]);

        (await SlicesAsync()).ShouldAllBe(s => !s.Item2);
    }

    [Fact]
    public async Task Batches_that_wait_for_their_object_count_against_the_limit()
    {
        TaskCompletionSource put = HoldPuts(ApiObjects);
        string large = new('x', 400_000);
        Task<AppendResult>[] waiting = [AppendAsync(large), AppendAsync(large)];

        (await AppendAsync(large)).Error.ShouldBe(BrokerErrorCode.Overloaded);

        put.SetResult();
        await Task.WhenAll(waiting);
        (await AppendAsync(large)).BaseOffset.ShouldBe(2);
    }

    [Theory]
    [InlineData("message.timestamp.type", "LogAppendTime")]
    [InlineData("compression.type", "gzip")]
    public async Task A_batch_that_the_leader_must_change_is_forwarded(string setting, string value)
    {
        await CreateTopicAsync("changed", TopicConfig.Default.With(setting, value));

        (await AppendAsync("value")).BaseOffset.ShouldBe(0);

        ApiObjects.Puts.ShouldBe(0);
    }

    [Fact]
    public async Task A_commit_whose_reply_is_lost_stores_the_batch_once()
    {
        Agent.Metadata.LostReplies = (2, AfterTheAct: true);

        (await AppendAsync("once")).BaseOffset.ShouldBe(0);

        (await SlicesAsync()).ShouldBe([(1, true)]);
    }

    [Fact]
    public async Task An_object_that_was_collected_before_its_commit_is_never_acknowledged()
    {
        long epoch = (await AppendAsync(0)).LeaderEpoch;
        ApiObjects.InFlight = key => SegmentKeys.TryParseObjectId(key, out Guid id) ? Rig.Store.TombstoneAsync(id, key, 1, Ct) : Task.CompletedTask;

        (await AppendAsync(1)).Error.ShouldBe(BrokerErrorCode.TimedOut);

        ApiObjects.InFlight = null;
        await UntilLedAsync(Agent, above: epoch);
        (await AppendAsync(1)).BaseOffset.ShouldBe(1);
        (await ReadAsync(Api)).ShouldBe(["0:0", "1:1"]);
    }

    [Fact]
    public async Task After_a_long_pause_of_the_API_server_the_leader_stores_the_batches_itself()
    {
        HookPuts(ApiObjects, _ => Task.Run(() => Clock.Shift(TimeSpan.FromHours(2))));

        (await AppendAsync(0)).BaseOffset.ShouldBe(0);

        (await SlicesAsync()).ShouldBe([(1, false)]);
    }

    [Fact]
    public async Task A_leader_does_not_commit_a_reference_that_has_waited_for_long()
    {
        TaskCompletionSource commits = HoldCommits();
        Task<AppendResult> first = AppendAsync(0);
        await Eventually.TrueAsync(() => Agent.Metadata.Commits.Count == 1);
        Task<AppendResult> second = AppendAsync(1);
        await UntilSequencedAsync(2);

        Clock.Shift(TimeSpan.FromHours(2));
        commits.SetResult();

        ((await first).Error, (await second).Error).ShouldBe((BrokerErrorCode.None, BrokerErrorCode.TimedOut));
        (await SlicesAsync()).ShouldBe([(1, true)]);
    }

    [Fact]
    public async Task A_hand_over_waits_for_the_commit_of_a_reference()
    {
        await Api.Broker.Cluster.Admin.MoveAsync(Partition, "a", Ct);
        ClusterProcess next = await Rig.AddAsync("b");
        TaskCompletionSource commits = HoldCommits();
        Task<AppendResult> before = AppendAsync(0);
        await UntilSequencedAsync(1);

        Task moved = Api.Broker.Cluster.Admin.MoveAsync(Partition, "b", Ct);
        Task<AppendResult> during = AppendAsync(1);
        commits.SetResult();
        await moved;
        await UntilLedAsync(next);

        (await Task.WhenAll(before, during, AppendAsync(2))).Select(r => r.BaseOffset).ShouldBe([0, 1, 2]);
        (await ReadAsync(next)).ShouldBe(["0:0", "1:1", "2:2"]);
    }

    [Fact]
    public async Task A_former_leader_is_fenced_and_the_next_one_takes_the_retry()
    {
        TaskCompletionSource commits = HoldCommits();
        Task<AppendResult> lost = AppendAsync(0);
        await Eventually.TrueAsync(() => Agent.Metadata.Commits.Count == 1);
        ClusterProcess next = await TakeOverAsync();

        commits.SetResult();

        (await lost).Error.ShouldBe(BrokerErrorCode.TimedOut);
        (await SlicesAsync()).ShouldBeEmpty();
        (await AppendAsync(0)).BaseOffset.ShouldBe(0);
        (await ReadAsync(next)).ShouldBe(["0:0"]);
    }

    /// <summary>With so many producers, most slices store only changes. The next leader needs the older slices that complete them.</summary>
    [Theory]
    [InlineData("nothing")]
    [InlineData("merging")]
    [InlineData("retention")]
    public async Task The_next_leader_recognizes_retries_after(string what)
    {
        const int Producers = 12;
        for (int producer = 0; producer < Producers; producer++)
        {
            await AppendAsync(0, producer);
        }
        long start = what == "retention" ? Producers - 1 : 0;
        if (what == "merging")
        {
            await Agent.Broker.Merger!.RunOnceAsync(Ct);
        }
        await Api.Broker.Partitions.DeleteRecordsAsync(Partition, start, Ct);
        await Rig.Store.PruneAsync(100, Ct);
        ((await SlicesAsync()).Count < Producers).ShouldBe(what != "nothing");

        ClusterProcess next = await TakeOverAsync();

        for (int producer = 0; producer < Producers; producer++)
        {
            (await AppendAsync(0, producer)).BaseOffset.ShouldBe(producer);
        }
        (await ReadAsync(next, start)).ShouldBe([.. Enumerable.Range(0, Producers).Skip((int)start).Select(i => $"{i}:0")]);
    }

    [Fact]
    public async Task A_merged_slice_has_real_offsets_and_the_producer_state()
    {
        for (int i = 0; i < 4; i++)
        {
            await AppendAsync(i);
        }

        await Agent.Broker.Merger!.RunOnceAsync(Ct);

        (await SlicesAsync()).ShouldBe([(3, false), (4, true)]);
        SegmentRow merged = (await Rig.Store.ListSegmentsAsync(Partition, 0, 1, Ct))[0];
        using Segments.SegmentWorld world = new(store: Rig.Objects);
        (await world.Reader.ReadProducerSnapshotAsync(merged, Ct)).Producers.ShouldHaveSingleItem()
            .Batches.Select(b => b.BaseOffset).ShouldBe([0, 1, 2]);
        (await ReadAsync(Api)).ShouldBe(["0:0", "1:1", "2:2", "3:3"]);
    }

    private async Task<ClusterProcess> TakeOverAsync()
    {
        await Rig.KillAsync(Agent);
        ClusterProcess next = await Rig.AddAsync("b");
        await UntilLedAsync(next);
        return next;
    }
}
