using System.Diagnostics;
using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using StreamHouse.Client.Async;
using StreamHouse.Rpc.V1;
using StreamHouse.Rpc.Wire;

namespace StreamHouse.Client.Transport;

/// <summary>
/// One <c>ProduceStream</c> call. It starts with the first batch and ends when it breaks or stays idle for a while. Responses come in request order.
/// </summary>
internal sealed partial class ProduceStream(GrpcTransport transport, string topic, TimeProvider clock, ILogger log) : IAsyncDisposable
{
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Channel<PendingBatch> _outgoing = Channel.CreateUnbounded<PendingBatch>(new() { SingleReader = true });
    private readonly Queue<PendingBatch> _pending = new();
    private readonly Queue<PendingBatch> _held = new();
    private readonly CancellationTokenSource _cut = new();
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private StreamHouseException? _cutReason;
    private ulong _correlation;
    private long _lastUsedAt = clock.GetTimestamp();
    private bool _isEnded;

    /// <summary>Whether a batch waits for the writing loop.</summary>
    public bool HasOutgoing => _outgoing.Reader.TryPeek(out _);

    /// <summary>Starts the call. Batches may be sent before.</summary>
    public void Start() => _ = RunAsync();

    /// <summary>Sends a batch. Returns null if the stream has ended.</summary>
    public Task<ProduceOutcome>? TrySend(in ProduceCall call)
    {
        PendingBatch pending;
        lock (_gate)
        {
            if (_isEnded)
            {
                return null;
            }
            _lastUsedAt = clock.GetTimestamp();
            pending = new PendingBatch(++_correlation, call, _lastUsedAt);
            _pending.Enqueue(pending);
            _held.Enqueue(pending);
        }
        if (!SendGroup.TryJoin(this))
        {
            WriteHeld();
        }
        return pending.Answer.Task;
    }

    /// <summary>Passes the accepted batches to the writing loop.</summary>
    public void WriteHeld()
    {
        // Write under the lock, because the server responds in the order on the wire.
        lock (_gate)
        {
            while (_held.TryDequeue(out PendingBatch? next))
            {
                if (_lane is not null)
                {
                    _lane.Add(next);
                    continue;
                }
                _lastOnCall = next.Answer.Task;
                _outgoing.Writer.TryWrite(next);
            }
        }
        _lane?.Send();
    }

    /// <summary>Ends the call. Batches without a response fail.</summary>
    public async ValueTask DisposeAsync()
    {
        Cut(new StreamHouseException(StreamHouseErrorCode.Unavailable, "The client was closed.", isRetriable: false, isOutcomeUnknown: true));
        await _finished.Task.OffContext();
        _cut.Dispose();
    }

    private async Task RunAsync()
    {
        // The stream serves many traces, so it must not join the trace of its first record.
        Activity.Current = null;
        AsyncDuplexStreamingCall<ProduceStreamRequest, ProduceStreamResponse>? call = null;
        Task writing = Task.CompletedTask;
        Task watching = WatchAsync();
        StreamHouseException error;
        try
        {
            CallOptions options = new(transport.LaneAddress is null ? null : new Metadata { { LaneFormat.Header, "1" } }, null, _cut.Token);
            call = transport.NextServer().AsyncDuplexStreamingCall(ProducerService.ProduceStream, null, options);
            writing = WriteAsync(call.RequestStream);
            error = await ReadAsync(call).OffContext();
        }
        catch (Exception e) when (ErrorMapping.IsOfCall(e))
        {
            error = ErrorMapping.ToException(e);
        }
        catch (OperationCanceledException e)
        {
            error = new StreamHouseException(StreamHouseErrorCode.Unavailable, "The stream was closed.", true, true, e);
        }
        catch (Exception e)
        {
            error = Unexpected(e);
        }
        await AwaitLastResponsesAsync().OffContext();
        lock (_gate)
        {
            _isEnded = true;
            error = _cutReason ?? error;
        }
        transport.Forget(topic, this);
        _outgoing.Writer.TryComplete();
        _cut.Cancel();
        await CloseLaneAsync().OffContext();
        await writing.OffContext();
        await watching.OffContext();
        call?.Dispose();

        // Complete the batches only now: nothing reads their memory any more.
        FailPending(error);
        _finished.TrySetResult();
    }

    private async Task WriteAsync(IClientStreamWriter<ProduceStreamRequest> requests)
    {
        try
        {
            while (await _outgoing.Reader.WaitToReadAsync(_cut.Token).OffContext())
            {
                while (_outgoing.Reader.TryRead(out PendingBatch? next))
                {
                    next.IsWritten = true;
                    await GatheringStream.WriteAsync(requests, next.ToRequest(), hasMore: HasOutgoing).OffContext();
                }
            }
            if (_lane is not null)
            {
                await requests.CompleteAsync().OffContext();
            }
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException or IOException or HttpRequestException)
        {
            // ReadAsync reports the failure.
        }
        catch (Exception e)
        {
            Cut(Unexpected(e));
        }
    }

    private StreamHouseException Unexpected(Exception e) => UnexpectedErrors.Report(log, $"sending to {topic}", e, isOutcomeUnknown: true);

    /// <returns>Why the stream ended without a failure.</returns>
    private async Task<StreamHouseException> ReadAsync(AsyncDuplexStreamingCall<ProduceStreamRequest, ProduceStreamResponse> call)
    {
        IAsyncStreamReader<ProduceStreamResponse> responses = call.ResponseStream;
        while (await responses.MoveNext(CancellationToken.None).OffContext())
        {
            if (TryAnswer(responses.Current) is { } error)
            {
                return error;
            }
            if (IsTimeForLane(responses.Current.Correlation))
            {
                StartLane(await call.ResponseHeadersAsync.OffContext());
            }
        }
        return new StreamHouseException(StreamHouseErrorCode.Unavailable, "The server ended the stream.", true, true);
    }

    /// <returns>Null, or why the stream must end.</returns>
    private StreamHouseException? TryAnswer(ProduceStreamResponse reply)
    {
        PendingBatch? answered;
        lock (_gate)
        {
            _pending.TryPeek(out answered);
            if (answered is null || answered.Correlation != reply.Correlation)
            {
                return new StreamHouseException(
                    StreamHouseErrorCode.Protocol, $"The server responded to request {reply.Correlation} out of order.", true, true);
            }
            _pending.Dequeue();
        }
        answered.Answer.SetResult(OutcomeOf(reply));
        return null;
    }

    private static ProduceOutcome OutcomeOf(ProduceStreamResponse reply) => reply.OutcomeCase switch
    {
        ProduceStreamResponse.OutcomeOneofCase.Response => new(null, reply.Response.BaseOffset, reply.Response.TimestampMs, reply.Response.Durability)
        {
            SplitPartitions = reply.Response.SplitPartitions,
        },
        ProduceStreamResponse.OutcomeOneofCase.Error => new(ErrorMapping.ToException(reply.Error)),
        _ => new(new StreamHouseException(StreamHouseErrorCode.Protocol, "The response contains neither a result nor an error.", true, true)),
    };

    private async Task WatchAsync()
    {
        try
        {
            while (true)
            {
                await Task.Delay(WatchInterval, clock, _cut.Token).OffContext();
                StreamHouseException? reason = null;
                lock (_gate)
                {
                    if (_pending.TryPeek(out PendingBatch? oldest))
                    {
                        if (clock.GetElapsedTime(oldest.SentAt) >= oldest.Call.Timeout)
                        {
                            reason = new StreamHouseException(
                                StreamHouseErrorCode.TimedOut,
                                $"No response for {oldest.Call.Topic}/{oldest.Call.Partition} within {oldest.Call.Timeout.TotalMilliseconds} ms.",
                                isRetriable: true,
                                isOutcomeUnknown: true);
                        }
                    }
                    else if (clock.GetElapsedTime(_lastUsedAt) >= IdleMax)
                    {
                        // The next batch opens a new stream.
                        _isEnded = true;
                        reason = new StreamHouseException(StreamHouseErrorCode.Unavailable, "The stream was idle.", true);
                    }
                }
                if (reason is not null)
                {
                    Cut(reason);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The stream has ended.
        }
    }

    private void Cut(StreamHouseException reason)
    {
        lock (_gate)
        {
            _isEnded = true;
            _cutReason ??= reason;
        }
        _cut.Cancel();
    }

    private void FailPending(StreamHouseException error)
    {
        while (true)
        {
            PendingBatch? pending;
            lock (_gate)
            {
                if (!_pending.TryDequeue(out pending))
                {
                    return;
                }
            }
            pending.Answer.SetResult(new ProduceOutcome(
                pending.IsWritten || !error.IsOutcomeUnknown
                    ? error
                    : new StreamHouseException(error.Code, error.Message, error.IsRetriable, isOutcomeUnknown: false, error)));
        }
    }
}
