using StreamHouse.Broker;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Inspection;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Security;

/// <summary>The list of replicas names only the topics that the caller may describe, but counts all.</summary>
public sealed class HiddenReplicasTests
{
    [Theory]
    [InlineData("admin", 1)]
    [InlineData("alice", 0)]
    public async Task Offline_partition_is_counted_for_everybody(string user, int rows)
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await rig.Engine.CreateTopicAsync("secret");
        await rig.SetAclsAsync(SecuredRig.Allow("alice", AclOperation.Describe, ResourceType.Cluster));
        IBroker broker = WithOfflineReplicas(rig);

        ReplicaPage page = await ReplicaBrowser.ListAsync(
            broker, default, new CheckedCluster(broker, rig.CallerOf(user)).Select(), ReplicaFilter.All, Page.Of(0, null), Ct);

        page.Partitions.Count(row => row.Partition.Topic == "secret").ShouldBe(rows);
        page.Counts.Offline.ShouldBeGreaterThan(0);
    }

    private static IBroker WithOfflineReplicas(SecuredRig rig)
    {
        LocalBroker real = rig.Engine.Broker;
        ReplicaHolder holder = new(1, "a", 1, "", "");
        IClusterView view = Proxy.Of<IClusterView>((method, _) => method.Name switch
        {
            nameof(IClusterView.ReplicasOf) => new PartitionReplicas([new(holder, PartitionRole.Offline, IsInSync: false)], MoveStep.None),
            $"get_{nameof(IClusterView.Holders)}" => new[] { holder },
            _ => Array.Empty<ClusterNode>(),
        });
        ICluster cluster = Proxy.Over(real.Cluster, (name, _) => name == nameof(ICluster.ReadAsync) ? Task.FromResult<IClusterView?>(view) : null);
        TopicDescription[] replicated = [real.Topics.Find("secret")! with { Durability = Durability.Quorum }];
        return Proxy.Over<IBroker>(real, (name, _) => name switch
        {
            $"get_{nameof(IBroker.Cluster)}" => cluster,
            $"get_{nameof(IBroker.Topics)}" => Proxy.Over(real.Topics, (method, _) => method == nameof(ITopicCatalog.List) ? replicated : null),
            _ => null,
        });
    }
}
