using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Grpc.Consuming;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Messages;
using StreamHouse.Services.Queues;
using StreamHouse.Services.Security;

namespace StreamHouse.FrontEnds.Grpc.Queues;

/// <summary>Serves work queues. See queue.proto.</summary>
internal sealed class QueueService(IBroker broker, ConsumeOptions options, ResponseMemory memory, IHostApplicationLifetime lifetime)
    : Rpc.V1.QueueService.QueueServiceBase
{
    // Most gRPC clients refuse a message above 4 MiB, and its records would lose a delivery unseen. The results of settlements need room too.
    private const int ResponseBytesMax = 3 << 20;

    public override async Task<QueueDescription> CreateQueue(CreateQueueRequest request, ServerCallContext context)
    {
        TopicDescription topic = await broker.RequireAsync(request.Topic);
        QueueCreation creation = new(broker, context.Caller(), request.Group, topic);
        await creation.RunAsync(request.Settings, request.Defaults, context.CancellationToken);
        return await DescribeAsync(request.Group, topic, context);
    }

    public override async Task<ListQueuesResponse> ListQueues(ListQueuesRequest request, ServerCallContext context)
    {
        CheckedQueues queues = For(context);
        TopicId? topic = request.HasTopic ? (await broker.RequireAsync(request.Topic)).Id : null;
        IReadOnlyList<QueueStatus> found = await queues.ListAsync(request.HasGroup ? request.Group : null, topic, context.CancellationToken);
        return new ListQueuesResponse { Queues = { found.Select(queue => QueueDescriptions.Of(queue, queues.SettingsOf(queue.Group))) } };
    }

    public override async Task<QueueDescription> DescribeQueue(DescribeQueueRequest request, ServerCallContext context) =>
        await DescribeAsync(request.Group, await broker.RequireAsync(request.Topic), context);

    public override async Task<ReceiveResponse> Receive(ReceiveRequest request, ServerCallContext context)
    {
        TopicDescription topic = await broker.RequireAsync(request.Topic);
        QueueReceiver receiver = new(broker, context.Caller(), request.Group, topic) { ResponseBytesMax = ResponseBytesMax };
        ReceiveTerms terms = new(
            request.MaxRecords == 0 ? 1 : request.MaxRecords,
            TimeSpan.FromMilliseconds(Math.Min(request.MaxWaitMs, options.WaitMax.TotalMilliseconds)),
            request.HasLockMs ? QueueMessages.TimeOf(request.LockMs) : null);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        (ReceiveResponse response, long bytes) = (new(), 0);
        using UnpackedRoom room = new(memory);
        (ReceiptFailure?[] results, TimeSpan waited) =
            await receiver.ReceiveAsync(terms, QueueMessages.Read(request.Settlements), memory, room, Add, end.Token);
        HttpContext http = context.GetHttpContext();
        // The message and its encoding exist side by side.
        http.Response.RegisterForDispose(memory.Hold(2 * bytes, http));
        response.Results.Add(QueueMessages.Of(results));
        response.WaitedMs = (long)waited.TotalMilliseconds;
        response.Renews = broker.Cluster.Settings.Groups.Of(request.Group).GetValueOrDefault(QueueRules.RenewsName) != "false";
        response.TopicId = TopicLookup.BytesOf(topic.Id);
        if (response.Records.Count > 0)
        {
            var rules = QueueRules.Of(broker.Cluster.Settings.Groups, request.Group);
            (response.DeliveriesMax, response.BackoffMs) = (rules.DeliveryLimit, rules.BackoffMs);
            response.CopiesToLetters = rules.CopiesRecords && rules.DeadLetters == QueueDefaults.DeadLettersOf(request.Group);
            response.GivesBack = !broker.Cluster.HasOlderServers;
        }
        return response;

        long Add(in Records.Record record, TakenRecords from, string receipt, int deliveries)
        {
            response.Records.Add(QueueMessages.Of(record, from, receipt, deliveries));
            return bytes += response.Records[^1].CalculateSize();
        }
    }

    public override async Task<SettleResponse> Settle(SettleRequest request, ServerCallContext context)
    {
        QueueReceiver receiver = new(broker, context.Caller(), request.Group, await broker.RequireAsync(request.Topic));
        ReceiptFailure?[] results = await receiver.SettleAsync(QueueMessages.Read(request.Settlements), context.CancellationToken);
        return new SettleResponse { Results = { QueueMessages.Of(results) } };
    }

    public override async Task<RedriveQueueResponse> RedriveQueue(RedriveQueueRequest request, ServerCallContext context)
    {
        RedriveOutcome outcome = await For(context, request.HasRecordsMax ? request.RecordsMax : null).RedriveAsync(
            request.Group, await broker.RequireAsync(request.Topic), request.HasPartition ? request.Partition : null,
            request.HasFirstOffset ? request.FirstOffset : null, request.HasLastOffset ? request.LastOffset : null, context.CancellationToken);
        return new RedriveQueueResponse { Records = outcome.Redriven, StillDead = outcome.StillDead, Warning = outcome.Warning ?? "" };
    }

    public override async Task<DiscardDeadRecordsResponse> DiscardDeadRecords(DiscardDeadRecordsRequest request, ServerCallContext context) => new()
    {
        Records = await For(context, request.HasRecordsMax ? request.RecordsMax : null).DiscardAsync(
            request.Group, await broker.RequireAsync(request.Topic), request.HasPartition ? request.Partition : null,
            request.HasFirstOffset ? request.FirstOffset : null, request.HasLastOffset ? request.LastOffset : null, context.CancellationToken),
    };

    public override async Task<QueueDescription> ResetQueue(ResetQueueRequest request, ServerCallContext context)
    {
        TopicDescription topic = await broker.RequireAsync(request.Topic);
        int? partition = request.HasPartition ? request.Partition : null;
        await (request switch
        {
            { HasOffset: true } => For(context).ResetToOffsetAsync(request.Group, topic, partition, request.Offset, context.CancellationToken),
            { HasTimestampMs: true, TimestampMs: >= QueueStart.Earliest } =>
                For(context).ResetToTimeAsync(request.Group, topic, partition, request.TimestampMs, context.CancellationToken),
            _ => throw new BrokerException(BrokerErrorCode.InvalidRequest, "The request needs an offset, or a timestamp_ms of -2 or more."),
        });
        return await DescribeAsync(request.Group, topic, context);
    }

    public override async Task<DeleteQueueResponse> DeleteQueue(DeleteQueueRequest request, ServerCallContext context)
    {
        await For(context).RemoveAsync(request.Group, await broker.RequireAsync(request.Topic), context.CancellationToken);
        return new DeleteQueueResponse();
    }

    private async Task<QueueDescription> DescribeAsync(string group, TopicDescription topic, ServerCallContext context) =>
        QueueDescriptions.Of(await For(context).DescribeAsync(group, topic, context.CancellationToken), For(context).SettingsOf(group));

    private CheckedQueues For(ServerCallContext context, long? deadMax = null) => new(broker, context.Caller()) { DeadMax = deadMax };
}
