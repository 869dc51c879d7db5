using System.Net;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Queues;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Storage.Checkpoints;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;
using static StreamHouse.Contracts.Queues.AcknowledgeType;

namespace StreamHouse.Tests.Queues;

/// <summary>Whose defaults a queue has, and how long its group's rows live.</summary>
public sealed class QueueDefaultTests
{
    private static readonly KeyValuePair<string, string> Ordered = new(QueueRules.OrderName, "key");

    [Fact]
    public void New_queue_has_schedules_backoff_and_letters_and_stores_no_value() => Run(async q =>
    {
        await q.SendAsync($"later@{q.NowMs + 3_600_000} now");
        await CreateAsync(q);

        await q.SettleAsync(Release, await q.ExpectAsync("now"));
        await q.ExpectAsync("");
        await q.SettleAsync(Reject, await q.ExpectAsync("now#2", waitMs: 1500));

        await q.UntilAsync(new() { Waiting = 1, Dead = 1 });
        TopicDescription letters = q.Engine.Broker.Topics.Find("g.dead-letters")!;
        (await q.Engine.ReadAllAsync(letters)).ShouldBe(["0:now"]);
        letters.Config.RetentionMs.ShouldBe(-1);
        letters.Config["message.timestamp.after.max.ms"].ShouldBe($"{long.MaxValue}");
        (await ReadSettingsAsync(q)).Count.ShouldBe(0);
    });

    // A Kafka client creates the topic when it subscribes to it before the first letter.
    [Theory]
    [InlineData("segment.ms", "60000", -1)]
    [InlineData("retention.ms", "60000", 60_000)]
    public void Letters_go_to_the_own_topic_that_somebody_has_created_early(string name, string value, long retentionMs) => Run(async q =>
    {
        await q.Engine.CreateTopicAsync("g.dead-letters", config: (name, value));
        await CreateAsync(q);
        (await q.DescribeAsync()).Warnings.ShouldBeEmpty();
        await q.SendAsync("a");

        await q.SettleAsync(Reject, await q.ExpectAsync("a"));

        await q.UntilAsync(new() { Dead = 1 });
        TopicDescription letters = q.Engine.Broker.Topics.Find("g.dead-letters")!;
        (await q.Engine.ReadAllAsync(letters)).ShouldBe(["0:a"]);
        letters.Config.RetentionMs.ShouldBe(retentionMs);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Letters_wait_if_the_own_topic_has_other_records_or_refuses_them(bool hasRecords) => Run(async q =>
    {
        TopicDescription letters = await q.Engine.CreateTopicAsync("g.dead-letters");
        await (hasRecords
            ? q.Engine.Append(letters, OneRecord())
            : q.ConfigureAsync(letters.Name, QueueRules.TakesDeadLettersName, "false"));
        await CreateAsync(q);
        await q.SendAsync("a");

        await q.SettleAsync(Reject, await q.ExpectAsync("a"));

        await OneThread.PassAsync(10_000);
        (await q.DescribeAsync()).Counts.ShouldBe(new() { Rejected = 1 });
        (await q.DescribeAsync()).Warnings.ShouldHaveSingleItem().ShouldContain(QueueRules.TakesDeadLettersName);

        static byte[] OneRecord()
        {
            using RecordBatchBuilder batch = new();
            batch.Add(0, "k"u8, "v"u8);
            return batch.Build(new()).ToArray();
        }
    });

    [Fact]
    public void Queue_of_a_kafka_client_keeps_kafkas_defaults() => Run(async q =>
    {
        await q.SetAsync("share.auto.offset.reset=earliest");
        await q.SetAsync("share.isolation.level=read_committed");
        await q.Queues.CreateAsync("g", q.Topic.Id, Ct);
        await CreateAsync(q);
        await q.SendAsync("now");

        await q.SettleAsync(Release, await q.ExpectAsync("now"));
        await q.SettleAsync(Reject, await q.ExpectAsync("now#2"));

        await q.UntilAsync(new() { Dead = 1 });
        q.Engine.Broker.Topics.Find("g.dead-letters").ShouldBeNull();
        await ResetIsolationAsync(q);
        (await ReadSettingsAsync(q)).RowsOf("g").Keys.ShouldBe([QueueRules.StartName]);
    });

    [Fact]
    public void Queue_of_a_kafka_client_runs_no_record_before_its_time() => Run(async q =>
    {
        await q.Queues.CreateAsync("g", q.Topic.Id, Ct);
        await q.SendAsync($"later@{q.NowMs + 20_000} now");

        await q.SettleAsync(Accept, await q.ExpectAsync("now"));

        await q.ExpectAsync("later", waitMs: 25_000);
    });

    [Fact]
    public void Record_with_a_time_in_seconds_is_dead_and_does_not_run_at_once() => Run(async q =>
    {
        await CreateAsync(q);
        await q.SendAsync($"seconds@{(q.NowMs / 1000) + 3600} zero@0 yesterday@{q.NowMs - 86_400_000}");

        await q.ExpectAsync("zero yesterday");

        await q.UntilAsync(new() { Held = 2, Dead = 1 });
    });

    [Fact]
    public void Group_from_the_apis_of_0_6_keeps_its_choices_and_gets_the_other_defaults() => Run(async q =>
    {
        Dictionary<string, string?> old = new()
        {
            [QueueRules.StartName] = "earliest",
            [QueueRules.IsolationName] = "read_committed",
            [QueueRules.BackoffName] = "0",
        };
        await q.Engine.Store.ChangeSettingsAsync(GroupSettings.ToRows("g", old), Ct);
        await q.Queues.CreateAsync("g", q.Topic.Id, Ct);

        await ResetIsolationAsync(q);

        IReadOnlyDictionary<string, string> inForce = (await ReadSettingsAsync(q)).OfQueues("g");
        inForce[QueueRules.BackoffName].ShouldBe("0");
        inForce[QueueRules.IsolationName].ShouldBe("read_committed");
        inForce[QueueRules.DeadLettersName].ShouldBe("g.dead-letters");
    });

    [Theory]
    [InlineData("audit", "false")]
    [InlineData("g.dead-letters", "true")]
    public void Group_of_0_6_begins_to_copy_records_only_into_its_own_topic(string letters, string copies) => Run(async q =>
    {
        Dictionary<string, string?> old = new()
        {
            [QueueRules.StartName] = "earliest",
            [QueueRules.IsolationName] = "read_committed",
            [QueueRules.DeadLettersName] = letters,
        };
        await q.Engine.Store.ChangeSettingsAsync(GroupSettings.ToRows("g", old), Ct);
        await q.Queues.CreateAsync("g", q.Topic.Id, Ct);
        (await ReadSettingsAsync(q)).OfQueues("g")[QueueRules.CopiesRecordsName].ShouldBe(copies);

        await ResetIsolationAsync(q);

        (await ReadSettingsAsync(q)).OfQueues("g")[QueueRules.CopiesRecordsName].ShouldBe(copies);
    });

    [Fact]
    public void Older_servers_get_the_defaults_as_values_where_nothing_is_chosen()
    {
        Dictionary<string, string> rows = new() { [QueueRules.BackoffName] = "5" };
        Dictionary<string, string?> mark = new() { [QueueDefaults.MarkName] = QueueDefaults.ServerMark };

        Dictionary<string, string?> changes = QueueDefaults.Complete("g", rows, mark, hasOlderServers: true);

        changes.Values.ShouldBe(["server", "earliest", "read_committed", "g.dead-letters", "true", "2592000000"], ignoreOrder: true);
    }

    [Fact]
    public void Deleted_topic_takes_the_groups_along_that_have_no_other_queue() => Run(async q =>
    {
        TopicDescription other = await q.Engine.CreateTopicAsync("other");
        await CreateAsync(q, settings: Ordered);
        await CreateAsync(q, "both", settings: Ordered);
        await CreateAsync(q, "both", other);

        await q.Engine.Broker.TopicAdmin.DeleteAsync(q.Topic.Id, Ct);

        (await q.Engine.Store.ListGroupsAsync(Ct)).Select(group => group.Group).ShouldBe(["both"]);
        q.Engine.Broker.Cluster.Settings.Groups.RowsOf("g").ShouldBeEmpty();
        q.Engine.Broker.Cluster.Settings.Groups.Of("both").ShouldBe([Ordered]);

        await q.Queues.DeleteAsync("both", null, Ct);

        (await ReadSettingsAsync(q)).RowsOf("both").ShouldBeEmpty();
    });

    [Fact]
    public void Settings_of_a_kafka_group_outlive_its_topic_as_in_kafka() => QueueRig.Run("", async q =>
    {
        await q.Engine.Broker.TopicAdmin.DeleteAsync(q.Topic.Id, Ct);

        (await q.Engine.Store.ListGroupsAsync(Ct)).ShouldBeEmpty();
        (await ReadSettingsAsync(q)).Of("g")[QueueRules.StartName].ShouldBe("earliest");
    });

    [Theory]
    [InlineData(BranchKind.Undelete)]
    [InlineData(BranchKind.Restore)]
    public async Task Topic_comes_back_with_the_settings_of_its_queue(BranchKind kind)
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        rig.NextExports = new TableExports((work, ct) => ((SqlMetadataStore)rig.Store).Executor.ReadAsync(work, ct), null, TimeProvider.System);
        await rig.RestartAsync();
        await rig.CreateTopicAsync();
        QueueRig q = new(rig);
        await CreateAsync(q, settings: Ordered);
        await q.SendAsync("a1 a2");
        CheckpointInfo checkpoint = await rig.Broker.Recovery!.CreateCheckpointAsync(Ct);
        await (kind == BranchKind.Undelete ? rig.Broker.TopicAdmin.DeleteAsync(q.Topic.Id, Ct) : q.Queues.RemoveAsync("g", q.Topic.Id, Ct));
        rig.Broker.Cluster.Settings.Groups.RowsOf("g").ShouldBeEmpty();

        await rig.Broker.Recovery.BranchAsync(new(kind, "t", "t") { At = kind == BranchKind.Restore ? checkpoint.TakenAt : null }, Ct);

        await q.ExpectAsync("a1");
        rig.Broker.Cluster.Settings.Groups.RowsOf("g").Values.ShouldBe(["key", "server"], ignoreOrder: true);
    }

    private static void Run(Func<QueueRig, Task> test) => OneThread.Simulate(async () =>
    {
        await using EngineRig engine = await EngineRig.StartAsync();
        await engine.CreateTopicAsync();
        await test(new QueueRig(engine));
    });

    private static async Task<GroupSettings> ReadSettingsAsync(QueueRig q) => ClusterSettings.Read(await q.Engine.Store.ReadSettingsAsync(Ct)).Groups;

    private static Task ResetIsolationAsync(QueueRig q) =>
        q.Engine.Broker.Cluster.ChangeGroupSettingsAsync("g", new Dictionary<string, string?> { [QueueRules.IsolationName] = null }, Ct);

    // As HTTP, gRPC and apply do.
    private static async Task CreateAsync(
        QueueRig q, string group = "g", TopicDescription? topic = null, params KeyValuePair<string, string>[] settings)
    {
        await using AccessControl access = TestAccess.Open();
        Caller caller = new(access, Login.Anonymous, new Origin(FrontEnd.Http, IPAddress.Loopback));
        await new QueueCreation(q.Engine.Broker, caller, group, topic ?? q.Topic).RunAsync(settings, [], Ct);
    }
}
