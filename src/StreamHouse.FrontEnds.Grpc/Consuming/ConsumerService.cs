using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Rpc.Wire;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Reading;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Web;
using FetchRequest = StreamHouse.Rpc.V1.FetchRequest;

namespace StreamHouse.FrontEnds.Grpc.Consuming;

/// <summary>
/// Serves <c>streamhouse.v1.ConsumerService</c>. Has no generated base class, because it sends batches from the engine's memory. The attribute names
/// the service for reflection.
/// </summary>
[BindServiceMethod(typeof(Rpc.V1.ConsumerService), "")]
internal sealed class ConsumerService(
    IBroker broker, FrontEndMetrics metrics, TimeProvider clock, ConsumeOptions options, ResponseMemory memory, IHostApplicationLifetime lifetime)
    : IServiceMethodProvider<ConsumerService>
{
    /// <inheritdoc/>
    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<ConsumerService> context)
    {
        context.AddUnaryMethod(
            Rpc.V1.ConsumerService.Fetch.WithResponses(WithBatches<FetchResponse>.CodecOf(FetchResponse.BatchesFieldNumber)), [],
            static (service, request, call) => service.FetchAsync(request, call));
        context.AddServerStreamingMethod(
            Rpc.V1.ConsumerService.Subscribe.WithResponses(WithBatches<SubscribeResponse>.CodecOf(SubscribeResponse.BatchesFieldNumber)), [],
            static (service, request, responses, call) => service.SubscribeAsync(request, responses, call));
    }

    private async Task<WithBatches<FetchResponse>> FetchAsync(FetchRequest request, ServerCallContext context)
    {
        long arrived = clock.GetTimestamp();
        ThrowIfNegative(request.MaxBytes, "max_bytes");
        ThrowIfNegative(request.MinBytes, "min_bytes");
        ThrowIfNegative(request.MaxWaitMs, "max_wait_ms");
        TopicDescription topic = await broker.RequireAsync(request.Topic, request.TopicId);
        topic = await broker.LearnPartitionsAsync(topic, [request.Partition]);
        int bytesMax = context.Caller().FitFetch(BytesMax(request.MaxBytes));
        FetchPartition partition = new(new TopicPartition(topic.Id, request.Partition), request.Offset, bytesMax);
        TimeSpan wait = TimeSpan.FromMilliseconds(request.MaxWaitMs);
        FetchResult result = await ReadAsync(
            new StreamHouse.Contracts.Partitions.FetchRequest([partition], Math.Min(request.MinBytes, bytesMax), bytesMax,
                wait < options.WaitMax ? wait : options.WaitMax)
            {
                Budget = memory,
                Isolation = IsolationLevel.ReadCommitted,
                Consistency = ConsistencyLevels.FromWire(request.Consistency),
            },
            context);
        // The answer is written after this method returns, so release the buffers at the end of the request.
        HttpContext http = context.GetHttpContext();
        http.Response.RegisterForDispose(result);
        PartitionFetch fetched = result.Partitions[0];
        http.Caller().Charge(QuotaKind.FetchedBytes, fetched.Bytes);
        http.Response.RegisterForDispose(memory.Hold(fetched.Bytes, http));
        metrics.FetchAnswered(FrontEnd.Grpc, fetched.Error, clock.GetElapsedTime(arrived));
        if (fetched.Error != BrokerErrorCode.None)
        {
            throw ErrorOf(broker, fetched, topic.Name).ToException();
        }
        FetchResponse response = new()
        {
            HighWatermark = fetched.HighWatermark,
            LogStartOffset = fetched.LogStartOffset,
            LogEndOffset = fetched.LogEndOffset,
            LastStableOffset = fetched.LastStableOffset,
            LeaderEpoch = fetched.LeaderEpoch,
            Consistency = ConsistencyLevels.ToWire(ReadLevels.Reached(broker, topic.Id, ConsistencyLevels.FromWire(request.Consistency), wait)),
        };
        return new WithBatches<FetchResponse>(response, CommittedBatches.Of(fetched, request.Offset));
    }

    private async Task SubscribeAsync(
        SubscribeRequest request, IServerStreamWriter<WithBatches<SubscribeResponse>> responses, ServerCallContext context)
    {
        ThrowIfNegative(request.MaxBytes, "max_bytes");
        ThrowIfNegative(request.HeartbeatMs, "heartbeat_ms");
        TopicDescription topic = await broker.RequireAsync(request.Topic, request.TopicId);
        topic = await broker.LearnPartitionsAsync(topic, request.Partitions.Select(start => start.Partition));
        TimeSpan heartbeat = request.HeartbeatMs == 0 ? options.HeartbeatInterval : TimeSpan.FromMilliseconds(Math.Max(request.HeartbeatMs, 10));
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        metrics.ConnectionOpened(FrontEnd.Grpc);
        try
        {
            // The headers tell the client that the subscription is accepted. The first message may take until the first heartbeat.
            await context.WriteResponseHeadersAsync(Metadata.Empty);
            Subscription subscription = new(
                broker, metrics, clock, memory, context.GetHttpContext(), topic, BytesMax(request.MaxBytes), heartbeat, new(responses, context));
            await subscription.RunAsync(request, end.Token);
        }
        catch (OperationCanceledException) when (EndedByServer(context))
        {
            throw ShuttingDown();
        }
        finally
        {
            metrics.ConnectionClosed(FrontEnd.Grpc);
        }
    }

    /// <summary>Error details for a partition that could not be read.</summary>
    public static ErrorDetail ErrorOf(IBroker broker, PartitionFetch fetched, string topic)
    {
        ErrorDetail detail = BrokerErrors.Detail(broker, fetched.Error, fetched.Message, topic, fetched.Partition.Partition);
        if (fetched.Error == BrokerErrorCode.OffsetOutOfRange)
        {
            detail.LogStartOffset = fetched.LogStartOffset;
            detail.HighWatermark = fetched.HighWatermark;
        }
        return detail;
    }

    private async ValueTask<FetchResult> ReadAsync(StreamHouse.Contracts.Partitions.FetchRequest request, ServerCallContext context)
    {
        CheckedFetch fetch = new(broker, context.Caller());
        if (request.WaitMax == TimeSpan.Zero && request.Consistency == StreamHouse.Contracts.Partitions.ReadConsistency.Strong)
        {
            return await memory.ReadAsync(fetch, request, context.CancellationToken);
        }
        // Cancel waiting reads when the server stops.
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        try
        {
            return await memory.ReadAsync(fetch, request, end.Token);
        }
        catch (OperationCanceledException) when (EndedByServer(context))
        {
            throw ShuttingDown();
        }
    }

    private bool EndedByServer(ServerCallContext context) =>
        lifetime.ApplicationStopping.IsCancellationRequested && !context.CancellationToken.IsCancellationRequested;

    private static BrokerException ShuttingDown() => new(BrokerErrorCode.ShuttingDown, "The server is shutting down. Retry after its restart.");

    private int BytesMax(int asked) => asked == 0 ? options.BytesDefault : Math.Min(asked, options.BytesMax);

    private static void ThrowIfNegative(int value, string field)
    {
        if (value < 0)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"{field} is {value}; it must not be negative.");
        }
    }
}
