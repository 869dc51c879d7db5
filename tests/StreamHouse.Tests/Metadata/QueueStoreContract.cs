using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Metadata;

/// <summary>The rules of <see cref="IQueueStore"/>.</summary>
public abstract class QueueStoreContract : MetadataStoreContract
{
    private const string Resets = ClusterSettings.QueueResetsName;

    private static readonly Guid Me = Id(1);

    [Fact]
    public async Task Load_fences_earlier_writers_and_each_write_has_its_own_result()
    {
        TopicId topic = await CreateAsync();
        (QueueRow first, QueueRow second) = ((await LoadAsync(topic, 0)).Row, (await LoadAsync(topic, 1)).Row);
        await LoadAsync(topic, 1);
        first = first with { Cursor = 600, StartOffset = 7, Counts = new(1, 2, 3, 4, 5, 6), IsFull = true };

        (await Store.WriteQueuesAsync([new(second, [new(0, [9])]), new(first, [new(0, [1]), new(1, [2])])], Ct)).ShouldBe([false, true]);
        (await Store.WriteQueuesAsync([new(first with { Version = first.Version + 1 }, [new(0, []), new(1, [3])])], Ct)).ShouldBe([true]);

        QueueLoad loaded = await LoadAsync(topic, 0);
        loaded.Row.ShouldBe(first with { Version = first.Version + 3 });
        loaded.Pages.Select(page => (page.Number, page.Ranges[0])).ShouldBe([(1L, (byte)3)]);
        (await LoadAsync(topic, 1)).Pages.ShouldBeEmpty();
        await RefusedAsync(() => Store.LoadQueueAsync(new("g", first.Partition, 1, Me, 5), Ct), BrokerErrorCode.NotLeader);
    }

    [Fact]
    public async Task Queue_of_a_deleted_topic_takes_no_write()
    {
        TopicId topic = await CreateAsync();
        QueueRow row = (await LoadAsync(topic, 0)).Row;

        await Store.DeleteTopicAsync(topic, Ct);

        (await Store.WriteQueuesAsync([new(row with { Cursor = 600 }, [new(0, [1])])], Ct)).ShouldBe([false]);
    }

    [Fact]
    public async Task Added_partition_starts_at_zero_unless_the_queue_is_deleted()
    {
        TopicId topic = await CreateAsync();
        await Store.AddPartitionsAsync(topic, 4, Ct);
        ((await LoadAsync(topic, 1)).Row.Cursor, (await LoadAsync(topic, 2)).Row.Cursor).ShouldBe((6L, 0L));

        await Store.DeleteQueuesAsync("g", topic, Resets, Ct);

        await RefusedAsync(() => LoadAsync(topic, 3), BrokerErrorCode.UnknownQueue);
        await RefusedAsync(() => Store.DeleteQueuesAsync("g", topic, Resets, Ct), BrokerErrorCode.UnknownQueue);
        await Store.DeleteQueuesAsync("g", null, Resets, Ct);
        await RefusedAsync(() => Store.DeleteQueuesAsync("g", null, Resets, Ct), BrokerErrorCode.GroupNotFound);
    }

    [Fact]
    public async Task Only_the_last_queue_takes_its_group_and_settings_along()
    {
        TopicId first = await CreateAsync();
        TopicId second = (await CreateTopicAsync("second")).Id;
        await Store.StartQueueAsync(new("g", second, [0], [], 1, Resets), Ct);
        await Store.ChangeSettingsAsync(new Dictionary<string, string?> { ["own"] = "1", ["other"] = "1" }, Ct);

        await Store.RemoveQueueAsync("g", first, ["own"], Resets, Ct);
        (await Store.ReadSettingsAsync(Ct)).Keys.ShouldContain("own");
        await Store.RemoveQueueAsync("g", second, ["own"], Resets, Ct);

        (await Store.ReadSettingsAsync(Ct)).Keys.Intersect(["own", "other"]).ShouldBe(["other"]);
        (await Store.FindGroupAsync("g", Ct)).ShouldBeNull();
    }

    [Fact]
    public async Task Reset_fences_the_leader_and_is_counted()
    {
        TopicId topic = await CreateAsync();
        await Store.WriteQueuesAsync([new((await LoadAsync(topic, 1)).Row, [new(0, [1])])], Ct);
        QueueRow row = (await LoadAsync(topic, 1)).Row;

        (await Store.StartQueueAsync(new("g", topic, [1, 2], [1], 77, Resets), Ct)).ShouldBeFalse();

        (await Store.WriteQueuesAsync([new(row, [])], Ct)).ShouldBe([false]);
        (await Store.ListQueuesAsync(null, null, Ct)).Select(r => r.StartOffset).ShouldBe([5, 2]);
        (await LoadAsync(topic, 1)).Pages.ShouldBeEmpty();
        (await Store.ReadSettingsAsync(Ct))[Resets].ShouldBe("2");
    }

    [Fact]
    public async Task Queue_cannot_take_the_id_of_a_consumer_group()
    {
        TopicId topic = (await CreateTopicAsync()).Id;
        await Store.CommitOffsetsAsync("plain", [new GroupOffset(new(topic, 0), 0, -1, null, Clock.GetUtcNow())], Ct);
        QueueStarts starts = new("g", topic, [0], [], 1, Resets);

        await RefusedAsync(() => Store.StartQueueAsync(starts with { Group = "plain" }, Ct), BrokerErrorCode.InconsistentGroupProtocol);
        (await Store.StartQueueAsync(starts, Ct)).ShouldBeTrue();
    }

    private static async Task RefusedAsync(Func<Task> call, BrokerErrorCode code) =>
        (await Should.ThrowAsync<BrokerException>(call)).Code.ShouldBe(code);

    private async Task<TopicId> CreateAsync()
    {
        await Store.RegisterSessionAsync(new Session(Me, "me", new Dictionary<string, string>()), null, Ct);
        TopicId topic = (await CreateTopicAsync(partitions: 2)).Id;
        (await Store.StartQueueAsync(new("g", topic, [5, 6], [], 1L << 51, Resets), Ct)).ShouldBeTrue();
        return topic;
    }

    private async Task<QueueLoad> LoadAsync(TopicId topic, int partition)
    {
        Lease lease = await TakeAsync(new(topic, partition), Me);
        return await Store.LoadQueueAsync(new("g", lease.Partition, lease.Epoch, Me, 1000), Ct);
    }
}
