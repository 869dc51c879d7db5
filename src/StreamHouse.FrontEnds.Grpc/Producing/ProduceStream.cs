using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.FrontEnds.Grpc.Limits;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Web;
using StreamHouse.Threads;

namespace StreamHouse.FrontEnds.Grpc.Producing;

/// <summary>
/// One open ProduceStream call. One loop reads requests and passes them to the broker. Another answers them in the same order and flushes all
/// available answers together.
/// </summary>
internal sealed class ProduceStream(
    IBroker broker, FrontEndMetrics metrics, TimeProvider clock, ProduceOptions options, DecodedRequests decoded, HttpContext call,
    IAsyncStreamReader<IncomingProduce> requests, ResponseBuffer<ProduceStreamResponse> responses)
{
    private const int FlushBytes = 32 * 1024;

    // All producers wait for the node log's thread.
    private const int AnswersInTurnMax = 64;

    /// <summary>How long a topic that was just looked up is not looked up again.</summary>
    private static readonly TimeSpan UnknownFor = TimeSpan.FromSeconds(1);

    private readonly PendingAnswers _pending = new(options.StreamRequestsMax, options.StreamBytesMax);
    private (string, Guid) _unknown;
    private long _unknownSince;

    /// <summary>Whether the thread that has synced a batch sends its response. That pays only if a flush reaches the socket itself.</summary>
    public bool AnswersAfterSync { get; init; }

    /// <summary>Serves the stream until the client has sent its last request and received all answers.</summary>
    /// <exception cref="RpcException">UNAVAILABLE if the server stops. Requests that were read are answered first.</exception>
    public async Task RunAsync(CancellationToken stopping)
    {
        Task answering = AnswerAsync();
        try
        {
            await ReadAsync(stopping);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "The server is shutting down."));
        }
        finally
        {
            _pending.Complete();
            await answering;
        }
    }

    private async Task ReadAsync(CancellationToken stopping)
    {
        using UnclaimedRequest unclaimed = UnclaimedRequest.Watch();
        Caller caller = call.Caller();
        using Appender appender = new(broker, caller, clock, ClientZone.Of(call.Request));
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping, call.RequestAborted);
        while (await _pending.WaitForRoomAsync() && await requests.MoveNext(stopping))
        {
            using IncomingProduce request = unclaimed.Claim(requests.Current);
            caller.ThrowIfEnded();
            long arrived = clock.GetTimestamp();
            ProduceRequest message = request.Message;
            await LearnAsync(request);
            long began = clock.GetTimestamp();
            Task<AppendResult> append = appender.Append(request, out int bytes);
            caller.ChargeTime(clock.GetElapsedTime(began));
            _pending.Add(new PendingAnswer(request.Correlation, append, bytes, arrived, message.Topic, message.Partition, message.Acks)
            {
                SplitPartitions = appender.SplitPartitions,
            });

            // The gRPC library keeps the request until the next one arrives.
            message.ClearPayload();
            await PaceAsync(caller, append, ending.Token);
        }
    }

    // While the server does not read, flow control slows the client down.
    private async ValueTask PaceAsync(Caller caller, Task<AppendResult> last, CancellationToken ct)
    {
        if (last.IsCompletedSuccessfully && FailureBrake.CountsForBatch(last.Result.Error))
        {
            await Task.Delay(call.Brake().NoteFailure(), clock, ct);
        }
        await caller.WaitForQuotaAsync(QuotaKind.ProducedBytes, TimeSpan.MaxValue, ct);
        await caller.WaitForQuotaAsync(QuotaKind.RequestTime, TimeSpan.MaxValue, ct);
    }

    // A topic that does not exist must not hold up the other topics of the stream each time.
    private async ValueTask LearnAsync(IncomingProduce request)
    {
        (string Name, Guid Id) topic = (request.Message.Topic, TopicLookup.IdOf(request.Message.TopicId));
        if (topic == _unknown && clock.GetElapsedTime(_unknownSince) < UnknownFor)
        {
            return;
        }
        ValueTask learning = broker.LearnAsync(topic.Name, topic.Id);
        if (!learning.IsCompletedSuccessfully)
        {
            using DecodedRequests.Held held = decoded.Hold(request.Message, request.Batch?.Length ?? 0);
            await learning;
            (_unknown, _unknownSince) = (topic, clock.GetTimestamp());
        }
    }

    private async Task AnswerAsync()
    {
        int inTurn = 0;
        try
        {
            while (await _pending.WaitForAnswerAsync())
            {
                while (_pending.TryTake(out PendingAnswer answer))
                {
                    // Send the available answers before waiting for the next one.
                    if (responses.PendingBytes > 0 && (!answer.Append.IsCompleted || responses.PendingBytes > FlushBytes))
                    {
                        await responses.FlushAsync();
                    }
                    if (AnswersAfterSync && !answer.Append.IsCompleted)
                    {
                        await new AfterSync(answer.Append);
                        inTurn = 0;
                    }
                    else if (++inTurn > AnswersInTurnMax)
                    {
                        await CurrentWork.MayBeLongAsync();
                    }
                    await responses.AddAsync(ResponseOf(answer, await answer.Append));
                    _pending.Answered(answer);
                }
                await responses.FlushAsync();
            }
        }
        finally
        {
            await CurrentWork.MayBeLongAsync();
            _pending.Abandon();
        }
    }

    private ProduceStreamResponse ResponseOf(in PendingAnswer answer, in AppendResult result)
    {
        result.Timing?.Answered();
        metrics.ProduceAnswered(FrontEnd.Grpc, result.Error, clock.GetElapsedTime(answer.Arrived));
        ProduceStreamResponse response = new() { Correlation = answer.Correlation };
        if (result.Error == BrokerErrorCode.None)
        {
            response.Response = Appender.ResponseOf(result, answer.Acks, answer.Partition, answer.SplitPartitions);
        }
        else
        {
            response.Error = BrokerErrors.Detail(broker, result.Error, result.Message, answer.Topic, answer.Partition);
        }
        return response;
    }
}
