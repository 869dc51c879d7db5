using System.Net;
using StreamHouse.Server.Kafka.Listeners;
using StreamHouse.Server.Kafka.Logins;
using StreamHouse.Server.Security;

namespace StreamHouse.Server.Kafka.Connections;

/// <summary>The client of a connection.</summary>
/// <param name="listener">The listener that accepted the connection.</param>
/// <param name="remote">The client's address.</param>
/// <param name="local">The address that the client connected to.</param>
/// <param name="access">The server's access control.</param>
internal sealed class KafkaClient(KafkaEndpoint listener, IPEndPoint remote, IPEndPoint local, AccessControl access) : IDisposable
{
    private readonly CancellationTokenSource _ending = new();
    private readonly CancellationTokenSource _closed = new();

    /// <summary>Name of the listener.</summary>
    public string Listener { get; } = listener.Name;

    /// <summary>The client's address.</summary>
    public IPEndPoint Remote { get; } = remote;

    /// <summary>Host name or address under which this client reaches the server.</summary>
    public string AdvertisedHost { get; } = listener.AdvertisedHost ?? Printable(local.Address);

    /// <summary>Port under which this client reaches the server.</summary>
    public int AdvertisedPort { get; } = listener.AdvertisedPort ?? local.Port;

    /// <summary>Who the client is.</summary>
    public KafkaLogin Login { get; } = new(access, remote.Address);

    /// <summary>When the client's next request may start.</summary>
    public ClientPace Pace =>
        field ?? LazyInitializer.EnsureInitialized(ref field, () => new(Login, access.Limits.CreateBrake(Remote.Address), access.Clock));

    /// <summary>The client's library, once it has named it.</summary>
    public ClientSoftware? Software { get; set; }

    /// <summary>
    /// Cancelled when the server stops reading requests, because the client has finished or the server stops. Waiting requests then respond with what
    /// they have.
    /// </summary>
    public CancellationToken Ending => _ending.Token;

    /// <summary>Cancelled when the server begins to stop.</summary>
    public CancellationToken Stopping { get; init; }

    /// <summary>Cancelled when the connection is closed and responses are useless.</summary>
    public CancellationToken Closed => _closed.Token;

    /// <summary>Completes when the previous fetch has its response. A connection runs one fetch at a time.</summary>
    public Task FetchTurn { get; set; } = Task.CompletedTask;

    /// <summary>Cancels <see cref="Ending"/>.</summary>
    public void End() => Cancel(_ending);

    /// <summary>Cancels <see cref="Ending"/> and <see cref="Closed"/>.</summary>
    public void Close()
    {
        Cancel(_closed);
        Cancel(_ending);
    }

    public override string ToString() => Software is { } software ? $"{Remote} ({software})" : $"{Remote}";

    public void Dispose()
    {
        _ending.Dispose();
        _closed.Dispose();
    }

    private static void Cancel(CancellationTokenSource source)
    {
        try
        {
            source.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The connection ended by itself at the same moment.
        }
    }

    private static string Printable(IPAddress address) => (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
}
