using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Metadata;

/// <summary>Consumer groups and their offsets.</summary>
public abstract class GroupStoreContract : MetadataStoreContract
{
    private static readonly DateTimeOffset When = DateTimeOffset.FromUnixTimeMilliseconds(1_700_000_000_123);

    [Fact]
    public async Task Committed_offsets_come_back_whole_and_the_last_one_counts()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 2);
        GroupOffset plain = new(new(topic.Id, 0), 5, -1, null, When);
        GroupOffset full = new(new(topic.Id, 1), long.MaxValue, 7, "näme ✓", When);

        (await Store.CommitOffsetsAsync("g", [plain, full], Ct)).ShouldBe([true, true]);
        (await Store.FetchOffsetsAsync("g", Ct)).ShouldBe([plain, full]);

        GroupOffset back = plain with { Offset = 3, Metadata = "" };
        (await Store.CommitOffsetsAsync("g", [back], Ct)).ShouldBe([true]);
        (await Store.FetchOffsetsAsync("g", Ct)).ShouldBe([back, full]);
        (await Store.FetchOffsetsAsync("other", Ct)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Metadata_keeps_its_zero_bytes_and_whatever_looks_like_their_stored_form(int which)
    {
        string[] texts = ["file-17\0", "\0a\0ü", "\uFFFFbase64:YQA="];
        TopicDescription topic = await CreateTopicAsync();
        GroupOffset offset = new(new(topic.Id, 0), 5, -1, texts[which], When);

        (await Store.CommitOffsetsAsync("g", [offset], Ct)).ShouldBe([true]);

        (await Store.FetchOffsetsAsync("g", Ct)).ShouldBe([offset]);
    }

    [Fact]
    public async Task Offsets_of_unknown_or_deleted_topics_are_refused_one_by_one()
    {
        TopicDescription topic = await CreateTopicAsync();
        TopicDescription gone = await CreateTopicAsync("gone");
        await Store.DeleteTopicAsync(gone.Id, Ct);
        GroupOffset good = new(new(topic.Id, 0), 5, -1, null, When);

        IReadOnlyList<bool> stored = await Store.CommitOffsetsAsync(
            "g", [new(new(gone.Id, 0), 1, -1, null, When), good, new(new(topic.Id, 1), 1, -1, null, When),
                new(new(new TopicId(Id(9)), 0), 1, -1, null, When)], Ct);

        stored.ShouldBe([false, true, false, false]);
        (await Store.FetchOffsetsAsync("g", Ct)).ShouldBe([good]);
    }

    [Fact]
    public async Task A_page_of_offsets_ends_with_the_whole_group_that_passes_its_limit()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 2);
        foreach (string group in (string[])["c", "a", "b"])
        {
            await Store.CommitOffsetsAsync(group, [new(new(topic.Id, 0), 1, -1, null, When), new(new(topic.Id, 1), 2, -1, null, When)], Ct);
        }

        OffsetPage first = await Store.ListOffsetPageAsync("", 2, Ct);
        OffsetPage last = await Store.ListOffsetPageAsync(first.Next!, 2, Ct);

        first.Offsets.Select(o => o.Group).ShouldBe(["a", "a", "b", "b"]);
        last.Offsets.Select(o => o.Group).ShouldBe(["c", "c"]);
        last.Next.ShouldBeNull();
    }

    [Fact]
    public async Task Offsets_of_all_groups_are_listed_by_group_without_deleted_topics()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 2);
        TopicDescription gone = await CreateTopicAsync("gone");
        await Store.CommitOffsetsAsync("b", [new(new(topic.Id, 1), 5, -1, null, When), new(new(gone.Id, 0), 1, -1, null, When)], Ct);
        await Store.CommitOffsetsAsync("a", [new(new(topic.Id, 1), 7, -1, null, When)], Ct);
        await Store.DeleteTopicAsync(gone.Id, Ct);

        (await Store.ListOffsetsAsync(Ct)).ShouldBe([new("a", new(topic.Id, 1), 7), new("b", new(topic.Id, 1), 5)]);
    }

    [Fact]
    public async Task Offsets_of_a_deleted_topic_are_gone_at_once()
    {
        TopicDescription topic = await CreateTopicAsync();
        await Store.CommitOffsetsAsync("g", [new(new(topic.Id, 0), 5, -1, null, When)], Ct);
        await Store.DeleteTopicAsync(topic.Id, Ct);

        (await Store.FetchOffsetsAsync("g", Ct)).ShouldBeEmpty();
        (await NamesAsync()).ShouldBe(["g"], "a tool can still delete the group");
        (await Store.DeleteGroupAsync("g", Ct)).ShouldBeTrue();
        (await NamesAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Groups_are_listed_in_name_order_and_deleted_whole_or_in_part()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 2);
        foreach (string group in new[] { "b", "a", "B" })
        {
            await Store.CommitOffsetsAsync(group, [new(new(topic.Id, 0), 1, -1, null, When), new(new(topic.Id, 1), 2, -1, null, When)], Ct);
        }
        (await NamesAsync()).ShouldBe(["B", "a", "b"]);

        (await Store.DeleteGroupAsync("a", Ct)).ShouldBeTrue();
        (await Store.DeleteGroupAsync("a", Ct)).ShouldBeFalse();
        await Store.DeleteOffsetsAsync("b", [new(topic.Id, 1)], Ct);

        (await NamesAsync()).ShouldBe(["B", "b"]);
        (await Store.FetchOffsetsAsync("b", Ct)).ShouldHaveSingleItem().Partition.Partition.ShouldBe(0);
        (await Store.FetchOffsetsAsync("B", Ct)).Count.ShouldBe(2);
    }

    [Fact]
    public async Task Many_commits_at_once_are_all_there()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 50);
        await Task.WhenAll(Enumerable.Range(0, 200).Select(i => Task.Run(() =>
            Store.CommitOffsetsAsync($"group-{i / 50}", [new(new(topic.Id, i % 50), i, -1, null, When)], Ct))));

        for (int group = 0; group < 4; group++)
        {
            (await Store.FetchOffsetsAsync($"group-{group}", Ct)).Select(o => o.Offset)
                .ShouldBe(Enumerable.Range(group * 50, 50).Select(i => (long)i));
        }
    }

    [Fact]
    public async Task A_generation_is_kept_and_never_goes_back()
    {
        (await Store.FindGroupAsync("g", Ct)).ShouldBeNull();

        StoredGroup third = new("g", 3, "consumer", null);
        await Store.SaveGenerationAsync(third, [3, 0, 255], Ct);
        await Store.SaveGenerationAsync(new("g", 2, "other", null), [2], Ct);
        (await Store.FindGroupAsync("g", Ct)).ShouldBe(third);
        (await MembersAsync()).ShouldBe(["g: 0300FF"]);

        await Store.SetEmptiedAsync("g", When, Ct);
        (await Store.ListGroupsAsync(Ct)).ShouldBe([third with { EmptiedAt = When }]);
        (await MembersAsync()).ShouldBeEmpty();
        await Store.SaveGenerationAsync(third with { Generation = 4 }, [4], Ct);
        await Store.SetEmptiedAsync("g", null, Ct);
        (await Store.FindGroupAsync("g", Ct)).ShouldBe(third with { Generation = 4 });
        (await MembersAsync()).ShouldBe(["g: 04"]);
        StoredGroup empty = new("g", 5, "consumer", When);
        await Store.SaveGenerationAsync(empty, null, Ct);
        await Store.SaveGenerationAsync(third with { Generation = 4 }, [4], Ct);
        (await Store.FindGroupAsync("g", Ct)).ShouldBe(empty);
        (await MembersAsync()).ShouldBeEmpty();

        await Store.SetEmptiedAsync("nobody", When, Ct);
        (await Store.FindGroupAsync("nobody", Ct)).ShouldBeNull();
        (await Store.DeleteGroupAsync("g", Ct)).ShouldBeTrue();
        (await Store.ListGroupsAsync(Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Offsets_expire_by_their_commit_when_the_group_never_had_members()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 2);
        await Store.CommitOffsetsAsync("g", [new(new(topic.Id, 0), 5, -1, null, When), new(new(topic.Id, 1), 6, -1, null, When.AddSeconds(10))], Ct);

        (await Store.ExpireAsync("g", When, Ct)).ShouldBe(0);
        (await Store.ExpireAsync("g", When.AddSeconds(5), Ct)).ShouldBe(1);
        (await Store.FetchOffsetsAsync("g", Ct)).ShouldHaveSingleItem().Offset.ShouldBe(6);
        (await Store.ExpireAsync("other", When.AddSeconds(50), Ct)).ShouldBe(0);
    }

    [Fact]
    public async Task Offsets_of_a_group_with_members_or_one_lately_emptied_do_not_expire()
    {
        TopicDescription topic = await CreateTopicAsync();
        await Store.SaveGenerationAsync(new("g", 1, "consumer", null), null, Ct);
        await Store.CommitOffsetsAsync("g", [new(new(topic.Id, 0), 5, -1, null, When)], Ct);

        (await Store.ExpireAsync("g", When.AddDays(100), Ct)).ShouldBe(0);
        await Store.SetEmptiedAsync("g", When.AddSeconds(10), Ct);
        (await Store.ExpireAsync("g", When.AddSeconds(10), Ct)).ShouldBe(0);
        (await Store.FindGroupAsync("g", Ct)).ShouldNotBeNull();
        (await Store.ExpireAsync("g", When.AddSeconds(11), Ct)).ShouldBe(1);
        (await Store.FindGroupAsync("g", Ct)).ShouldBeNull();
    }

    [Fact]
    public async Task A_group_is_kept_while_one_of_its_offsets_is_young()
    {
        TopicDescription topic = await CreateTopicAsync();
        await Store.SaveGenerationAsync(new("g", 1, "consumer", null), null, Ct);
        await Store.SetEmptiedAsync("g", When, Ct);
        await Store.CommitOffsetsAsync("g", [new(new(topic.Id, 0), 5, -1, null, When.AddSeconds(10))], Ct);

        (await Store.ExpireAsync("g", When.AddSeconds(5), Ct)).ShouldBe(0);
        (await Store.FindGroupAsync("g", Ct)).ShouldBe(new StoredGroup("g", 1, "consumer", When));
    }

    [Fact]
    public async Task Only_the_holder_of_the_lease_writes_in_its_epoch()
    {
        Lease held = await LedPartitionAsync();
        CoordinatorLease lease = new(held.Partition, held.Epoch, Id(1));
        GroupOffset offset = new(held.Partition, 5, -1, null, When);
        StoredGroup group = new("g", 3, "consumer", null);
        (await Store.CommitOffsetsAsync("g", [offset], Ct, lease)).ShouldBe([true]);
        await Store.SaveGenerationAsync(group, [3], Ct, lease);
        Lease taken = await TakeAsync(held.Partition, Id(2));

        foreach (CoordinatorLease lost in new[] { lease, lease with { Epoch = taken.Epoch }, lease with { Holder = Id(2) } })
        {
            await RefusedAsync(() => Store.CommitOffsetsAsync("g", [offset with { Offset = 6 }], Ct, lost));
            await RefusedAsync(() => Store.DeleteOffsetsAsync("g", [held.Partition], Ct, lost));
            await RefusedAsync(() => Store.SaveGenerationAsync(group with { Generation = 4 }, [4], Ct, lost));
            await RefusedAsync(() => Store.SetEmptiedAsync("g", When, Ct, lost));
            await RefusedAsync(() => Store.ExpireAsync("g", When.AddDays(1), Ct, lost));
            await RefusedAsync(() => Store.DeleteGroupAsync("g", Ct, lost));
        }
        (await Store.FetchOffsetsAsync("g", Ct)).ShouldBe([offset]);
        (await Store.FindGroupAsync("g", Ct)).ShouldBe(group);
        (await MembersAsync()).ShouldBe(["g: 03"]);
        (await Store.DeleteGroupAsync("g", Ct, new CoordinatorLease(held.Partition, taken.Epoch, Id(2)))).ShouldBeTrue();

        static async Task RefusedAsync(Func<Task> write) =>
            (await Should.ThrowAsync<BrokerException>(write)).Code.ShouldBe(BrokerErrorCode.NotLeader);
    }

    [Fact]
    public async Task Members_are_read_for_some_groups_or_all()
    {
        foreach (string group in new[] { "b", "a", "ü ✓" })
        {
            await Store.SaveGenerationAsync(new(group, 1, "consumer", null), [1], Ct);
        }

        (await MembersAsync()).ShouldBe(["a: 01", "b: 01", "ü ✓: 01"]);
        (await Store.ListMembersAsync(Ct, g => g != "a")).Select(m => m.Group.Group).ShouldBe(["b", "ü ✓"]);
        (await Store.ListMembersAsync(Ct, _ => false)).ShouldBeEmpty();
    }

    private async Task<string[]> MembersAsync() =>
        [.. (await Store.ListMembersAsync(Ct)).Select(m => $"{m.Group.Group}: {Convert.ToHexString(m.Members.Span)}")];

    private async Task<string[]> NamesAsync() => [.. (await Store.ListGroupsAsync(Ct)).Select(g => g.Group)];
}
