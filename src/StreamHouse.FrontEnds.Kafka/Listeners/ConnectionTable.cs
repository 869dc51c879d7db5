using System.Collections.Concurrent;
using System.Net;
using StreamHouse.FrontEnds.Kafka.Connections;
using StreamHouse.Services.Security.Limits;

namespace StreamHouse.FrontEnds.Kafka.Listeners;

/// <summary>The open connections of all listeners. Enforces their limits.</summary>
internal sealed class ConnectionTable(KafkaOptions options)
{
    private readonly ConcurrentDictionary<KafkaConnection, bool> _connections = new();
    private readonly ConnectionShares _shares = new(options.ConnectionsMax, options.ConnectionsPerAddressMax);

    /// <summary>Number of open connections, including those in a TLS handshake.</summary>
    public int Count => _shares.Count;

    /// <summary>The connections after their handshake.</summary>
    public IEnumerable<KafkaConnection> Connections => _connections.Keys;

    /// <summary>Counts a new connection, unless a limit is reached.</summary>
    /// <returns>Null, or the reason to refuse it.</returns>
    public string? TryOpen(IPAddress address) => _shares.TryOpen(address) switch
    {
        ConnectionRefusal.Full => $"{options.ConnectionsMax} are open (Kafka:ConnectionsMax)",
        ConnectionRefusal.AddressFull => $"{options.ConnectionsPerAddressMax} are open from {address} (Kafka:ConnectionsPerAddressMax)",
        ConnectionRefusal.Reserved => $"{address} has many open, and the remaining ones are reserved for other addresses (Kafka:ConnectionsMax)",
        _ => null,
    };

    /// <summary>Reverts <see cref="TryOpen"/>.</summary>
    public void Close(IPAddress address) => _shares.Close(address);

    /// <summary>Adds a connection after its handshake.</summary>
    public void Add(KafkaConnection connection) => _connections.TryAdd(connection, true);

    /// <summary>Removes a connection.</summary>
    public void Remove(KafkaConnection connection) => _connections.TryRemove(connection, out _);
}
