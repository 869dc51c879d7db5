namespace StreamHouse.Broker.Diagnostics;

/// <summary>The step on which an append crosses from one zone to another.</summary>
public enum ZoneHop
{
    /// <summary>From a client to a server.</summary>
    Client,

    /// <summary>From an API server to the leader of the partition.</summary>
    Forward,
}
