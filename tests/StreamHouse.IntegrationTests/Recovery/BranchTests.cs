using System.Net;
using StreamHouse.Client;
using StreamHouse.Testing;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Objects;

namespace StreamHouse.IntegrationTests.Recovery;

public sealed class BranchTests
{
    [Fact]
    public async Task Undelete_brings_back_records_that_were_only_in_the_node_log_with_offsets_and_settings()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await rig.CommitAsync(2);
        await rig.RunAsync("topic alter orders -c retention.ms=123456789");
        await rig.RunAsync("topic delete orders", 0, "To undo this within 5 min 0 s: streamctl topic undelete orders");
        await rig.RunAsync("topic list --deleted", 0, "orders");
        await rig.RunAsync("topic undelete orders --dry-run", 0, "Can undelete", "3 records");
        await rig.RunAsync("topic describe orders", 3);

        await rig.RunAsync("topic undelete orders", 0, "3 records, and the offsets of 1 group", "streamctl topic resume orders");

        await rig.Servers.ShouldServeAsync("a");
        (await rig.ReadOffsetAsync("a")).ShouldBe(2);
        await rig.RunAsync("topic describe orders -o json", 0, "123456789");
        await rig.RunAsync("topic undelete orders", 6, "--as");
        await rig.RunAsync("topic undelete other", 3, "Recovery:Window");
        await rig.RunAsync("topic alter orders -c retention.ms=1");
        await rig.RunAsync("topic alter orders --reset streamhouse.cleanup.paused", 0, "deletes 6 records");
    }

    [Fact]
    public async Task Undelete_can_replace_the_topic_that_a_producer_has_created_meanwhile()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await rig.RunAsync("topic delete orders");
        await rig.RunAsync("topic create orders");
        await rig.RunAsync("produce orders meanwhile");
        await rig.RunAsync("topic undelete orders", 6, "--replace");

        await rig.RunAsync("topic undelete orders --replace", 0, "3 records", "lacks up to 1 later record");

        await rig.Servers.ShouldServeAsync("a");
        await rig.RunAsync("topic undelete orders --replace", 2, "brought back already", "--id");
        await rig.RunAsync("topic undelete orders --as later");
        (await rig.ReadAsync("later")).ShouldBe(["meanwhile"]);
    }

    [Fact]
    public async Task Undelete_has_the_records_of_a_local_topic_that_were_acknowledged_during_its_deletion()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await using StreamHouseClient client = rig.Servers.Connect("a");
        await using Producer producer = client.CreateProducer(new() { Linger = TimeSpan.Zero });
        int acknowledged = 3;
        Task writing = Task.Run(async () =>
        {
            for (; acknowledged < 1_000_000; Interlocked.Increment(ref acknowledged))
            {
                await producer.SendAsync("orders", default, "x"u8.ToArray());
            }
        });
        await Eventually.TrueAsync(() => Volatile.Read(ref acknowledged) > 50);

        await client.Admin.DeleteTopicAsync("orders");

        await Should.ThrowAsync<StreamHouseException>(writing);
        (await client.Recovery.UndeleteTopicAsync("orders")).Records.ShouldBeGreaterThanOrEqualTo(acknowledged);
    }

    [Fact]
    public async Task Undelete_has_the_offsets_that_were_committed_while_a_checkpoint_waited_for_a_tail()
    {
        using S3Mock bucket = new();
        await using RecoveryRig rig = await RecoveryRig.StartAsync(
            ["Topics:DurabilityDefault=Object", .. ClusterSite.SettingsOf(bucket)]);
        await rig.RunAsync("topic create slow -p 1 --durability local");
        await rig.TimeOfAsync();
        TaskCompletionSource uploading = new(TaskCreationOptions.RunContinuationsAsynchronously);
        bucket.Habit = call => call.Method == "PUT" && call.Key.EndsWith(".seg", StringComparison.Ordinal) ? Refuse() : null;
        await rig.RunAsync("produce slow tail");
        Task checkpoint = rig.TimeOfAsync();
        await uploading.Task.WaitAsync(Eventually.Limit);

        await rig.CommitAsync(2);
        await rig.RunAsync("topic delete orders");
        bucket.Habit = _ => null;
        await checkpoint;
        await rig.RunAsync("topic undelete orders");

        (await rig.ReadOffsetAsync("a")).ShouldBe(2);

        S3Mock.Reply Refuse()
        {
            uploading.TrySetResult();
            return S3Mock.Error(503, "SlowDown");
        }
    }

    [Fact]
    public async Task Restore_waits_for_the_consumers_and_can_itself_be_undone()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync("Groups:InitialRebalanceDelay=0s");
        await rig.CommitAsync(1);
        string good = await rig.TimeOfAsync();
        await rig.RunAsync("produce orders bad worse");
        await using (StreamHouseClient client = rig.Servers.Connect("a"))
        {
            await using Consumer consumer = client.CreateConsumer(new ConsumerOptions { Group = "billing" });
            consumer.Subscribe(["orders"]);
            await TestCluster.ReadAsync(consumer, 4);
            await rig.RunAsync($"topic restore orders --at {good}", 1, "These groups are active: 'billing'");
        }
        await rig.RunAsync("topic restore orders --at 2h", 3, "The possible times are", good);
        await rig.RunAsync("topic restore orders --at 2099-01-01", 2, "in the future");
        await rig.RunAsync("topic restore orders", 2, "--at");
        await rig.RunAsync($"topic restore orders --at {good} --dry-run", 0, good, "lacks up to 2 later records");

        await rig.RunAsync($"topic restore orders --at {good}");

        (await rig.ReadOffsetAsync("a")).ShouldBe(1);
        await rig.Servers.ShouldServeAsync("a");
        await rig.RunAsync("topic undelete orders --as former");
        (await rig.ReadAsync("former"))[3..].ShouldBe(["bad", "worse"]);
    }

    [Fact]
    public async Task The_loss_of_a_restore_counts_a_transaction_that_was_open_at_its_time()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await using StreamHouseClient client = rig.Servers.Connect("a");
        await using Producer producer = client.CreateProducer(new ProducerOptions { TransactionalId = "open" });
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync();
        for (int i = 0; i < 5; i++)
        {
            await producer.SendAsync("orders", default, new byte[1]);
        }
        string during = await rig.TimeOfAsync();

        await rig.RunAsync($"topic restore orders --at {during} --dry-run", 0, "lacks up to 5 later records");
    }

    [Fact]
    public async Task Restore_aborts_the_open_transactions_of_its_topic_and_no_others()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await rig.RunAsync("topic create ledger -p 1");
        string before = await rig.TimeOfAsync();
        await using StreamHouseClient client = rig.Servers.Connect("a");
        await using Producer both = client.CreateProducer(new ProducerOptions { TransactionalId = "both" });
        await using Producer other = client.CreateProducer(new ProducerOptions { TransactionalId = "other" });
        await using ProducerTransaction torn = await both.BeginTransactionAsync();
        await using ProducerTransaction whole = await other.BeginTransactionAsync();
        await both.SendAsync("orders", default, "torn"u8.ToArray());
        await both.SendAsync("ledger", default, "torn"u8.ToArray());
        await other.SendAsync("ledger", default, "whole"u8.ToArray());

        await rig.RunAsync($"topic restore orders --at {before}");

        await Should.ThrowAsync<StreamHouseException>(() => torn.CommitAsync());
        await whole.CommitAsync();
        await using Consumer consumer = client.CreateConsumer();
        consumer.Assign("ledger", ConsumerStart.Earliest);
        (await TestCluster.ReadAsync(consumer, 1)).ShouldBe(["whole"]);
    }

    [Fact]
    public async Task Branch_shares_objects_and_outlives_its_original_and_a_restart()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await rig.CommitAsync(2);
        string first = await rig.TimeOfAsync(), second = await rig.TimeOfAsync();
        string[] objects = RecoveryRig.FilesIn(rig.PathOf("a"), "*.seg");

        await rig.RunAsync($"topic branch orders trial --at {first} --groups");
        using HttpClient http = new() { BaseAddress = new Uri(rig.Servers["a"].Endpoints.Http) };
        (await http.PostAsJsonAsync("/v1/topics/trial/branches", new { name = "twig" })).StatusCode.ShouldBe(HttpStatusCode.Created);

        RecoveryRig.FilesIn(rig.PathOf("a"), "*.seg").ShouldBe(objects);
        (await rig.ReadOffsetAsync("a", "trial"), await rig.ReadOffsetAsync("a", "twig")).ShouldBe((2, null));
        (await http.GetStringAsync("/v1/topics/orders/branches")).ShouldBe("""{"topics":["trial","twig"]}""");
        (await http.PostAsJsonAsync("/v1/topics/orders/restore", new { at = "soon" })).StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        await rig.RunAsync("topic branch orders a/b", 2);
        await rig.RunAsync("topic branch missing other", 3);
        string part = rig.ListCheckpointFiles().First(file => file.Contains(string.Concat(second.Split('-', ':', '.')), StringComparison.Ordinal));
        RecoveryRig.FlipByte(part, 30);
        await rig.RunAsync($"topic branch orders other --at {second}", 5, Path.GetFileName(part), $"next older checkpoint is from {first}");

        await rig.RunAsync("produce trial own");
        await rig.RunAsync("topic delete orders", 0, "shares with trial, twig");
        await rig.Servers.StopAllAsync();
        await rig.StartSingleAsync("a", "Recovery:Enabled=false");
        (await rig.ReadAsync("trial")).ShouldBe(["record-0", "record-1", "record-2", "own"]);
        (await rig.ReadAsync("twig")).Length.ShouldBe(3);
        await rig.RunAsync("checkpoint create", 3, "Recovery:Enabled");
        await Eventually.TrueAsync(() => rig.ListCheckpointFiles().Length == 0);
    }

    [Fact]
    public async Task Branches_checkpoints_and_deletions_run_side_by_side()
    {
        await using TestServer server = await TestServer.StartAsync();
        await using StreamHouseClient client = new(server.GrpcAddress);
        await client.Admin.CreateTopicAsync(new("orders") { Partitions = 2 });
        await using Producer producer = client.CreateProducer();
        await producer.SendAsync("orders", default, "first"u8.ToArray());

        await Task.WhenAll(Enumerable.Range(0, 8).Select(i => Task.Run(async () =>
        {
            (await client.Recovery.BranchTopicAsync("orders", $"b{i}")).Records.ShouldBe(1);
            await producer.SendAsync($"b{i}", default, "own"u8.ToArray());
            await client.Admin.DeleteTopicAsync($"b{i}");
            (await client.Recovery.UndeleteTopicAsync($"b{i}")).Records.ShouldBe(2);
        })));

        (await client.Recovery.ListBranchesAsync("orders")).Count.ShouldBe(8);
    }

    [Fact]
    public async Task Branch_keeps_the_schema_of_its_name_unless_that_could_reveal_masked_fields()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await using StreamHouseClient client = rig.Servers.Connect("a");
        (RecordSchema original, RecordSchema own) = (new(SchemaType.Avro, "\"string\""), new(SchemaType.Avro, "\"long\""));
        await client.Records.SetSchemaAsync("orders", original);
        await rig.RunAsync("topic create typed");
        await client.Records.SetSchemaAsync("typed", own);
        await rig.RunAsync("topic delete typed");

        await rig.RunAsync("topic branch orders plain");
        await rig.RunAsync("topic branch orders typed");

        (await client.Records.GetRulesAsync("plain")).Schema.ShouldBe(original);
        (await client.Records.GetRulesAsync("typed")).Schema.ShouldBe(own);

        await rig.RunAsync("topic delete typed");
        await client.Records.SetMasksAsync("orders", new RecordMasks { Paths = ["$.card"] });
        await rig.RunAsync("topic branch orders typed --dry-run", 2, "has masks", "another schema");
        await rig.RunAsync("topic branch orders typed", 2, "has masks", "another schema");
    }
}
