using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Leases;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Broker.Quorum.Replication;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Requests;

/// <summary>The cluster as this process knows it. A unified server is a cluster of its own.</summary>
/// <param name="follower">The view of the cluster. Null for a unified server.</param>
/// <param name="member">This process's membership. Null for a unified server.</param>
/// <param name="admin">Serves requests of operators.</param>
/// <param name="settings">The settings of the cluster.</param>
internal sealed class LocalCluster(ClusterFollower? follower, ClusterMember? member, IClusterAdmin admin, SettingsKeeper settings) : ICluster
{
    public IClusterView? View => follower?.View;

    public bool HasSteppedAside => member is { Guard.HasSteppedAside: true };

    public bool IsViewOld => follower is { IsViewOld: true };

    public IClusterAdmin Admin => admin;

    public IReplicaAdmin? Replicas { get; init; }

    /// <summary>Asks the holders of replicas. Null for a unified server.</summary>
    public ReplicaSurvey? Survey { get; init; }

    public ClusterSettings Settings => settings.Current;

    // Without the metadata, other processes keep the view up to date.
    public async Task<IClusterView?> ReadAsync(bool isFresh = false) =>
        member is null or { Guard.LacksMetadata: true } ? View : await member.ReadAsync(isFresh);

    public async Task<IReadOnlyList<NodeCheck>> CheckNodesAsync(INodeAdmin? nodes, string? name, CancellationToken ct)
    {
        if (nodes is null && follower is null)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, "This server runs alone. Only a cluster or a fleet has nodes to check.");
        }
        NodesReport? report = nodes is null ? null : await nodes.ProbeAsync(ct);

        // An old view could call a stopped replica in sync. So this read fails without the metadata.
        if (follower is not null && report is not { Leader: null })
        {
            await StorageFaults.TranslateAsync(follower.ReadAsync).WaitAsync(ct);
        }
        ClusterView view = follower?.View ?? ClusterView.Unknown;
        (int[] silent, bool hasParked) = Survey is null ? ([], false) : await Survey.CallHoldersAsync(view.Nodes, ct);
        return new StopCheck(report, view) { SilentHolders = silent, HasParkedObjects = hasParked }.Judge(name);
    }

    public string? ExplainLeave(string name) => follower is null ? null : new StopCheck(nodes: null, follower.View).ExplainLeave(name);

    public Task ChangeSettingsAsync(
        IEnumerable<KeyValuePair<string, string?>> changes, CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
    {
        await settings.ChangeAsync(changes, ct);
        return true;
    });

    public Task ChangeGroupSettingsAsync(
        string group, IReadOnlyDictionary<string, string?> changes, CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
    {
        await settings.ChangeGroupAsync(group, changes, ct);
        return true;
    });
}
