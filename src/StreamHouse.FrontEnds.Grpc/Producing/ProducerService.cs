using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.FrontEnds.Grpc.Limits;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Rpc.Wire;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security.Web;
using StreamHouse.Services.Tracing;

namespace StreamHouse.FrontEnds.Grpc.Producing;

/// <summary>
/// Serves <c>streamhouse.v1.ProducerService</c>. Has no generated base class, because ProduceStream receives batches in the engine's memory. The
/// attribute names the service for reflection.
/// </summary>
[BindServiceMethod(typeof(Rpc.V1.ProducerService), "")]
internal sealed class ProducerService(
    IBroker broker, FrontEndMetrics metrics, TimeProvider clock, ProduceOptions options, DecodedRequests decoded, IHostApplicationLifetime lifetime,
    GrpcOptions limits, LaneTickets lanes) : IServiceMethodProvider<ProducerService>
{
    /// <inheritdoc/>
    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<ProducerService> context)
    {
        context.AddUnaryMethod(Rpc.V1.ProducerService.InitProducer, [], static (service, request, call) => service.InitProducerAsync(request, call));
        context.AddUnaryMethod(
            Rpc.V1.ProducerService.Produce.WithRequests(IncomingProduce.UnaryCodecOf(broker.Buffers)), [],
            static (service, request, call) => service.ProduceAsync(request, call));
        context.AddDuplexStreamingMethod(
            Rpc.V1.ProducerService.ProduceStream.WithRequests(IncomingProduce.CodecOf(broker.Buffers)), [],
            static (service, requests, responses, call) => service.ProduceStreamAsync(requests, responses, call));
    }

    private async Task<InitProducerResponse> InitProducerAsync(InitProducerRequest request, ServerCallContext context)
    {
        if (request.TransactionalId.Length > 0)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest,
                "transactional_id must be empty. A transactional producer calls TransactionService.Init instead.");
        }
        return new InitProducerResponse { ProducerId = await broker.Partitions.NewProducerIdAsync(context.CancellationToken), ProducerEpoch = 0 };
    }

    private async Task<ProduceResponse> ProduceAsync(ProduceRequest request, ServerCallContext context)
    {
        long arrived = clock.GetTimestamp();
        ValueTask learning = broker.LearnAsync(request.Topic, TopicLookup.IdOf(request.TopicId));
        using (learning.IsCompleted ? default : decoded.Hold(request))
        {
            await learning;
        }
        Task<AppendResult> append;
        int splitPartitions;
        using (IncomingProduce incoming = IncomingProduce.Copy(request, broker.Buffers))
        {
            string zone = ClientZone.Of(context.GetHttpContext().Request);
            using Appender appender = new(broker, context.Caller(), clock, zone) { TraceContext = RequestTraces.HeadersOfCaller() };
            append = appender.Append(incoming, out _);
            splitPartitions = appender.SplitPartitions;
        }

        // The engine has its own copy of the records, and counts it.
        request.ClearPayload();
        AppendResult result = append.IsCompleted ? await append : await append.WaitAsync(context.CancellationToken);
        result.Timing?.Answered();
        metrics.ProduceAnswered(FrontEnd.Grpc, result.Error, clock.GetElapsedTime(arrived));
        return result.Error == BrokerErrorCode.None
            ? Appender.ResponseOf(result, request.Acks, request.Partition, splitPartitions)
            : throw BrokerErrors.Detail(broker, result.Error, result.Message, request.Topic, request.Partition).ToException();
    }

    private async Task ProduceStreamAsync(
        IAsyncStreamReader<IncomingProduce> requests, IServerStreamWriter<ProduceStreamResponse> responses, ServerCallContext context)
    {
        metrics.ConnectionOpened(FrontEnd.Grpc);
        try
        {
            using LaneTickets.Ticket? ticket = lanes.Issue(context.GetHttpContext());

            // A client may wait for the headers before it sends its first request.
            await context.WriteResponseHeadersAsync(ticket is null ? Metadata.Empty : new Metadata { { LaneFormat.Header, ticket.Id } });
            await ServeAsync(requests, new(responses, context), context);

            // The lane's requests follow the last one of the call itself.
            if (ticket is not null && await ticket.TakeLaneAsync() is { } lane)
            {
                await using CancellationTokenRegistration cut = context.CancellationToken.Register(lane.Abort);
                await using LaneMessages messages = new(lane, broker.Buffers, limits.RequestMessageBytesMax);
                await ServeAsync(messages, new(messages, context, messages.Output), context);
            }
        }
        finally
        {
            metrics.ConnectionClosed(FrontEnd.Grpc);
        }
    }

    private Task ServeAsync(IAsyncStreamReader<IncomingProduce> requests, ResponseBuffer<ProduceStreamResponse> responses, ServerCallContext context) =>
        new ProduceStream(broker, metrics, clock, options, decoded, context.GetHttpContext(), requests, responses)
        {
            AnswersAfterSync = requests is LaneMessages,
        }.RunAsync(lifetime.ApplicationStopping);
}
