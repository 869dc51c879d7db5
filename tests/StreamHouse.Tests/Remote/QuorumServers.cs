using System.Collections.Concurrent;
using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Remote;

/// <summary>Three nodes and an API server in the test's process. They upload only on request.</summary>
public sealed class QuorumServers : IAsyncLifetime
{
    private readonly ClusterSite _site = TestSite.WithoutUploads.CreateClusterSite(voters: 3);
    private readonly ConcurrentDictionary<string, LocalBroker> _brokers = [];
    private readonly ConcurrentDictionary<string, StreamHouseServer> _servers = [];

    public LocalBroker Api => _brokers["api"];

    public StreamHouseServer ApiServer => _servers["api"];

    public async ValueTask InitializeAsync()
    {
        // A busy machine must not cause an election.
        _site.Shared.AddRange(["Cluster:ReplicaTick=50ms", "Cluster:ReplicaPause=10s"]);
        await Task.WhenAll(_site.Seeds.Select(name => StartAsync(name)));
        await StartAsync("api", "Role=Api");
    }

    public async Task<TopicPartition[]> CreateAsync(int partitions)
    {
        TopicDescription topic = await Api.TopicAdmin.CreateAsync($"t{Guid.NewGuid():N}", partitions, Durability.Quorum, TopicConfig.Default, Ct);
        TopicPartition[] all = [.. Enumerable.Range(0, partitions).Select(p => new TopicPartition(topic.Id, p))];
        await Eventually.TrueAsync(() => _brokers.Values.All(b => b.Topics.Find(topic.Id) is not null) && all.All(
            p => _brokers.Values.All(b => b.Cluster.View!.LeaderOf(p).Node is not null) && LeaderOf(p).Partitions.Describe(p).Online));
        return all;
    }

    public LocalBroker LeaderOf(TopicPartition partition) => _brokers[Api.Cluster.View!.LeaderOf(partition).Node!.AgentId];

    /// <summary>The API server, or an agent that does not lead the partition.</summary>
    public IPartitions OtherThanLeader(TopicPartition partition, bool isApi) =>
        (isApi ? Api : _site.Seeds.Select(name => _brokers[name]).First(b => b != LeaderOf(partition))).Partitions;

    /// <summary>Appends one batch through the API server.</summary>
    public async Task AppendAsync(TopicPartition partition, params string[] values)
    {
        byte[] batch = EngineRig.Batch(values);
        Task<AppendResult> answer = Api.AppendBatch(partition, batch, Acks.All);
        AppendResult result = await answer;
        (result.Error, result.Durability).ShouldBe((BrokerErrorCode.None, AckDurability.Quorum), result.Message);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_servers.Values.Select(server => server.DisposeAsync().AsTask()));
        _site.Dispose();
    }

    private async Task StartAsync(string name, params string[] settings) => _servers[name] = await StreamHouseServer.StartAsync(
        _site.OptionsOf(name, settings), host => host with { WrapBroker = broker => _brokers[name] = (LocalBroker)broker }, Ct);
}
