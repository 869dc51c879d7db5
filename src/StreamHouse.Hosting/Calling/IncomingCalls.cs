using System.Net.Sockets;
using StreamHouse.Contracts.Threading;
using StreamHouse.Raft.Hosting.Transport;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Hosting.Calling;

/// <summary>Answers a call. Null if nobody serves it now. The request is valid until the task has ended.</summary>
internal delegate Task<PooledBytes>? CallHandler(CallKind kind, ReadOnlyMemory<byte> request, CancellationToken ct);

/// <summary>Serves the call streams of a peer port. Each has a thread, which also begins its calls. Thread-safe.</summary>
/// <param name="answer">Must not block.</param>
/// <param name="times">Limits the waits.</param>
internal sealed class IncomingCalls(CallHandler answer, CallTimes times) : IDisposable
{
    /// <summary>Further callers keep using HTTP.</summary>
    public const int StreamsMax = 256;

    private readonly Lock _lock = new();
    private readonly HashSet<CallSender> _streams = [];
    private bool _isDisposed;

    /// <summary>Takes over a socket whose hello has the secret. Returns false if there is no room.</summary>
    public bool TryTake(Socket socket)
    {
        CallSender sender = new(socket);
        lock (_lock)
        {
            if (_isDisposed || _streams.Count >= StreamsMax)
            {
                return false;
            }
            socket.Blocking = false;
            socket.Send((ReadOnlySpan<byte>)[PlainStreams.Accepted]);
            _streams.Add(sender);
        }
        new Thread(() => Serve(socket, sender)) { Name = "call requests", IsBackground = true }.UnsafeStart();
        return true;
    }

    public void Dispose()
    {
        CallSender[] streams;
        lock (_lock)
        {
            (_isDisposed, streams) = (true, [.. _streams]);
        }
        Array.ForEach(streams, static stream => stream.Break());
    }

    private void Serve(Socket socket, CallSender sender)
    {
        using CancellationTokenSource ended = new();
        Caller caller = new(answer, sender, ended.Token);
        CallReceiver receiver = new(socket, CallLimits.RequestBytesMax, times.AbandonedAfter, static _ => false);
        while (caller.IsWithinLimit && receiver.Receive() is var (frame, request))
        {
            Relay.Run(state => _ = caller.AnswerAsync(frame, request), null);
        }
        lock (_lock)
        {
            _streams.Remove(sender);
        }
        sender.Break();
        socket.Dispose();
        ended.Cancel();
    }

    private sealed class Caller(CallHandler answer, CallSender sender, CancellationToken ended)
    {
        private int _running;

        /// <summary>A caller that keeps its own limit stays far below this one.</summary>
        public bool IsWithinLimit => Volatile.Read(ref _running) + sender.Unsent < 4 * OutgoingCalls.OpenMax;

        public async Task AnswerAsync(CallFrame frame, PooledBytes request)
        {
            Interlocked.Increment(ref _running);
            try
            {
                if (frame.Kind != CallKind.Ping && answer(frame.Kind, request.Memory, ended) is { } answering)
                {
                    using PooledBytes reply = await answering;
                    sender.Send(CallKind.Reply, frame.Number, reply.Memory);
                }
                else
                {
                    sender.Send(frame.Kind == CallKind.Ping ? CallKind.Ping : CallKind.NotTaken, frame.Number);
                }
            }
            catch (Exception e)
            {
                using PooledBytes failure = Replies.OfFailure(CallFailure.Of(e));
                sender.Send(CallKind.Reply, frame.Number, failure.Memory);
            }
            finally
            {
                request.Dispose();
                Interlocked.Decrement(ref _running);
            }
        }
    }
}
