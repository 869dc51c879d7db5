using System.Net;
using System.Net.Sockets;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Replication;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Hosting.Peers.Calling;

/// <summary>Calls the peer ports of other servers. It opens a link when a call needs one. Thread-safe.</summary>
internal sealed class NodeLinks(LinkTrust trust) : INodeLinks, IDisposable
{
    private readonly Lock _lock = new();
    private readonly Dictionary<(string Address, CallLane Lane), OutgoingCalls> _links = [];
    private readonly CancellationTokenSource _disposed = new();

    /// <summary>How long a new link may take.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>A link ends after this time without calls.</summary>
    public TimeSpan IdleMax { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The links that are open, or about to be.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _links.Count;
            }
        }
    }

    public static CallLane LaneOf(string call, IReadOnlyList<ReadOnlyMemory<byte>> request) => call switch
    {
        CallNames.StoreCopy or CallNames.BuildCopy => CallLane.Storing,
        CallNames.ReadCopy or CallNames.ReadImage => CallLane.Reading,
        CallNames.Write or TransactionCalls.Claim or TransactionCalls.Marker when CallFrame.LengthOf(request) <= IncomingCalls.SmallRequestBytes =>
            CallLane.Quick,
        _ => CallLane.Control,
    };

    public Task<RentedBytes> CallAsync(string address, string call, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct) =>
        _disposed.IsCancellationRequested
            ? Task.FromException<RentedBytes>(new NodeUnavailableException("This server is stopping.") { HadNoEffect = true })
            : FindOrOpen(address, LaneOf(call, request)).CallAsync(call, request, ct);

    public async Task<IReadOnlyList<string>> ResolveAsync(string address, CancellationToken ct)
    {
        DnsEndPoint name = PeerAddresses.EndPointOf(address);
        try
        {
            return [.. (await Dns.GetHostAddressesAsync(name.Host, ct)).Select(ip => PeerAddresses.Join(ip.ToString(), name.Port))];
        }
        catch (SocketException)
        {
            return [];
        }
    }

    /// <summary>Ends all links. Their open calls fail soon.</summary>
    public void Dispose() => _disposed.Cancel();

    private OutgoingCalls FindOrOpen(string address, CallLane lane)
    {
        lock (_lock)
        {
            return _links.TryGetValue((address, lane), out OutgoingCalls? known) && known.TryUse() ? known : Open(address, lane);
        }
    }

    private OutgoingCalls Open(string address, CallLane lane)
    {
        LinkTarget target = new(PeerAddresses.EndPointOf(address), LinkService.Calls, [(byte)lane], ConnectTimeout) { Blocks = lane == CallLane.Quick };
        OutgoingCalls calls = new(address, IdleMax);
        if (target.Blocks)
        {
            _ = OwnThread.RunAsync("call replies", RunAsync);
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(state => _ = RunAsync(), null);
        }
        return _links[(address, lane)] = calls;

        async Task<bool> RunAsync()
        {
            await ((Task)calls.RunAsync(trust, target, _disposed.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_lock)
            {
                return _links.GetValueOrDefault((address, lane)) == calls && _links.Remove((address, lane));
            }
        }
    }
}
