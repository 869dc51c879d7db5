using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using StreamHouse.ReleaseGuard.Running;

namespace StreamHouse.ReleaseGuard.Data;

/// <summary>Lets a release store some of everything, kills it, and saves its data and their contents into a baseline.</summary>
internal static class DataWriter
{
    private const string Forever = "--config retention.ms=-1";

    public static async Task RecordAsync(Programs programs, IStorage storage, Baseline baseline)
    {
        using TemporaryFolder folder = new();
        string[] settings =
            [.. RunningServer.FirstSettings, "Compaction:Interval=200ms", "Compaction:DirtyBytesMin=0", "LocalUploads:FlushInterval=100ms"];
        using TemporaryFolder eastFolder = new();

        // The other region must have a link back, but need not reach it.
        using Socket closed = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await using (RunningServer east = await RunningServer.StartAsync(
            programs, Features.All, eastFolder.Path, [.. settings, $"Links:west:Address={closed.LocalEndPoint}"]))
        await using (RunningServer first = await storage.StartAsync(
            programs, Features.All, folder.Path, [.. settings, DataReader.Region, .. east.LinkSettings("east")]))
        {
            await WriteTopicsAsync(first);
            await WriteRulesAsync(first);
            await WriteCompactedAsync(first);
            await WriteTransactionsAsync(first, "early");
            await WriteSchemasAsync(first);
            await WriteSplitAsync(first);
            await WriteQueuesAsync(first);
            await WriteRegionsAsync(first, east);
            await RunAsync(first, "topic branch objects branch --groups", "checkpoint create");
            await first.StopAsync();
        }

        // The records of this second run stay in a folder's node log, and in a cluster's Raft logs. A checkpoint would upload them.
        // Turning checkpoints off also deletes the old ones, so only a fleet keeps them.
        string[] quiet = storage is FolderStorage ? ["Recovery:Enabled=false"] : [];
        await using RunningServer server = await storage.StartAsync(
            programs, Features.All, folder.Path, [DataReader.Region, .. quiet, "LocalUploads:FlushInterval=1h"]);
        await WriteCodecsAsync(server, "late");
        using IProducer<string?, string?> pending = await LeaveTransactionOpenAsync(server);
        using IConsumer<string?, string?> member = server.Join("members", "objects");
        baseline.Write($"{storage.Name}.contents", await DataReader.ReadAsync(server));
        await server.KillAsync();
        await storage.SaveAsync(folder.Path, baseline);
    }

    private static async Task WriteTopicsAsync(RunningServer server)
    {
        await RunAsync(
            server,
            $"topic create codecs --partitions 2 {Forever} --config max.message.bytes=500000",
            $"topic create objects --partitions 1 --durability object {Forever}",
            "produce objects --key k --header from=streamctl one two three four five", "topic create deleted", "produce deleted gone",
            "topic delete deleted");
        await server.CallAsync("DELETE", "/v1/topics/objects/partitions/0/records?before=2");
        await WriteCodecsAsync(server, "early");
        await server.CallAsync(
            "PUT", "/v1/groups/readers/offsets",
            """{"offsets":[{"topic":"codecs","partition":1,"offset":4,"metadata":"a note"},{"topic":"objects","partition":0,"offset":3}]}""");
    }

    private static async Task WriteCodecsAsync(RunningServer server, string run)
    {
        foreach (CompressionType codec in Enum.GetValues<CompressionType>())
        {
            using IProducer<string?, string?> producer = server.Producer(codec);
            TopicPartition partition = new("codecs", (int)codec % 2);
            Message<string?, string?>[] messages =
            [
                new()
                {
                    Key = $"{run}-{codec}", Value = new string('x', 60),
                    Headers = [new("codec", Encoding.UTF8.GetBytes($"{codec}")), new("none", null)],
                },
                new() { Key = null, Value = $"größer {new string('x', 60)}" },
                new() { Key = "", Value = null },
            ];
            await Task.WhenAll(messages.Select(message => producer.ProduceAsync(partition, message)));
        }
    }

    private static async Task WriteRulesAsync(RunningServer server)
    {
        await RunAsync(
            server,
            "user add alice", "acl add alice read --topic obj --group alice --prefix", "acl add alice write --topic objects --deny",
            "quota set --for-user alice consumer_byte_rate=4194304", "cluster config set auto.create.topics.enable=false");
        await server.CallAsync("PUT", "/v1/topics/objects/records/masks", """{"paths":["$..email"]}""");
    }

    private static async Task WriteCompactedAsync(RunningServer server)
    {
        await RunAsync(
            server, "topic create compacted -p 1 -c cleanup.policy=compact -c delete.retention.ms=3153600000000 -c min.cleanable.dirty.ratio=0");
        using IProducer<string?, string?> producer = server.Producer();
        await Task.WhenAll(Enumerable.Range(0, 20).Select(i =>
            producer.ProduceAsync("compacted", new Message<string?, string?> { Key = $"key-{i % 7}", Value = i == 17 ? null : $"value-{i}" })));
        using IConsumer<string?, string?> consumer = server.Consumer("reader");
        await Wait.UntilAsync("the topic is compacted", () => Task.FromResult(consumer.ReadAll("compacted", 0).Count == 7));
    }

    private static async Task WriteSchemasAsync(RunningServer server)
    {
        (string Subject, string Type, string Text)[] schemas =
        [
            ("avro", "AVRO", """{"type":"record","name":"Order","fields":[]}"""),
            ("avro", "AVRO", """{"type":"record","name":"Order","fields":[{"name":"sum","type":"int","default":0}]}"""),
            ("protobuf", "PROTOBUF", """syntax = "proto3"; message Order { int32 sum = 1; }"""),
            ("json", "JSON", """{"type":"object"}"""),
        ];
        foreach ((string subject, string type, string text) in schemas)
        {
            JsonObject body = new() { ["schemaType"] = type, ["schema"] = text };
            await server.CallAsync("POST", $"/subjects/{subject}/versions", body.ToJsonString());
        }
        await server.CallAsync("DELETE", "/subjects/avro/versions/1");
        await server.CallAsync("PUT", "/config/avro", """{"compatibility":"FULL"}""");
        await server.CallAsync("PUT", "/mode/json", """{"mode":"READONLY"}""");
    }

    private static Task WriteSplitAsync(RunningServer server) => RunAsync(
        server, $"topic create split --partitions 1 {Forever}", "produce split --key-separator : a:1 b:1 c:1 d:1",
        "topic split split --partitioner murmur2 --yes", "produce split --key-separator : a:2 b:2 c:2 d:2");

    // Each queue has an accepted and a dead record. Only the group "chosen" has settings of its own.
    private static async Task WriteQueuesAsync(RunningServer server)
    {
        await RunAsync(
            server, $"topic create jobs --partitions 1 {Forever}", "produce jobs --key-separator : a:1 b:2 c:3 d:4",
            $"topic create letters --partitions 1 {Forever} --config errors.deadletterqueue.group.enable=true", "queue create jobs plain",
            $"queue create jobs chosen {string.Join(' ', DataReader.ChosenQueueSettings.Select(setting => $"--config {setting}"))}");
        foreach (string group in (string[])["plain", "chosen"])
        {
            string receive = $"queue receive jobs {group} --max 1 --wait 30s";
            await RunAsync(server, $"{receive} --then reject", $"{receive} --then ack");
            await Wait.UntilAsync(
                "the rejected record is dead",
                async () => (int)JsonNode.Parse(await server.CallAsync("GET", $"/v1/topics/jobs/queues/{group}"))!["dead"]! == 1);
        }
    }

    private static async Task WriteRegionsAsync(RunningServer west, RunningServer east)
    {
        const string CreateCounters = "topic create counters --partitions 1 --regions east,west --merge counter";
        await RunAsync(
            east, $"topic create mirror --partitions 1 {Forever}", "produce mirror one two", CreateCounters,
            "produce counters --key-separator : new:500 tea:5");
        await RunAsync(
            west, "mirror create --pattern mirr.* --link east --bytes-per-second 1MB", CreateCounters,
            "produce counters --key-separator : new:20 milk:2");
        using IConsumer<string?, string?> consumer = west.Consumer("reader");
        await Wait.UntilAsync("the mirror has its records", () => Task.FromResult(consumer.ReadAll("mirror", 0).Count == 2));
        await Wait.UntilAsync("the regions have merged", () => Task.FromResult(consumer.ReadAll("counters", 0).Exists(r => r.Message.Key == "tea")));
    }

    private static async Task WriteTransactionsAsync(RunningServer server, string run)
    {
        await RunAsync(server, $"topic create transactions --partitions 2 {Forever} --if-not-exists");
        using IConsumer<string?, string?> consumer = server.Consumer($"copier-{run}");
        foreach (string outcome in (string[])["aborted", "committed"])
        {
            using IProducer<string?, string?> producer = await BeginAsync(server, $"{run}-{outcome}");
            producer.SendOffsetsToTransaction(
                [new TopicPartitionOffset("codecs", outcome == "aborted" ? 0 : 1, 2)], consumer.ConsumerGroupMetadata, Command.Patience);
            Action end = outcome == "aborted" ? producer.AbortTransaction : producer.CommitTransaction;
            end();
        }
    }

    private static async Task<IProducer<string?, string?>> LeaveTransactionOpenAsync(RunningServer server)
    {
        await WriteTransactionsAsync(server, "late");
        return await BeginAsync(server, "open");
    }

    private static async Task<IProducer<string?, string?>> BeginAsync(RunningServer server, string id)
    {
        IProducer<string?, string?> producer = server.BeginTransaction(id);
        await producer.ProduceAsync(new TopicPartition("transactions", 0), new Message<string?, string?> { Key = id, Value = "debit" });
        await producer.ProduceAsync(new TopicPartition("transactions", 1), new Message<string?, string?> { Key = id, Value = "credit" });
        return producer;
    }

    private static async Task RunAsync(RunningServer server, params string[] commands)
    {
        foreach (string command in commands)
        {
            (await server.StreamctlAsync(command)).Succeeded();
        }
    }
}
