using System.Collections.Concurrent;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;
using StreamHouse.Threads;

namespace StreamHouse.Hosting.Peers.Calling;

/// <summary>Answers a call. Null if nobody serves it now. The request is valid until the task has ended.</summary>
internal delegate Task<RentedBytes>? CallHandler(string call, ReadOnlyMemory<byte> request, CancellationToken ct);

/// <summary>Serves the links for calls at a peer port. Thread-safe.</summary>
/// <param name="answer">Must not block for a call of <see cref="CallLane.Quick"/>.</param>
internal sealed class IncomingCalls(CallHandler answer)
{
    /// <summary>A caller that keeps its own limit stays far below this one.</summary>
    public const int RunningMax = 2 * OutgoingCalls.OpenMax;

    /// <summary>Requests up to this size are never refused for their memory, so that commits go on.</summary>
    public const int SmallRequestBytes = 64 << 10;

    private long _largeBytes;

    /// <summary>Large requests together take this much memory, unless one is alone.</summary>
    public long LargeBytesMax { get; init; } = 192 << 20;

    /// <summary>See <see cref="LinkHandler"/>.</summary>
    public async Task ServeAsync(Link link, byte[] greeting)
    {
        await link.AnswerAsync(LinkFault.None);
        Caller caller = new(this, answer, link);
        link.Blocks = greeting is [(byte)CallLane.Quick, ..];
        try
        {
            await (link.Blocks ? OwnThread.RunAsync("call requests", caller.ReceiveAsync) : caller.ReceiveAsync());
        }
        finally
        {
            caller.CancelAll();
        }
    }

    /// <summary>Takes the memory for a request. If that succeeds, call <see cref="Release"/>.</summary>
    public bool TryReserve(int bytes)
    {
        if (bytes <= SmallRequestBytes)
        {
            return true;
        }
        long total = Interlocked.Add(ref _largeBytes, bytes);
        if (total <= LargeBytesMax || total == bytes)
        {
            return true;
        }
        Release(bytes);
        return false;
    }

    public void Release(int bytes) => Interlocked.Add(ref _largeBytes, bytes > SmallRequestBytes ? -bytes : 0);

    private sealed class Caller(IncomingCalls port, CallHandler answer, Link link)
    {
        private readonly ConcurrentDictionary<int, CancellationTokenSource> _running = [];
        private int _count;

        /// <summary>Returns false if the link has ended, and true if the caller has broken a rule.</summary>
        public async Task<bool> ReceiveAsync()
        {
            byte[] header = new byte[CallFrame.HeaderBytesMax];
            while (await CallFrame.ReadAsync(link, header) is { } frame)
            {
                if (frame is { Kind: CallKind.Cancel, Length: 0 })
                {
                    _ = _running.GetValueOrDefault(frame.Number)?.CancelAsync();
                }
                else if (frame.Kind != CallKind.Call || Interlocked.Increment(ref _count) > RunningMax)
                {
                    return true;
                }
                else
                {
                    await (port.TryReserve(frame.Length) ? BeginAsync(frame) : SkipAsync(frame));
                }
            }
            return false;
        }

        public void CancelAll()
        {
            foreach (CancellationTokenSource call in _running.Values)
            {
                _ = call.CancelAsync();
            }
        }

        private async ValueTask BeginAsync(CallFrame frame)
        {
            RentedBytes? request = null;
            try
            {
                request = await frame.ReadContentAsync(link);
            }
            finally
            {
                port.Release(request is null ? frame.Length : 0);
            }
            if (request is null)
            {
                return;
            }
            CancellationToken ct = (_running[frame.Number] = new()).Token;
            if (link.Blocks)
            {
                SharedThread.RunChain(state => _ = AnswerAsync(frame, request, ct), null);
            }
            else
            {
                ThreadPool.UnsafeQueueUserWorkItem(state => _ = AnswerAsync(frame, request, ct), null);
            }
        }

        private async ValueTask SkipAsync(CallFrame frame)
        {
            using RentedBytes part = new(SmallRequestBytes);
            for (int left = frame.Length; left > 0 && await link.TryFillAsync(part.Memory[..Math.Min(left, part.Length)]);)
            {
                left -= part.Length;
            }
            _ = ReplyAsync(frame.Number, null);
        }

        private async Task AnswerAsync(CallFrame frame, RentedBytes request, CancellationToken ct)
        {
            RentedBytes? reply;
            try
            {
                reply = answer(frame.Name, request.Memory, ct) is { } answering ? await answering : null;
            }
            catch (Exception e)
            {
                reply = Replies.OfFailure(CallFailure.Of(e));
            }
            request.Dispose();
            port.Release(frame.Length);
            _running.TryRemove(frame.Number, out _);
            await ReplyAsync(frame.Number, reply);
        }

        private async Task ReplyAsync(int number, RentedBytes? reply)
        {
            using (reply)
            {
                await new CallFrame(reply is null ? CallKind.NotTaken : CallKind.Reply, number).SendAsync(link, reply is null ? [] : [reply.Memory]);
            }
            Interlocked.Decrement(ref _count);
        }
    }
}
