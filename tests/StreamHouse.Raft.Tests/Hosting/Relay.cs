using System.Net;
using System.Net.Sockets;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>Carries the connections of one node to another. A cut holds back all bytes and resets nothing, like packet loss.</summary>
internal sealed class Relay : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly IPEndPoint _target;
    private volatile TaskCompletionSource<bool>? _cut;

    public Relay(IPEndPoint target)
    {
        _target = target;
        _listener.Start();
        _ = AcceptAsync();
    }

    public IPEndPoint Address => (IPEndPoint)_listener.LocalEndpoint;

    public void Cut() => _cut ??= new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="resets">Whether the held bytes are lost with their connections. Otherwise they arrive late.</param>
    public void Heal(bool resets = false) => Interlocked.Exchange(ref _cut, null)?.SetResult(resets);

    public void Dispose()
    {
        _stop.Cancel();
        _listener.Dispose();
        Heal(resets: true);
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                _ = CarryAsync(await _listener.AcceptSocketAsync(_stop.Token).ConfigureAwait(false));
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or InvalidOperationException)
        {
            // The relay is disposed.
        }
    }

    private async Task CarryAsync(Socket accepted)
    {
        using Socket from = accepted, to = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        from.NoDelay = to.NoDelay = true;
        await to.ConnectAsync(_target).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAny(CopyAsync(from, to), CopyAsync(to, from)).ConfigureAwait(false);
    }

    private async Task CopyAsync(Socket from, Socket to)
    {
        byte[] buffer = new byte[64 << 10];
        try
        {
            while (await from.ReceiveAsync(buffer, _stop.Token).ConfigureAwait(false) is var count and > 0
                && !(_cut is { } cut && await cut.Task.ConfigureAwait(false)))
            {
                await to.SendAsync(buffer.AsMemory(0, count), _stop.Token).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // One side is gone, so the caller closes both.
        }
    }
}
