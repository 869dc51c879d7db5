namespace StreamHouse.Broker.Cluster;

/// <summary>The session of this process, which expires unless the process renews it.</summary>
internal interface IRenewedSession
{
    /// <summary>True while the session cannot have expired.</summary>
    bool IsSure { get; }

    /// <summary>The time since the last successful renewal was sent.</summary>
    TimeSpan SinceRenewal { get; }
}
