using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Metadata;

/// <summary>What every <see cref="IUsageStore"/> must do.</summary>
public abstract class UsageStoreContract : MetadataStoreContract
{
    [Fact]
    public async Task Reports_of_all_processes_add_up_and_repeated_ones_count_once()
    {
        Lease lease = await LedPartitionAsync();

        foreach ((int reporter, int number) in new[] { (1, 1), (1, 1), (2, 1), (1, 2), (1, 1) })
        {
            await ReportAsync(lease.Partition.Topic, reporter, number);
        }

        (await Store.ReadUsageAsync("", 1, Ct)).Topics.ShouldBe([("led", new TopicUsage(3.0 / (1 << 20), 6, 3L << 40))]);
    }

    [Fact]
    public async Task Period_has_only_its_hours_and_old_counts_are_removed()
    {
        TopicId topic = (await CreateTopicAsync()).Id;
        await ReportAsync(topic, 1, 1);
        Clock.Advance(TimeSpan.FromHours(3));
        await ReportAsync(topic, 1, 2);

        UsagePeriod recent = await Store.ReadUsageAsync(null, 2, Ct);
        recent.Topics[0].Usage.Gets.ShouldBe(2);
        (recent.To - recent.From).TotalHours.ShouldBeInRange(2, 3);
        (await Store.ReadUsageAsync(null, 3, Ct)).Topics[0].Usage.Gets.ShouldBe(4);

        Clock.Advance(TimeSpan.FromHours(IServerInfo.CostHoursMax));
        await ReportAsync(topic, 1, 3);
        (await Store.ReadUsageAsync(null, 10_000, Ct)).Topics[0].Usage.Gets.ShouldBe(4);
    }

    [Fact]
    public async Task Old_counts_are_removed_although_no_report_follows()
    {
        await ReportAsync((await CreateTopicAsync()).Id, 1, 1);
        Clock.Advance(TimeSpan.FromHours(IServerInfo.CostHoursMax));
        await Store.PruneAsync(100, Ct);
        (await CountAsync()).ShouldBe(2);

        Clock.Advance(TimeSpan.FromHours(1));
        await Store.PruneAsync(100, Ct);

        (await CountAsync()).ShouldBe(0);

        Task<long?> CountAsync() => Sql.ReadAsync(s => s.Scalar("SELECT (SELECT count(*) FROM topic_usage) + (SELECT count(*) FROM usage_reports)"), Ct);
    }

    [Fact]
    public async Task Agent_group_sees_its_own_topics_and_the_deleted_ones_that_were_used()
    {
        await CreateTopicAsync("staged", group: "staging");
        TopicId used = (await CreateTopicAsync("used")).Id;
        await ReportAsync(used, 1, 1);
        await Store.DeleteTopicAsync(used, Ct);
        await Store.DeleteTopicAsync((await CreateTopicAsync("unused")).Id, Ct);

        (await Store.ReadUsageAsync("", 1, Ct)).Topics.ShouldHaveSingleItem().Topic.ShouldBe("used");
        (await Store.ReadUsageAsync("staging", 1, Ct)).Topics.ShouldHaveSingleItem().Topic.ShouldBe("staged");
        (await Store.ReadUsageAsync(null, 1, Ct)).Topics.Count.ShouldBe(2);
    }

    [Fact]
    public async Task Holder_gets_the_offsets_that_are_furthest_behind()
    {
        Lease lease = await LedPartitionAsync();
        await CommitRunAsync(lease, 0, 10);
        foreach (long offset in new[] { 7, long.MaxValue, 2, -1 })
        {
            await Store.CommitOffsetsAsync($"at-{offset}", [new GroupOffset(lease.Partition, offset, -1, null, Clock.GetUtcNow())], Ct);
        }

        (IReadOnlyList<CommittedOffset> offsets, long total) = await Store.ListLaggingOffsetsAsync(lease.Holder!.Value, 2, Ct);

        offsets.Select(o => o.Group).ShouldBe(["at-2", "at-7"]);
        total.ShouldBe(3);
        (await Store.ListLaggingOffsetsAsync(Id(99), 2, Ct)).Offsets.ShouldBeEmpty();
    }

    private Task ReportAsync(TopicId topic, int reporter, long number) => Store.AddUsageAsync(
        new UsageReport(Id(reporter), number, new Dictionary<TopicId, TopicUsage> { [topic] = new(1.0 / (1 << 20), 2, 1L << 40) }), Ct);
}
