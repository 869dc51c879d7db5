using System.Collections.Concurrent;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Rpc.Peer.V1;
using AppendRequest = StreamHouse.Rpc.Peer.V1.AppendRequest;

namespace StreamHouse.Hosting.Peers;

/// <summary>One stream of appends to another server. It ends when it is idle. If it breaks, the appends in flight have an unknown outcome.</summary>
internal sealed class AppendStream
{
    private readonly Channel<(ulong Correlation, PeerAppend Append)> _outgoing =
        Channel.CreateUnbounded<(ulong, PeerAppend)>(new() { SingleReader = true });

    private readonly ConcurrentDictionary<ulong, Open> _open = new();
    private readonly ByteString _sender;
    private readonly TimeSpan _answerTimeout;
    private readonly TimeSpan _idleMax;
    private long _correlation;

    // A stream is not idle before its first append. Otherwise it could end while its creator is about to use it.
    private long _usedAt = long.MaxValue;
    private volatile bool _hasEnded;
    private PeerAnswer _unsent;

    public AppendStream(CallInvoker server, ByteString sender, TimeSpan answerTimeout, TimeSpan idleMax)
    {
        (_sender, _answerTimeout, _idleMax) = (sender, answerTimeout, idleMax);
        _ = RunAsync(server);
    }

    /// <summary>Whether new appends need another stream.</summary>
    public bool HasEnded => _hasEnded;

    /// <summary>Sends a batch. Calls for one partition must not overlap.</summary>
    public Task<PeerAnswer> AppendAsync(in PeerAppend append)
    {
        ulong correlation = (ulong)Interlocked.Increment(ref _correlation);
        Open open = new(Environment.TickCount64);
        _open[correlation] = open;
        Volatile.Write(ref _usedAt, open.SentAt);
        if (!_outgoing.Writer.TryWrite((correlation, append)) && _open.TryRemove(correlation, out _))
        {
            open.Answer.TrySetResult(_unsent);
        }
        return open.Answer.Task;
    }

    private async Task RunAsync(CallInvoker server)
    {
        string reason = "The partition's leader has ended the connection.";
        bool isRefused = false;
        using CancellationTokenSource cut = new();
        try
        {
            using AsyncDuplexStreamingCall<AppendRequest, AppendResponse> call =
                server.AsyncDuplexStreamingCall(Rpc.Peer.V1.PeerService.Append, null, new CallOptions(cancellationToken: cut.Token));
            Task writing = WriteAsync(call, cut.Token);
            Task watching = WatchAsync(cut);
            try
            {
                while (await call.ResponseStream.MoveNext(CancellationToken.None))
                {
                    AppendResponse response = call.ResponseStream.Current;
                    if (_open.TryRemove(response.Correlation, out Open? open))
                    {
                        open.Answer.TrySetResult(new PeerAnswer(PeerArrival.Answered, PeerMessages.Of(response))
                        {
                            LeaderSteps = new(0, 0, response.UploadMicroseconds, response.CommitMicroseconds, 0),
                        });
                    }
                }
            }
            finally
            {
                cut.Cancel();
                await writing;
                await watching;
            }
        }
        catch (Exception e) when (IsBroken(e))
        {
            reason = $"The connection to the partition's leader failed: {(e is RpcException failure ? failure.Status.Detail : e.Message)}";
            isRefused = e is RpcException { StatusCode: StatusCode.Unauthenticated };
        }
        finally
        {
            _hasEnded = true;
            _unsent = Failed(isRefused ? PeerArrival.Answered : PeerArrival.NotSent, reason);
            _outgoing.Writer.TryComplete();
            // Complete the appends only now, when nothing reads their buffers any more.
            foreach (ulong correlation in _open.Keys)
            {
                if (_open.TryRemove(correlation, out Open? open))
                {
                    open.Answer.TrySetResult(open.IsSent && !isRefused ? Failed(PeerArrival.Unknown, reason) : _unsent);
                }
            }
        }
    }

    private async Task WriteAsync(AsyncDuplexStreamingCall<AppendRequest, AppendResponse> call, CancellationToken ct)
    {
        try
        {
            // Wait until the server accepts the stream. If it is gone, the batches are certainly not stored and may go to the next leader.
            await call.ResponseHeadersAsync.WaitAsync(ct);
            await foreach ((ulong correlation, PeerAppend append) in _outgoing.Reader.ReadAllAsync(ct))
            {
                if (_open.TryGetValue(correlation, out Open? open))
                {
                    open.IsSent = true;
                    await call.RequestStream.WriteAsync(PeerMessages.Of(append, _sender, correlation), CancellationToken.None);
                }
            }
        }
        catch (Exception e) when (IsBroken(e))
        {
            // The reading side reports the failure, after the responses that have arrived.
        }
    }

    // Ends the stream if a response is overdue, because a frozen server keeps its connections open. Ends an idle one, so that its connection can
    // close.
    private async Task WatchAsync(CancellationTokenSource cut)
    {
        TimeSpan interval = (_idleMax < _answerTimeout ? _idleMax : _answerTimeout) / 4;
        while (!cut.IsCancellationRequested)
        {
            await Task.Delay(interval, cut.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            long oldest = Environment.TickCount64 - (long)_answerTimeout.TotalMilliseconds;
            if (_open.Values.Any(o => o.SentAt < oldest) || (_hasEnded && _open.IsEmpty))
            {
                cut.Cancel();
            }
            else if (_open.IsEmpty && Environment.TickCount64 - Volatile.Read(ref _usedAt) >= _idleMax.TotalMilliseconds)
            {
                // Cut it in the next round, because a caller may have just chosen this stream.
                _hasEnded = true;
            }
        }
    }

    // A closed channel throws an ObjectDisposedException, which is an InvalidOperationException.
    private static bool IsBroken(Exception e) =>
        e is RpcException or OperationCanceledException or IOException or HttpRequestException or InvalidOperationException;

    private static PeerAnswer Failed(PeerArrival arrival, string reason) =>
        new(arrival, AppendResult.Refused(arrival == PeerArrival.Unknown ? BrokerErrorCode.TimedOut : BrokerErrorCode.NotLeader, reason));

    private sealed class Open(long sentAt)
    {
        public long SentAt => sentAt;

        public bool IsSent { get; set; }

        public TaskCompletionSource<PeerAnswer> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
