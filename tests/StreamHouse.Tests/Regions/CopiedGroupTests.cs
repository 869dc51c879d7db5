using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Mirroring.Mirrors;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Queues;

namespace StreamHouse.Tests.Regions;

public sealed class CopiedGroupTests : MirrorRig
{
    [Fact]
    public async Task Mirror_that_holds_up_the_offsets_is_named_and_passed_once_its_source_is_deleted()
    {
        Source.Held = "output";
        await CreateAsync("output");
        await CreateAsync();
        Source.Commits[("g", "t")] = 10;

        await UntilProblemAsync("A transaction is open at the source since offset 10.", "output");
        await UntilProblemAsync("Group offsets wait until the mirror 'output'");
        (await OffsetAsync("g"), Rig.Read("streamhouse.mirror.group.offsets.age") >= 0).ShouldBe((null, true));
        Source.Deleted = "output";

        await UntilOffsetAsync("g", 10);
        (await UntilAsync(m => m.Problem is null)).Warnings.ShouldHaveSingleItem().ShouldContain("have stopped: output.");
    }

    [Fact]
    public async Task Forced_promotion_says_that_offsets_have_passed_a_paused_output()
    {
        await CreateAsync("output");
        await CreateAsync();
        await Mirrors.PauseAsync("output", Ct);
        Source.Commits[("pipeline", "t")] = 5;
        await UntilOffsetAsync("pipeline", 5);
        (await UntilAsync(_ => true)).Warnings.ShouldBeEmpty();

        Source.Held = "output";
        await UntilAsync(m => m.Warnings.Count > 0);
        await PromoteAsync(Promotion.Forced, "output");

        (await PromoteAsync(Promotion.Forced)).Warnings.ShouldHaveSingleItem().ShouldContain("The groups are: pipeline.");
    }

    [Fact]
    public async Task Group_that_the_source_deletes_loses_its_copy_and_a_local_one_stays()
    {
        (Source.Commits[("early", "t")], Source.Commits[("late", "t")]) = (8, 9);
        await CreateAsync();
        await CommitAsync("local", 5);
        await UntilOffsetAsync("early", 8);
        Source.Commits.TryRemove(("early", "t"), out _);
        await UntilOffsetAsync("early", null);
        await Mirrors.PauseAsync("t", Ct);
        Source.Commits.Clear();

        await PromoteAsync();

        (await OffsetAsync("late"), await OffsetAsync("local")).ShouldBe((null, 5));
    }

    [Fact]
    public async Task Promotion_names_no_queue_that_has_finished_all_records()
    {
        (Source.ShareGroups, Source.Commits[("g", "t")]) = (["g"], 10);
        await CreateAsync();

        (await PromoteAsync()).Warnings.ShouldBeEmpty();

        (await Rig.Store.ListQueuesAsync(null, null, Ct)).ShouldHaveSingleItem().StartOffset.ShouldBe(10);
    }

    [Fact]
    public async Task Queue_warns_while_its_letters_wait_for_a_mirror()
    {
        Set(("retention.ms", "-1"), (QueueRules.TakesDeadLettersName, "true"));
        await CreateAsync("letters");
        QueueRig q = await QueueRig.CreateAsync(Rig, $"{QueueRules.DeadLettersName}=letters");
        await q.SendAsync("a");

        await q.SettleAsync(AcknowledgeType.Reject, await q.ExpectAsync("a"));

        (await q.DescribeAsync()).Warnings.ShouldHaveSingleItem().ShouldContain("'letters' is a mirror");
        await PromoteAsync(topic: "letters");
        await Eventually.TrueAsync(async () => await q.DescribeAsync() is { Counts.Dead: 1, Warnings: [] });
    }

    [Fact]
    public async Task Start_offset_of_a_queue_follows_until_a_local_take_and_the_promotion_names_the_distance()
    {
        (Source.ShareGroups, Source.Commits[("g", "t")], Source.Commits[("idle", "t")]) = (["g", "idle"], 4, 4);
        await CreateAsync();
        await UntilStartsAsync(4, 4);
        (await new QueueRig(Rig).TakeAsync(max: 1)).ShouldHaveSingleItem().Offset.ShouldBe(4);

        (Source.Commits[("g", "t")], Source.Commits[("idle", "t")]) = (7, 7);

        (await PromoteAsync()).Warnings.ShouldHaveSingleItem().ShouldEndWith("run again: 3 for idle.");
        await UntilStartsAsync(4, 7);
        (await OffsetAsync("g")).ShouldBeNull();

        Task UntilStartsAsync(params long[] starts) => Eventually.TrueAsync(
            async () => (await Rig.Store.ListQueuesAsync(null, null, Ct)).Select(row => row.StartOffset).SequenceEqual(starts));
    }

    [Fact]
    public async Task Queue_is_not_copied_without_its_settings_if_the_source_fails_between_the_two()
    {
        (Source.ShareGroups, Source.Commits[("g", "t")], Source.ReadGroupSettings) = (["g"], 4, () => throw new LinkException("It is away."));
        await CreateAsync();
        await UntilProblemAsync("It is away.");
        (await Rig.Store.ListQueuesAsync(null, null, Ct)).ShouldBeEmpty();

        Source.ReadGroupSettings = () => new() { [QueueRules.OrderName] = "key" };

        await Eventually.TrueAsync(async () => (await Rig.Store.ListQueuesAsync(null, null, Ct)).Count > 0);
        Rig.Broker.Cluster.Settings.Groups.OfQueues("g")[QueueRules.OrderName].ShouldBe("key");
    }

    [Fact]
    public async Task Queue_is_not_copied_without_its_settings_if_the_source_deletes_it_between_the_two()
    {
        (Source.ShareGroups, Source.Commits[("g", "t")]) = (["g"], 4);
        Source.ReadGroupSettings = () =>
        {
            Source.Commits.Clear();
            return [];
        };
        await CreateAsync();

        await PromoteAsync();

        Source.Commits.ShouldBeEmpty();
        (await Rig.Store.ListQueuesAsync(null, null, Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Queue_whose_settings_the_source_refuses_follows_with_the_servers_defaults_and_says_so()
    {
        (Source.ShareGroups, Source.Commits[("g", "t")], Source.ReadGroupSettings) = (["g"], 4, () => null);

        await CreateAsync();

        await UntilProblemAsync("describe-configs");
        await Eventually.TrueAsync(async () => (await Rig.Store.ListQueuesAsync(null, null, Ct)).Count > 0);
        Rig.Broker.Cluster.Settings.Groups.OfQueues("g")[QueueRules.IsolationName].ShouldBe("read_committed");
    }

    [Fact]
    public async Task Dead_records_follow_below_the_start_and_those_without_a_range_keep_their_count()
    {
        (Source.ShareGroups, Source.Commits[("g", "t")]) = (["g"], 6);
        Source.ReadGroupSettings = () => new() { [LinkFacts.DeadRecords] = "t 0 9 7 1 1 1 1 4 4 0\nother 0 1 1 0 0 1 0\n" };
        await CreateAsync();

        await PromoteAsync();

        (await new QueueRig(Rig).DescribeAsync()).Counts.ShouldBe(new() { Ready = 4, Dead = 5, Expired = 1 });
        (await Rig.Broker.Queues.RedriveAsync("g", new(Topic.Id, 0), 0, long.MaxValue, Ct)).ShouldBe(3);
        (await new QueueRig(Rig).TakeAsync()).Select(taken => taken.Offset).ShouldBe([1, 4, 5, 6, 7, 8, 9]);
    }

    [Theory]
    [InlineData("t 0 9 1")]
    [InlineData("t x 9 0 0")]
    [InlineData("t 0 9 -1 0")]
    [InlineData("t 0 9 2 0 4 1 0 3 1 0")]
    [InlineData("t 0 9 2 0 8 2 0")]
    [InlineData("t 0 9 0 0 4 1 0")]
    [InlineData("t 0 600 2 0 511 2 0")]
    public void List_of_dead_records_that_is_not_sound_is_refused(string fact) => DeadRecordCopier.Parse(fact).ShouldBeNull();

    [Fact]
    public async Task Local_queue_keeps_its_start_when_its_mirror_is_reset()
    {
        await CreateAsync();
        await UntilAsync(m => m.Partitions is [{ Offset: 10 }]);
        await Rig.Broker.Queues.ResetAsync("g", Topic.Id, new Dictionary<int, long> { [0] = 6 }, Ct);

        await Mirrors.ResetAsync("t", _ => Task.CompletedTask, Ct);

        (await new QueueRig(Rig).TakeAsync(max: 1, waitMs: 60_000)).ShouldHaveSingleItem().Offset.ShouldBe(6);
    }

    [Fact]
    public async Task Promotion_names_the_topics_and_groups_that_do_not_follow()
    {
        (Source.Commits[("app", "t")], Source.Commits[("app", "second")]) = (1, 1);
        (Source.Topics, Source.ShareGroups) = (["app-counts-changelog", "app-kept-changelog", "other-counts-changelog"], ["queue"]);
        await CreateAsync("app-kept-changelog");
        await CreateAsync();

        (await PromoteAsync()).Warnings.Select(w => w.Split(": ")[1])
            .ShouldBe(["app-counts-changelog of app, second of app.", "queue (a share group)."]);
    }

    [Theory]
    [InlineData(15, 15, 20, MirroringState.Copying)]
    [InlineData(15, 15, 15, MirroringState.Copying)]
    [InlineData(14, 15, 20, MirroringState.Behind)]
    [InlineData(15, 10, 20, MirroringState.Behind)]
    public async Task Mirror_goes_on_after_deleted_records_if_all_groups_have_passed_them(long there, long here, int end, MirroringState state)
    {
        await CreateAsync();
        await CommitAsync("local", here);
        Source.Commits[("app", "t")] = there;

        Show(15, end);

        (await UntilAsync(m => m.State == MirroringState.Behind || (m.Partitions[0].Offset == end && Rig.Status(Topic).LogStartOffset == 15))).State
            .ShouldBe(state);
    }

    [Theory]
    [InlineData(12, 20, MirroringState.Behind, 12, 1)]
    [InlineData(2, 5, MirroringState.Diverged, 2, 1)]
    public async Task Reset_refuses_a_running_group_and_moves_no_offset_past_an_unread_record(
        int start, int end, MirroringState state, long kept, int warnings)
    {
        await CreateAsync();
        await CommitAsync("local", 8);
        Show(start, end);
        await UntilAsync(m => m.State == state);
        string member = await JoinAsync();

        (await Should.ThrowAsync<BrokerException>(ResetAsync)).Message.ShouldContain("These groups are active: running.");
        await Rig.Broker.Groups.LeaveAsync("running", [new(member, null)], Ct);
        await Eventually.TrueAsync(async () => (await Rig.Store.ListMembersAsync(Ct)).Count == 0);

        ((await ResetAsync()).Mirror.Warnings.Count, await OffsetAsync("local")).ShouldBe((warnings, kept));

        Task<MirrorRestartInfo> ResetAsync() => Mirrors.ResetAsync("t", _ => Task.CompletedTask, Ct);
    }

    [Fact]
    public async Task Reset_starts_a_local_group_in_new_partitions_and_a_forced_promotion_lowers_its_offsets_to_the_copy()
    {
        await CreateAsync();
        await CommitAsync("local", 8);
        await Mirrors.PauseAsync("t", Ct);
        Source.Partitions = 2;

        // The source serves no records to the new mirror.
        await Mirrors.ResetAsync("t", _ => Task.Run(() => Source.Show(0, 10)), Ct);
        (await OffsetsAsync()).ShouldBe([8, 0]);

        await PromoteAsync(Promotion.Forced);
        (await OffsetsAsync()).ShouldBe([0, 0]);

        async Task<IEnumerable<long>> OffsetsAsync() => (await Rig.Store.FetchOffsetsAsync("local", Ct))
            .Where(o => o.Partition.Topic == Topic.Id).OrderBy(o => o.Partition.Partition).Select(o => o.Offset);
    }

    [Theory]
    [InlineData(0, 2, false, 2, null)]
    [InlineData(0, 1, true, 1, "go back to the offset of the promotion: local.")]
    [InlineData(2, 2, true, 2, "go on at its log start: moved.")]
    public async Task Failback_keeps_valid_offsets_and_the_records_of_a_paused_cleanup(
        int start, int promoted, bool hasBranch, long kept, string? warning)
    {
        await Rig.Broker.TopicAdmin.CreateAsync("t", 1, Durability.Object, TopicConfig.Default.With(TopicConfig.CleanupPausedName, "true"), Ct);
        await Rig.AppendAsync(Topic, "v");
        await Rig.AppendAsync(Topic, "v");
        await CommitAsync("local", 2);
        await CommitAsync("moved", 1);
        await ClaimAsync();
        Set((TopicConfig.SealedName, "false"), (LinkFacts.MirrorOf, $"{Topic.Id}"), (LinkFacts.PromotedOffsets, $"0:{promoted}:-1"));
        Show(start, 4);
        Source.Commits[("moved", "t")] = 3;

        MirrorRestartInfo back = await Mirrors.FailBackAsync(new MirrorRequest("east") { Topic = "t" }, _ => Task.CompletedTask, Ct);

        await UntilOffsetAsync("moved", 3);
        (back.Branch is not null, await OffsetAsync("local")).ShouldBe((hasBranch, kept));
        back.Mirror.Warnings.Select(w => w[^warning!.Length..]).ShouldBe(warning is null ? [] : [warning]);
    }

    [Theory]
    [InlineData("delete", 0, 2)]
    [InlineData("compact", 0, 0)]
    [InlineData("delete", 2, 2)]
    [InlineData("delete", 3, 0)]
    public async Task Failback_takes_groups_to_the_log_start_if_stray_records_may_have_replaced_values(string policy, long compacted, long kept)
    {
        await Rig.Broker.TopicAdmin.CreateAsync("t", 1, Durability.Object, TopicConfig.Default, Ct);
        foreach (string value in (string[])["v", "v", "stray"])
        {
            await Rig.AppendAsync(Topic, value);
        }
        await CommitAsync("local", 3);
        await Rig.Broker.TopicAdmin.ChangeConfigAsync(Topic.Id, [new("cleanup.policy", TopicConfigOperation.Set, policy)], Ct);
        await ((SqlMetadataStore)Rig.Store).Executor.WriteAsync(
            sql => sql.Execute("UPDATE partition_leases SET compacted_offset = @offset", ("@offset", compacted)), Ct);
        await ClaimAsync();
        Set((TopicConfig.SealedName, "false"), (LinkFacts.MirrorOf, $"{Topic.Id}"), (LinkFacts.PromotedOffsets, "0:2:-1"));
        Show(0, 4);

        MirrorRestartInfo back = await Mirrors.FailBackAsync(new MirrorRequest("east") { Topic = "t" }, _ => Task.CompletedTask, Ct);

        (await OffsetAsync("local")).ShouldBe(kept);
        back.Mirror.Warnings.Count(w => w.EndsWith("start again at the log start: 0.", StringComparison.Ordinal)).ShouldBe(kept == 0 ? 1 : 0);
        back.Mirror.Warnings[^1].ShouldEndWith(kept == 0 ? "they go back: local." : "they go back to the offset of the promotion: local.");
    }

    [Fact]
    public async Task Failback_copies_although_the_topic_has_deleted_records_that_its_source_keeps()
    {
        await Rig.Broker.TopicAdmin.CreateAsync("t", 1, Durability.Object, TopicConfig.Default, Ct);
        await Rig.AppendAsync(Topic, "v", "v");
        await Rig.Broker.Partitions.DeleteRecordsAsync(new(Topic.Id, 0), 2, Ct);
        Set((TopicConfig.SealedName, "false"), (LinkFacts.MirrorOf, $"{Topic.Id}"), (LinkFacts.PromotedOffsets, "0:2:-1"));
        Show(0, 4);

        await Mirrors.FailBackAsync(new MirrorRequest("east") { Topic = "t" }, _ => Task.CompletedTask, Ct);

        await UntilAsync(m => m is { State: MirroringState.Copying, Partitions: [{ Offset: 4 }] });
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public async Task Failback_of_a_topic_from_a_copy_keeps_and_counts_its_other_records_below_the_promotion(int promotedAt)
    {
        await Rig.Broker.TopicAdmin.CreateAsync("t", 1, Durability.Object, TopicConfig.Default, Ct);
        await Rig.AppendAsync(Topic, "v", "v", "other");
        Set((TopicConfig.SealedName, "false"), (LinkFacts.MirrorOf, $"{Topic.Id}"), (LinkFacts.PromotedOffsets, $"0:{promotedAt}:-1"));

        MirrorRestartInfo back = await Mirrors.FailBackAsync(new MirrorRequest("east") { Topic = "t" }, _ => Task.CompletedTask, Ct);

        (back.Branch, back.StrayOffsets).ShouldBe(("t.diverged", 3));
        back.Mirror.Warnings.ShouldHaveSingleItem().ShouldEndWith("below the promotion: 0.");
    }

    private async Task<string> JoinAsync()
    {
        JoinResult joined = await Rig.Broker.Groups.JoinAsync(
            new JoinRequest
            {
                Group = "running", SessionTimeout = TimeSpan.FromMinutes(5), RebalanceTimeout = TimeSpan.FromMinutes(5),
                ProtocolType = ConsumerProtocol.ProtocolType, Protocols = [new GroupProtocol("range", ConsumerProtocol.WriteSubscription(["t"]))],
            },
            Ct);
        await Rig.Broker.Groups.SyncAsync(new SyncRequest { Group = "running", Member = new(joined.MemberId, joined.Generation) }, Ct);
        return joined.MemberId;
    }
}
