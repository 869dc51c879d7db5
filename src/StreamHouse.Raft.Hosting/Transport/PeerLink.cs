using System.Net;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Links;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>The outgoing stream of one lane to one peer. It reconnects when its link breaks.</summary>
internal sealed class PeerLink(EndPoint address, Lane lane, Greeting greeting, ITransportEvents events, PeerAccess access) : IPeerLink
{
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _retry = new(0);
    private volatile LinkQueue? _queue;
    private Task _running = Task.CompletedTask;
    private bool _hasRehearsed;
    private int _failures;

    public bool IsOpen => _queue is not null;

    public void Start() => _running = Task.Run(RunAsync);

    public bool TrySend<T>(in T message)
        where T : struct, IOutgoing => _queue?.TryAdd(message) ?? false;

    public void Flush() => _queue?.Flush();

    public void RetryNow()
    {
        if (_retry.CurrentCount == 0)
        {
            _retry.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    private static Refusal? RefusalOf(LinkFailure? failure) =>
        failure?.Fault is LinkFault.Refused or LinkFault.Wiped ? new(failure.Reason, failure.Fault == LinkFault.Wiped) : null;

    private async Task RunAsync()
    {
        try
        {
            while (!_stop.IsCancellationRequested)
            {
                await ConnectAndSendAsync();
                var delay = TimeSpan.FromMilliseconds(Math.Min(RetryDelayMax.TotalMilliseconds, 25.0 * ++_failures));
                await ((Task)_retry.WaitAsync(delay, _stop.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        catch (Exception e)
        {
            events.OnFailed(e);
        }
    }

    private async Task ConnectAndSendAsync()
    {
        LinkTarget target = new(address, access.Service, IncomingLinks.Encode(greeting, lane), ConnectTimeout);
        (Link? link, LinkFailure? failure) = await access.Trust.OpenAsync(target, _stop.Token);
        Refusal? refusal = link is not null ? await SendAsync(link)
            : failure!.Fault == LinkFault.NoLink && access.Other is { } other ? await other(address, lane, greeting, Open, _stop.Token)
            : RefusalOf(failure);
        bool wasOpen = link is not null || IsOpen;
        _queue?.Close();
        _queue = null;
        if (refusal is not null)
        {
            events.OnRefused(greeting.To, refusal);
        }
        else if (failure?.Fault == LinkFault.PortClosed || (wasOpen && await LinkDialer.IsPortClosedAsync(address, _stop.Token)))
        {
            events.OnPortClosed(greeting.To);
        }
    }

    private async Task<Refusal?> SendAsync(Link link)
    {
        using (link)
        using (_stop.Token.Register(link.Break))
        {
            if (lane == Lane.Bulk && !_hasRehearsed)
            {
                // The first broken link costs JIT compilation. Break one now, so that the first election does not pay for it.
                _hasRehearsed = true;
                link.Break();
            }
            else
            {
                Open(new(access.QueueBytesMax, frame => link.SendAsync(frame, []), SendPiecesAsync, link.Break));
            }
            return RefusalOf(await link.ReadAnswerAsync());
        }

        Task SendPiecesAsync(List<ArraySegment<byte>> pieces) =>
            link.SendAsync(default, pieces.ConvertAll(static piece => (ReadOnlyMemory<byte>)piece)).AsTask();
    }

    private void Open(LinkQueue queue)
    {
        (_queue, _failures) = (queue, 0);
        events.OnAccepted(greeting.To);
    }
}
