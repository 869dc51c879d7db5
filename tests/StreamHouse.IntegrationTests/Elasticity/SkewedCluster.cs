using System.Text;
using StreamHouse.Client;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Nodes;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Elasticity;

/// <summary>Three nodes in this process, with a quick balancer. Most records go to the three partitions that node a leads at first.</summary>
internal sealed class SkewedCluster : IAsyncDisposable
{
    public const string Topic = "clicks";

    private static readonly string[] ShortTimes =
        ["Balance:ReportInterval=500ms", "Balance:HotAfter=1s", "Balance:RelieveAfter=1s", "Balance:HotBytesPerSecond=1000", "Balance:StayFor=2s"];

    private readonly ClusterSite _site = TestSite.WithoutRetention.CreateClusterSite(voters: 3);
    private readonly CancellationTokenSource _stop = new();
    private NodeServer[] _nodes = [];
    private Task _writing = Task.CompletedTask;

    public StreamHouseClient Client { get; private set; } = null!;

    public Uri Grpc => new(_nodes[1].Grpc);

    public Uri Http => _nodes[1].Http;

    /// <summary>The busy partitions. The first gets one key, and the others get many.</summary>
    public int[] Busy { get; private set; } = [];

    /// <summary>Returns when the busy partitions are hot, and the balancer has a plan.</summary>
    public async Task StartAsync()
    {
        _nodes = await Task.WhenAll(_site.Seeds.Select(name => NodeServer.StartAsync(
            null, [.. _site.OptionsOf(name, ShortTimes).Settings.Select(setting => $"{setting.Key}={setting.Value}")])));
        Client = new StreamHouseClient(_nodes[0].Grpc);
        await Client.Admin.CreateTopicAsync(new NewTopic(Topic) { Partitions = 9, Durability = RecordDurability.Object });
        await Eventually.TrueAsync(async () =>
        {
            List<PartitionAssignment> all = await Client.Admin.ListAssignmentsAsync(Topic).ToListAsync();
            Busy = [.. all.Where(a => a.Leader == "a").Select(a => a.Partition.Partition)];
            return Busy.Length == 3 && all.TrueForAll(a => a.State == AssignmentState.Active) && all.CountBy(a => a.Leader!).Count() == 3;
        });
        _writing = WriteAsync();
        await Eventually.TrueAsync(async () => (await Client.Loads.DescribeAsync()).Partitions.Count(p => p.LargestKeyShare is not null) == 3
            && (await Client.Loads.PlanAsync()).Planned.Count > 0);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (Client?.DisposeAsync() ?? ValueTask.CompletedTask);
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        _site.Dispose();
        _stop.Dispose();
    }

    private async Task WriteAsync()
    {
        await using Producer producer = Client.CreateProducer();
        using PeriodicTimer pace = new(TimeSpan.FromMilliseconds(50));
        (byte[] value, Random random) = (new byte[500], new(1));
        for (int tick = 0, sent = 0; await pace.WaitForNextTickAsync(_stop.Token); tick++)
        {
            await producer.EnqueueAsync(Topic, default, "light"u8.ToArray(), partition: tick % 9);
            foreach (int partition in Enumerable.Repeat(Busy, 10).SelectMany(all => all))
            {
                random.NextBytes(value);
                byte[] key = Encoding.UTF8.GetBytes(partition == Busy[0] ? "one" : $"key-{sent++}");
                await producer.EnqueueAsync(Topic, key, value, partition: partition);
            }
        }
    }
}
