using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Elasticity;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Contracts;

/// <summary>
/// The engine as the rest of the server sees it. The rules of topics, logs, consumer groups and transactions are behind these interfaces. Logins,
/// rights, quotas and the audit log are not: the caller checks them first. Methods that return a task may throw <see cref="BrokerException"/>, but
/// appends and fetches return errors in their results.
/// </summary>
public interface IBroker
{
    /// <summary>The topics.</summary>
    ITopicCatalog Topics { get; }

    /// <summary>Creates, changes and deletes topics.</summary>
    ITopicAdmin TopicAdmin { get; }

    /// <summary>Writes and reads partitions.</summary>
    IPartitions Partitions { get; }

    /// <summary>Consumer groups: members, generations and committed offsets.</summary>
    IGroupCoordinator Groups { get; }

    /// <summary>Begins and ends the transactions of producers.</summary>
    ITransactionCoordinator Transactions { get; }

    /// <summary>The servers that share the work.</summary>
    ICluster Cluster { get; }

    /// <summary>The state of this server.</summary>
    IServerInfo Server { get; }

    /// <summary>Checkpoints and branches. Null if the host cannot export the metadata.</summary>
    IRecovery? Recovery => null;

    /// <summary>Mirrors, and the links of active-active topics. Null if the broker has none of either.</summary>
    IMirrors? Mirrors => null;

    /// <summary>Loads, hot partitions and the balancer. Null if the broker measures none.</summary>
    ILoads? Loads => null;

    /// <summary>Splits of topics. Null if the broker cannot split.</summary>
    ISplits? Splits => null;

    /// <summary>Null if this broker cannot split topics.</summary>
    ISplitClients? SplitClients => null;

    /// <summary>Work queues.</summary>
    IQueues Queues => throw new BrokerException(BrokerErrorCode.InvalidRequest, "This broker has no queues.");

    /// <summary>The clock for records that have no timestamp. It is right even if this machine's clock is known to be behind.</summary>
    TimeProvider? Clock => null;

    /// <summary>The pool for received requests.</summary>
    BufferPool Buffers { get; }
}
