using Microsoft.Extensions.Logging;
using StreamHouse.Client;
using StreamHouse.Hosting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Races.Workloads;

/// <summary>Three nodes take appends while the leaders and the replicas move. Every record must get the next offset, and be read there.</summary>
internal sealed class QuorumWorkload(StreamHouseClient client, Producer producer)
{
    private const string Topic = "replicated";
    private static readonly string[] Nodes = ["a", "b", "c"];

    private readonly long[] _ends = new long[2];

    public static async Task RunAsync(string folder, Load load)
    {
        using ILoggerFactory logs = HostedServer.CreateLogs();
        string secret = Path.Combine(folder, "secret");
        await File.WriteAllTextAsync(secret, "the secret of a cluster in a workload");
        int[] ports = [.. Nodes.Select(_ => FreePorts.Next())];
        StreamHouseServer[] servers = await Task.WhenAll(Nodes.Select((name, i) => HostedServer.StartAsync(
            logs, $"DataDir={Path.Combine(folder, name)}", "Mode=Cluster", $"Cluster:AgentId={name}", $"Peers:Port={ports[i]}",
            $"Cluster:Seeds={string.Join(',', ports.Select(port => $"127.0.0.1:{port}"))}", $"Peers:SecretPath={secret}", "StartTimeout=120s",
            "Cluster:Tick=100ms", "Cluster:ReplicaTick=25ms", "Quorum:PendingBytesMax=65536", "ShutdownTimeout=30s")));
        await using (StreamHouseClient client = new(servers[0].Endpoints.Grpc))
        await using (Producer producer = client.CreateProducer(new() { Linger = TimeSpan.Zero }))
        {
            QuorumWorkload work = new(client, producer);
            await client.Admin.CreateTopicAsync(new NewTopic(Topic) { Partitions = work._ends.Length, Durability = RecordDurability.Quorum });
            foreach (int partition in Enumerable.Range(0, work._ends.Length))
            {
                load.Add("append and read", () => work.AppendAndReadAsync(partition));
                load.Add("move", () => work.MoveAsync(new(Topic, partition)));
            }
            await await Task.WhenAny([load.RunAsync(), .. servers.Select(server => server.Completion)]);
        }

        // The other two stay until the process ends, because the last one would wait for a majority.
        await servers[0].StopAsync();
    }

    private async Task AppendAndReadAsync(int partition)
    {
        long first = _ends[partition];
        RecordMetadata[] written = await Task.WhenAll(Enumerable.Range(0, Random.Shared.Next(1, 30))
            .Select(_ => producer.SendAsync(Topic, default, Values.Of(partition, _ends[partition]++), partition: partition).AsTask()));
        Values.Expect(written[^1].Offset, _ends[partition] - 1, "the offset of the last record");
        await using Consumer consumer = client.CreateConsumer();
        consumer.Assign(Topic, ConsumerStart.At(first), [partition]);
        await foreach (var record in consumer.Take(written.Length))
        {
            Values.Check(record.Value!.Value.Span, partition, first++);
        }
    }

    private async Task MoveAsync(TopicPartition partition)
    {
        await client.Replicas.MoveAsync(partition, [.. Nodes.Shuffle().Take(Random.Shared.Next(1, 4))]);
        do
        {
            await RealTime.PassAsync(Random.Shared.Next(400));
        }
        while ((await client.Replicas.DescribeAsync(partition)).State != ReplicationState.Active);
    }
}
