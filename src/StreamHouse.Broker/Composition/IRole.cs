namespace StreamHouse.Broker.Composition;

/// <summary>
/// What a process does in its cluster. The constructor of a role is its composer: it builds each part after the parts that it needs.
/// <see cref="LocalBroker"/> calls the other members at fixed points of its start and its stop. Disposal stops the renewal of the session.
/// </summary>
internal interface IRole : IAsyncDisposable
{
    Engine Engine { get; }

    /// <summary>Null if the role leads no partitions.</summary>
    LeaderParts? Leader { get; }

    /// <summary>See <see cref="LocalBroker.NodeId"/>.</summary>
    int? NodeId { get; }

    /// <summary>Loads what the process needs before it serves.</summary>
    Task OpenAsync(CancellationToken ct);

    /// <summary>Starts the background work of the role.</summary>
    void Start();

    /// <summary>See <see cref="LocalBroker.JoinAsync"/>.</summary>
    Task JoinAsync(IReadOnlyDictionary<string, string> endpoints, CancellationToken ct);

    /// <summary>See <see cref="LocalBroker.DrainAsync"/>.</summary>
    Task DrainAsync(CancellationToken ct);

    /// <summary>Stops the background work. The last uploads follow, so the leases must stay.</summary>
    Task StopWorkAsync(StopSteps steps);

    /// <summary>Forgets deleted topics and processes that have ended.</summary>
    void DropUnused();
}
