using System.Net;

namespace StreamHouse.Services.Features;

/// <summary>Accepts connections at the ports of one <see cref="ListenerPlan"/>. Thread-safe.</summary>
internal interface IListener : IAsyncDisposable
{
    /// <summary>Binds the ports, and returns their addresses in the order of the plan.</summary>
    /// <exception cref="Starting.StartupException">An address cannot be bound.</exception>
    Task<IReadOnlyList<IPEndPoint>> StartAsync();

    /// <summary>The number of open connections of one port.</summary>
    int CountConnections(PlannedPort port);

    /// <summary>The server begins to stop. The listener still serves requests.</summary>
    void NoteStopping();

    /// <summary>Closes all connections without an answer. With <paramref name="forGood"/>, it also closes every later one.</summary>
    void DropConnections(bool forGood);

    /// <summary>Stops accepting, and completes the requests in progress until <paramref name="ct"/> is cancelled.</summary>
    Task StopAsync(CancellationToken ct);
}
