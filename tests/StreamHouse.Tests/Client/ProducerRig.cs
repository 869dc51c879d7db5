using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Transport;

namespace StreamHouse.Tests.Client;

/// <summary>A producer, a simulated cluster and virtual time.</summary>
internal sealed class ProducerRig
{
    public const string Topic = "orders";

    public ProducerRig(ProducerOptions? options = null, int partitions = 1, int seed = 1)
    {
        Cluster.Topics[Topic] = partitions;
        ServerState server = new("cluster", NullLogger.Instance, Time);
        Producer = new Producer(Cluster, server, options ?? new ProducerOptions(), Time, new Random(seed), NullLogger.Instance);
    }

    public VirtualTime Time { get; } = new();

    public FakeCluster Cluster { get; } = new();

    public Producer Producer { get; }

    // Await here, because AsTask would complete the task on a pool thread.
    public async Task<RecordMetadata> Send(string value, string? key = null, int? partition = null, CancellationToken ct = default) =>
        await Producer.SendAsync(
            Topic, key is null ? null : Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value), partition: partition, ct: ct);

    /// <summary>Looks up the topic, so that later records are accepted at once. Then holds all batches.</summary>
    public void Warm()
    {
        Time.Await(Send("warm", partition: 0));
        Cluster.Sent.Clear();
        Cluster.Holds = true;
    }

    public void RunWarm(Action test) => Time.Run(() =>
    {
        Warm();
        test();
    });

    public void AcceptOldest()
    {
        Cluster.Held[0].Accept();
        Time.Settle();
    }

    public void AcceptHeld()
    {
        while (Cluster.Held.Count > 0)
        {
            AcceptOldest();
        }
    }
}
