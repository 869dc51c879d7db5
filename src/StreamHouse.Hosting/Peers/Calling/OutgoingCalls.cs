using System.Diagnostics.CodeAnalysis;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Replication;
using StreamHouse.Replication.Ports;
using StreamHouse.Threads;

namespace StreamHouse.Hosting.Peers.Calling;

/// <summary>The calls over one link. A call that was sent is never repeated, because it could take effect twice. Thread-safe.</summary>
/// <param name="address">The host and the peer port.</param>
/// <param name="idleMax">The link ends after this time without calls.</param>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore without a wait handle holds nothing.")]
internal sealed class OutgoingCalls(string address, TimeSpan idleMax)
{
    /// <summary>A call waits while this many lack their reply. That includes those whose callers have given up.</summary>
    public const int OpenMax = 1024;

    /// <summary>A request whose caller has given up may take this much longer to leave. Only the end of the link can stop it halfway.</summary>
    private static readonly TimeSpan SendGrace = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<(Link? Link, LinkFailure? Failure)> _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Dictionary<int, TaskCompletionSource<RentedBytes>> _open = [];
    private readonly SemaphoreSlim _places = new(OpenMax);
    private long _usedAt = Environment.TickCount64;
    private int _lastNumber;
    private bool _hasEnded;

    /// <summary>Returns false if the link has ended. Otherwise it is no longer idle.</summary>
    public bool TryUse()
    {
        lock (_lock)
        {
            _usedAt = Environment.TickCount64;
            return !_hasEnded;
        }
    }

    /// <summary>Opens the link, and receives the replies until it ends. Returns whether it had opened.</summary>
    public async Task<bool> RunAsync(LinkTrust trust, LinkTarget target, CancellationToken ct)
    {
        (Link? link, LinkFailure? failure) = (null, new(LinkFault.Unreachable, "this server cannot open a connection"));
        try
        {
            (link, failure) = await trust.OpenAsync(target, ct);
            if (link is not null)
            {
                using CancellationTokenRegistration stop = ct.Register(link.Break);
                link.OnPing = () => EndIfIdle(link);
                _opened.SetResult((link, null));
                await ReceiveAsync(link);
            }
        }
        catch (Exception e) when (e is InvalidDataException or OutOfMemoryException)
        {
            // A reply is malformed, or does not fit into the memory.
        }
        finally
        {
            link?.Dispose();
            FailOpenCalls();
            _opened.TrySetResult((null, failure));
        }
        return link is not null;
    }

    /// <inheritdoc cref="INodeLinks.CallAsync"/>
    public async Task<RentedBytes> CallAsync(string call, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct)
    {
        (Link? link, LinkFailure? failure) = await _opened.Task.WaitAsync(ct);
        if (link is null)
        {
            LinkException cause = new(address, failure!);
            throw new NodeUnavailableException(cause.Message, cause) { HadNoEffect = true, IsSecretWrong = failure!.Fault == LinkFault.OtherSecret };
        }
        await _places.WaitAsync(ct);
        TaskCompletionSource<RentedBytes> reply = new(TaskCreationOptions.RunContinuationsAsynchronously);
        int number = Add(reply);
        try
        {
            Task sending = new CallFrame(CallKind.Call, number, call).SendAsync(link, request, ct);
            await (sending.IsCompleted ? sending : FinishAsync(link, sending, ct));
        }
        catch
        {
            Remove(number);
            throw;
        }
        await using CancellationTokenRegistration cancelled = ct.UnsafeRegister(state => GiveUp(link, number, reply, ct), null);
        return await reply.Task;
    }

    private static async Task FinishAsync(Link link, Task sending, CancellationToken ct)
    {
        await sending.WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await sending.WaitAsync(SendGrace, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!sending.IsCompleted)
        {
            link.Break();
        }
        await sending.ConfigureAwait(false);
    }

    private static void GiveUp(Link link, int number, TaskCompletionSource<RentedBytes> reply, CancellationToken ct)
    {
        if (reply.TrySetCanceled(ct))
        {
            _ = new CallFrame(CallKind.Cancel, number).SendAsync(link, [], CancellationToken.None);
        }
    }

    private int Add(TaskCompletionSource<RentedBytes> reply)
    {
        lock (_lock)
        {
            if (_hasEnded)
            {
                _places.Release();
                throw new NodeUnavailableException($"The connection to {address} has ended.") { HadNoEffect = true };
            }
            while (!_open.TryAdd(++_lastNumber, reply))
            {
                // The numbers have wrapped around, and an old call still has this one.
            }
            return _lastNumber;
        }
    }

    private TaskCompletionSource<RentedBytes>? Remove(int number)
    {
        lock (_lock)
        {
            if (_open.Remove(number, out TaskCompletionSource<RentedBytes>? call))
            {
                _places.Release();
            }
            return call;
        }
    }

    private async Task ReceiveAsync(Link link)
    {
        byte[] header = new byte[CallFrame.HeaderBytesMax];
        while (await CallFrame.ReadAsync(link, header) is { } frame && await frame.ReadContentAsync(link) is { } content)
        {
            if (link.Blocks)
            {
                SharedThread.RunChain(_ => Complete(frame, content), null);
            }
            else
            {
                Complete(frame, content);
            }
        }
    }

    private void Complete(CallFrame frame, RentedBytes content)
    {
        TaskCompletionSource<RentedBytes>? call = Remove(frame.Number);
        if (frame.Kind == CallKind.Reply && call?.TrySetResult(content) == true)
        {
            return;
        }
        content.Dispose();
        call?.TrySetException(
            new NodeUnavailableException($"{address} is starting, stopping or overloaded.") { HadNoEffect = frame.Kind == CallKind.NotTaken });
    }

    private void EndIfIdle(Link link)
    {
        lock (_lock)
        {
            if (_open.Count == 0 && Environment.TickCount64 - _usedAt >= idleMax.TotalMilliseconds)
            {
                _hasEnded = true;
                link.Break();
            }
        }
    }

    private void FailOpenCalls()
    {
        int[] open;
        lock (_lock)
        {
            (_hasEnded, open) = (true, [.. _open.Keys]);
        }
        Array.ForEach(open, number => Remove(number)?.TrySetException(new NodeUnavailableException($"The connection to {address} has ended.")));
    }
}
