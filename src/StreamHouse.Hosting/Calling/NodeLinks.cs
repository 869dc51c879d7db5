using System.Net;
using System.Net.Sockets;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Settings;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Replication;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Hosting.Calling;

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

    /// <summary>Whether a call moves an object or a file.</summary>
    public static bool IsBulk(string call) => call is CallNames.StoreCopy or CallNames.BuildCopy or CallNames.ReadCopy or CallNames.ReadImage;

    public Task<PooledBytes> CallAsync(string address, string call, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct)
    {
        bool isQuick = call is CallNames.Write or TransactionCalls.Claim or TransactionCalls.Marker
            && CallFrame.LengthOf(request) <= IncomingCalls.SmallRequestBytes;
        return _disposed.IsCancellationRequested
            ? Task.FromException<PooledBytes>(new NodeUnavailableException("This server is stopping.") { HadNoEffect = true })
            : FindOrOpen(address, isQuick ? CallLane.Quick : IsBulk(call) ? CallLane.Bulk : CallLane.Control).CallAsync(call, request, ct);
    }

    public async Task<IReadOnlyList<string>> ResolveAsync(string address, CancellationToken ct)
    {
        DnsEndPoint name = PeerTls.EndPointOf(address);
        try
        {
            return [.. (await Dns.GetHostAddressesAsync(name.Host, ct)).Select(ip => ClusterSettings.Join(ip.ToString(), name.Port))];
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
        LinkTarget target = new(PeerTls.EndPointOf(address), LinkService.Calls, [(byte)lane], ConnectTimeout) { Blocks = lane == CallLane.Quick };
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
