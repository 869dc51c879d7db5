using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replication;
using StreamHouse.Broker.Requests;
using StreamHouse.Broker.Topics;
using StreamHouse.Broker.Witnesses;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Composition;

/// <summary>What a role decides. <see cref="Engine"/> builds the rest from it.</summary>
internal sealed record RoleParts
{
    public required IMetadataAccess Access { get; init; }

    public required WriteParts Writes { get; init; }

    public required ReadParts Reads { get; init; }

    /// <summary>Serves the partitions that this process leads, also for other processes.</summary>
    public required LocalPartitions Led { get; init; }

    /// <summary>Serves the requests of clients for partitions.</summary>
    public required IPartitions Partitions { get; init; }

    /// <summary>Serves consumer groups. The engine disposes it.</summary>
    public required IGroupCoordinator Groups { get; init; }

    /// <summary>The stored groups that this process shows.</summary>
    public required IGroupStore GroupStore { get; init; }

    public required TopicAdmin Topics { get; init; }

    public required ICluster Cluster { get; init; }

    public required SettingsKeeper Settings { get; init; }

    public required HealthMonitor Health { get; init; }

    public required ZoneTraffic Zones { get; init; }

    /// <summary>The name of this process in its samples of activity.</summary>
    public required string AgentId { get; init; }

    /// <summary>The agent group. Null if the role has none, and sees all topics.</summary>
    public string? AgentGroup { get; init; }

    /// <summary>The view of the other processes. Null if there are none.</summary>
    public ClusterFollower? Follower { get; init; }

    /// <summary>Answers the questions of other processes about the stores. Null if there are none.</summary>
    public Witness? Witness { get; init; }

    /// <summary>Whether the process serves every partition, group and transaction, by forwarding the requests.</summary>
    public bool ForwardsAll { get; init; }

    /// <summary>Answers the questions of other processes about replicas. Null if there are none.</summary>
    public ReplicaSurvey? Survey { get; init; }

    /// <inheritdoc cref="ReplicaTable.FollowedBytes"/>
    public Func<long> FollowedBytes { get; init; } = static () => 0;
}
