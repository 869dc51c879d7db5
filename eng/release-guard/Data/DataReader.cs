using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Confluent.Kafka;
using StreamHouse.ReleaseGuard.Promises;
using StreamHouse.ReleaseGuard.Running;

namespace StreamHouse.ReleaseGuard.Data;

/// <summary>Lists what a server shows of the data of <see cref="DataWriter"/>, as facts.</summary>
public static partial class DataReader
{
    /// <summary>Settings under which old data does not expire.</summary>
    public static IReadOnlyList<string> Settings { get; } = ["Groups:OffsetsRetention=36500d", "Transactions:IdRetention=36500d"];

    /// <summary>The name of the region that has the data. The other region runs only while the release writes.</summary>
    public static string Region => "Regions:Name=west";

    /// <summary>The settings that a user chose for a queue. Some equal the defaults of their release, and must outlive a change of those.</summary>
    internal static string[] ChosenQueueSettings =>
    [
        "streamhouse.order=key", "share.delivery.count.limit=3", "streamhouse.retry.backoff.ms=0", "streamhouse.delay.max.ms=60000",
        "errors.deadletterqueue.topic.name=letters", "errors.deadletterqueue.copy.record.enable=false",
    ];

    public static async Task<IReadOnlyList<string>> ReadAsync(RunningServer server)
    {
        List<string> facts = [];
        using IConsumer<string?, string?> consumer = server.Consumer("reader");
        List<(string Name, int Partitions)> topics = await ListTopicsAsync(server);
        facts.Add($"topics: {string.Join(' ', topics.Select(topic => topic.Name))}");
        foreach ((string topic, int partitions) in topics)
        {
            facts.AddRange(Enumerable.Range(0, partitions).SelectMany(partition => RecordsOf(consumer, topic, partition)));
            await AddAsync($"/v1/topics/{topic}");
        }

        // A node lists only the groups that it coordinates.
        string[] lists = await Task.WhenAll(server.Nodes.Select(node => node.CallAsync("GET", "/v1/groups")));
        foreach (JsonNode? group in lists.SelectMany(list => JsonNode.Parse(list)!["groups"]!.AsArray()))
        {
            await AddAsync($"/v1/groups/{group!["group"]}/offsets");
        }
        await AddAsync("/v1/groups/members");
        if (server.Features.HasFlag(Features.Logins))
        {
            await AddAsync("/v1/topics/objects/records/rules");
            await AddAsync("/v1/cluster/settings");
            foreach (string command in (string[])["user list", "acl list", "quota list", "transaction describe late-committed"])
            {
                Add(command, (await server.StreamctlAsync($"{command} -o json")).Succeeded());
            }
            using IConsumer<string?, string?> alice = server.Consumer("alice", user: "alice");
            facts.Add($"alice reads {alice.ReadAll("objects", 0).Count(IsOld)} records");
            string write = $"produce objects no --user alice --password {RunningServer.Password}";
            facts.Add($"alice writes: exit code {(await server.StreamctlAsync(write)).ExitCode}");
        }
        if (server.Features.HasFlag(Features.Schemas))
        {
            foreach (string path in (string[])["/schemas?deleted=true", "/subjects/avro/versions", "/config/avro", "/mode/json"])
            {
                await AddAsync(path);
            }
        }
        if (server.Features.HasFlag(Features.Splits))
        {
            await AddAsync("/v1/topics/split/splits");
        }
        if (server.Features.HasFlag(Features.Regions))
        {
            string mirrors = (await server.StreamctlAsync("mirror status -o json")).Succeeded();
            facts.AddRange(JsonPaths.Values(mirrors).Where(value => StoredOfMirrors().IsMatch(value)).Select(value => $"mirror status {value}"));
            facts.Add($"a write to the mirror: exit code {(await server.StreamctlAsync("produce mirror no")).ExitCode}");
        }
        if (server.Features.HasFlag(Features.Queues))
        {
            facts.AddRange(await DescribeQueueAsync(server, "plain", []));
            facts.AddRange(await DescribeQueueAsync(server, "chosen", ChosenQueueSettings));
        }
        return facts;

        async Task AddAsync(string path) => Add(path, await server.CallAsync("GET", path));
        void Add(string subject, string json) =>
            facts.AddRange(JsonPaths.Values(json).Where(v => !Passing().IsMatch(v)).Select(v => $"{subject} {v}"));
    }

    /// <summary>
    /// Appends a record to every writable partition, and waits until it is the last one that a consumer of committed records reads. So it also waits
    /// for the end of the transaction that the release left open.
    /// </summary>
    public static async Task AppendEverywhereAsync(RunningServer server)
    {
        using IProducer<string?, string?> producer = server.Producer();
        using IConsumer<string?, string?> consumer = server.Consumer("reader");
        List<Task<DeliveryResult<string?, string?>>> appends = [];
        foreach ((string topic, int partitions) in (await ListTopicsAsync(server)).Where(topic => topic.Name is not ("mirror" or "counters")))
        {
            // After a split, a key belongs to one partition.
            Message<string?, string?> message = new() { Key = topic == "split" ? null : "new", Value = "new" };
            for (int partition = 0; partition < partitions; partition++)
            {
                appends.Add(producer.ProduceAsync(new TopicPartition(topic, partition), message));
            }
        }

        // Each assignment takes the consumer up to a second, so it reads all partitions together.
        HashSet<TopicPartitionOffset> unread = [.. (await Task.WhenAll(appends)).Select(append => append.TopicPartitionOffset)];
        consumer.Assign(unread.Select(append => new TopicPartitionOffset(append.TopicPartition, Offset.Beginning)));
        while (unread.Count > 0)
        {
            ConsumeResult<string?, string?> record =
                consumer.Consume(Command.Patience) ?? throw new TimeoutException($"Waited in vain for {string.Join(", ", unread)}.");
            if (!record.IsPartitionEOF)
            {
                unread.Remove(record.TopicPartitionOffset);
            }
        }
    }

    /// <summary>Adds 1 to the counter that the two regions have left at 520, and returns the sum. That needs the stored state of the merge.</summary>
    public static async Task<int> IncrementCounterAsync(RunningServer server)
    {
        (await server.StreamctlAsync("produce counters --key new 1")).Succeeded();
        using IConsumer<string?, string?> consumer = server.Consumer("reader");
        return int.Parse(consumer.ReadAll("counters", 0)[^1].Message.Value!, CultureInfo.InvariantCulture);
    }

    // The other counts grow with the records that the test appends, and the other settings are defaults of the version.
    private static async Task<IEnumerable<string>> DescribeQueueAsync(RunningServer server, string group, string[] chosen)
    {
        JsonNode queue = JsonNode.Parse(await server.CallAsync("GET", $"/v1/topics/jobs/queues/{group}"))!;
        IEnumerable<string> names = chosen.Select(setting => setting.Split('=')[0]);
        return names.Select(name => $"queue {group} has {name} = {queue["settings"]![name]}")
            .Append($"queue {group} starts at {queue["partitions"]![0]!["startOffset"]}, with {queue["dead"]} dead");
    }

    // The audit log grows with every login.
    private static async Task<List<(string Name, int Partitions)>> ListTopicsAsync(RunningServer server) =>
    [
        .. JsonNode.Parse(await server.CallAsync("GET", "/v1/topics"))!["topics"]!.AsArray()
            .Select(topic => (Name: (string)topic!["name"]!, Partitions: (int)topic["partitions"]!)).Where(topic => topic.Name != "__audit"),
    ];

    private static IEnumerable<string> RecordsOf(IConsumer<string?, string?> consumer, string topic, int partition)
    {
        List<ConsumeResult<string?, string?>> records = consumer.ReadAll(topic, partition).FindAll(IsOld);
        return records.Select(Describe).Append($"{topic}/{partition} has {records.Count} records");

        static string Describe(ConsumeResult<string?, string?> record) =>
            $"{record.Topic}/{record.Partition.Value}@{record.Offset.Value:D2} time {record.Message.Timestamp.UnixTimestampMs} "
            + $"key {Quote(record.Message.Key)} value {Quote(record.Message.Value)}"
            + string.Concat(record.Message.Headers
                .Select(h => $" {h.Key}={Quote(h.GetValueBytes() is { } bytes ? TextOf(bytes) : null)}"));

        static string TextOf(byte[] bytes) => bytes.All(b => b is >= 32 and < 127) ? Encoding.ASCII.GetString(bytes) : Convert.ToHexString(bytes);

        static string Quote(string? text) => text is null ? "null" : $"'{text}'";
    }

    private static bool IsOld(ConsumeResult<string?, string?> record) => record.Message.Key != "new" && record.Message.Value != "new";

    // These values are not stored data: defaults of the version, and the state of the running server.
    [GeneratedRegex(@"^\$\.(config|partitionStates|unusedConfig)[.\[]")]
    private static partial Regex Passing();

    [GeneratedRegex(@"\.(topic|link|source|pattern|merge|groups|acls|bytesPerSecond|partitionCount) =")]
    private static partial Regex StoredOfMirrors();
}
