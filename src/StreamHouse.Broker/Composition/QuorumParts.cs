using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Broker.Quorum.Replication;
using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Uploads;

namespace StreamHouse.Broker.Composition;

/// <summary>The parts of quorum topics. Every server of a fleet places and shows replicas, and an agent with a Raft host also runs some.</summary>
internal sealed class QuorumParts
{
    public QuorumParts(FleetBase fleet, LedPartitions led, Uploaders uploads)
    {
        (CoreParts core, BrokerPorts ports, ClusterFollower cluster) = (fleet.Core, fleet.Core.Ports, fleet.Follower);
        ILogger logger = core.Logger<QuorumKeeper>();
        QuorumOptions options = core.Options.Quorum;
        Func<Task> announce =
            ports.PeerCalls is { } peers ? new TopicAnnouncer(peers, cluster, fleet.Membership).AnnounceToAllAsync : () => Task.CompletedTask;
        Rules = new ReplicaRules(cluster, options, ports.ClusterSize, ports.Clock, core.Latch);
        ReplicaTable? table = null;
        if (ports.Replicas is { } host && fleet.Membership.Capacity > 0)
        {
            CancellationTokenSource stop = new();
            QuorumServices services = new(
                host, cluster, core.Leadership, led, core.Memory,
                new QuorumCalls(ports, cluster, core.Leadership, core.Start.Guard.CheckAsync, core.Start.Guard.CheckTakenAsync, stop.Token),
                options, fleet.Membership.HandOverTimeout,
                () => fleet.Session.IsSure && !stop.IsCancellationRequested && !core.Latch.Failed.IsCompleted,
                core.Loops, ports.Clock, logger);
            table = new ReplicaTable(services, ports.Metadata);
            Survey = CreateSurvey();
            ReplicaPlanner planner = new(ports.Metadata, cluster, Rules, options, announce, ports.Clock, logger, core.Latch)
            {
                TryRefoundAsync = new UnopenedPartitions(ports.Metadata, Survey, announce, logger, core.Latch).TryRefoundAsync,
            };
            Keeper = new QuorumKeeper(services, table, planner, fleet.Session, announce, stop);
        }
        FollowedBytes = () => table?.FollowedBytes ?? 0;
        Survey ??= CreateSurvey();
        Admin = new ReplicaAdmin(ports.Metadata, cluster, Rules, Survey, table, announce, ports.Clock, logger, core.Latch);

        ReplicaSurvey CreateSurvey() =>
            new(table, ports.PeerCalls, groups => TailUploads.Start(led, uploads.Local, groups)) { HasParkedObjects = ports.HasParkedObjects };
    }

    public ReplicaRules Rules { get; }

    /// <inheritdoc cref="ReplicaTable.FollowedBytes"/>
    public Func<long> FollowedBytes { get; }

    public ReplicaSurvey Survey { get; }

    public ReplicaAdmin Admin { get; }

    /// <summary>Null if this server holds no replicas.</summary>
    public QuorumKeeper? Keeper { get; }
}
