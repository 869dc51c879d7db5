using System.Collections.Immutable;

namespace StreamHouse.Contracts.Cluster;

/// <summary>A running process, as it registers itself.</summary>
/// <param name="Incarnation">A new id for each start.</param>
/// <param name="AgentId">The agent's permanent name.</param>
/// <param name="Endpoints">Its addresses by listener: <c>grpc</c>, <c>http</c>, and <c>kafka-</c> with the name of the Kafka listener.</param>
public sealed partial record Session(Guid Incarnation, string AgentId, IReadOnlyDictionary<string, string> Endpoints)
{
    /// <summary>The failure zone. Empty if the cluster has no zones.</summary>
    public string Zone { get; init; } = "";

    /// <summary>The group of agents that share topics. Empty for the default group.</summary>
    public string AgentGroup { get; init; } = "";

    /// <summary>The share of partitions relative to other agents. 0 for a process that leads none.</summary>
    public int Capacity { get; init; } = 1;

    /// <summary>The version of the program.</summary>
    public string Version { get; init; } = "";

    /// <summary>Whether this is a cold server: an API server that takes old reads from the leaders.</summary>
    public bool IsCold { get; init; }

    /// <summary>See <see cref="ReplicaHolder.Id"/>. 0 for a process that holds no replicas.</summary>
    public int Holder { get; init; }

    /// <summary>See <see cref="ReplicaHolder.Address"/>. Only the registration has it.</summary>
    public string HolderAddress { get; init; } = "";

    /// <summary>Settings in which all processes must agree, by name.</summary>
    public IReadOnlyDictionary<string, string> SharedSettings { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Whether the process has had a session before. It then continues to drain if an operator has drained it.</summary>
    public bool IsContinued { get; init; }

    /// <summary>Whether this is a unified server, which must be the only process of its cluster.</summary>
    public bool IsAlone { get; init; }
}

/// <summary>What a process reports to the others with each renewal.</summary>
/// <param name="ObjectWrittenAgo">Time since it last wrote an object; null if it never did.</param>
/// <param name="Unreachable">Processes to which it has had no connection for a whole time-to-live.</param>
public sealed record SessionReport(TimeSpan? ObjectWrittenAgo, IReadOnlyCollection<Guid> Unreachable)
{
    /// <summary>Whether <see cref="Unreachable"/> differs from the last report, so that all processes must read it.</summary>
    public bool IsNews { get; init; }

    /// <summary>The object store's error, or null if it works. Only operators need it, so it does not raise the cluster's version.</summary>
    public string? Fault { get; init; }

    /// <summary>A report without news.</summary>
    public static SessionReport None { get; } = new(null, []);
}

/// <summary>A registered process, as the others see it.</summary>
/// <param name="Session">Its registration.</param>
/// <param name="NodeId">The agent's permanent number.</param>
/// <param name="IsDraining">Whether it hands its partitions to others.</param>
/// <param name="HasExpired">Whether the session had expired when it was read.</param>
/// <param name="Report">Its last report. The times count until its last renewal.</param>
public sealed record ClusterNode(Session Session, int NodeId, bool IsDraining, bool HasExpired, SessionReport Report)
{
    /// <summary>The agent id under which a server that runs alone shows itself.</summary>
    public const string UnifiedId = "unified";

    /// <summary>The process's id.</summary>
    public Guid Incarnation => Session.Incarnation;

    /// <summary>The agent's permanent name.</summary>
    public string AgentId => Session.AgentId;

    /// <summary>Whether it drains by itself, because it cannot use the object store.</summary>
    public bool IsImpaired { get; init; }

    /// <summary>The ids of an API server's Kafka addresses, by the keys of <see cref="Session.Endpoints"/>. Null for agents.</summary>
    public IReadOnlyDictionary<string, int>? BrokerIds { get; init; }

    /// <summary>Whether a server runs a version before 0.7.</summary>
    public static bool IsOlder(ClusterNode node) =>
        Version.TryParse(node.Session.Version, out Version? version) && version is { Major: 0, Minor: < 7 };

    /// <summary>The id under which Kafka clients know the process at one of its endpoints.</summary>
    public int BrokerIdAt(string endpoint) => BrokerIds is not null && BrokerIds.TryGetValue(endpoint, out int id) ? id : NodeId;

    /// <summary>Name and address, for messages.</summary>
    public string Describe()
    {
        string name = Session.IsAlone ? "a unified server" : $"agent '{AgentId}'";
        return Session.Endpoints.TryGetValue("grpc", out string? address) ? $"{name} at {address}" : name;
    }
}
