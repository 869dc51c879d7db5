using System.Text.Json;
using StreamHouse.Client.Administration;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.FrontEnds.Http.Topics;
using StreamHouse.Services.Messages;
using StreamHouse.Services.Queues;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;
using QueueInfo = StreamHouse.Client.QueueInfo;

namespace StreamHouse.FrontEnds.Http.Queues;

/// <summary>The administration of queues. A route checks the right on its topic, and the service checks the one on its group.</summary>
internal static class QueueEndpoints
{
    private const string Queue = "/topics/{topic}/queues/{group}";

    public static void Map(RouteGroupBuilder api)
    {
        api.MapGet("/queues", ListAsync).NeedsLogin().WithSummary("Lists the work queues.").Produces<QueueList>();
        api.MapPut(Queue, CreateAsync).Needs(RightTo.UseQueueOfTopic)
            .WithSummary("Creates a queue unless it exists, and sets its group's settings. A new group defaults to earliest and read_committed.")
            .Accepts<NewQueue>(isOptional: true, "application/json").Produces<QueueInfo>().Produces<QueueInfo>(StatusCodes.Status201Created);
        api.MapGet(Queue, DescribeAsync).Needs(RightTo.DescribeQueueOfTopic)
            .WithSummary("Describes a queue: its counts, warnings, settings and partitions.").Produces<QueueInfo>();
        api.MapDelete(Queue, DeleteAsync).Needs(RightTo.DeleteQueueOfTopic)
            .WithSummary("Deletes a queue. A group's last queue takes the group and its queue settings along.")
            .Produces(StatusCodes.Status204NoContent);
        RouteGroupBuilder actions = api.MapGroup(Queue).Needs(RightTo.UseQueueOfTopic);
        actions.MapPost("/redrive", RedriveAsync).WithSummary("Makes dead and expired records ready again, for this group only.")
            .Accepts<QueueRedrive>(isOptional: true, "application/json").Produces<RedrivenRecords>();
        actions.MapPost("/discard", DiscardAsync).WithSummary("Forgets dead and expired records. Their letters stay.")
            .Accepts<QueueRedrive>(isOptional: true, "application/json").Produces<DiscardedRecords>();
        actions.MapPost("/reset", ResetAsync).WithSummary("Starts a queue anew, without locks, counts or dead records.")
            .Accepts<QueueReset>("application/json").Produces<QueueInfo>();
        ReceiveEndpoints.Map(actions);
    }

    private static async Task<IResult> ListAsync(string? topic, string? group, HttpContext context, IBroker broker)
    {
        if (topic is not null)
        {
            context.Caller().Demand(RightTo.FilterByTopic, topic);
        }
        CheckedQueues queues = new(broker, context.Caller());
        TopicId? id = topic is null ? null : broker.RequireTopic(topic).Id;
        IReadOnlyList<QueueStatus> found = await queues.ListAsync(group, id, context.RequestAborted);
        return ApiJson.Answer(new QueueList([.. found.Select(queue => DetailsOf(queue, queues))]));
    }

    private static async Task<IResult> CreateAsync(string topic, string group, HttpContext context, IBroker broker)
    {
        NewQueue body = await JsonBody.ReadOptionalAsync<NewQueue>(context);
        KeyValuePair<string, JsonElement>[] given = body.Settings?.ToArray() ?? [];
        QueueCreation creation = new(broker, context.Caller(), group, broker.RequireTopic(topic))
        {
            Resets = [.. given.Where(static s => s.Value.ValueKind == JsonValueKind.Null).Select(static s => s.Key)],
        };
        bool isNew = await creation.RunAsync(
            given.ExceptBy(creation.Resets, s => s.Key).Select(s => KeyValuePair.Create(s.Key, TopicEndpoints.SettingText(s.Key, s.Value))), [],
            context.RequestAborted);
        context.Response.StatusCode = isNew ? StatusCodes.Status201Created : StatusCodes.Status200OK;
        return await DescribeAsync(topic, group, context, broker);
    }

    private static async Task<IResult> DescribeAsync(string topic, string group, HttpContext context, IBroker broker)
    {
        CheckedQueues queues = new(broker, context.Caller());
        QueueStatus queue = await queues.DescribeAsync(group, broker.RequireTopic(topic), context.RequestAborted);
        return ApiJson.Answer(DetailsOf(queue, queues));
    }

    private static async Task<IResult> DeleteAsync(string topic, string group, HttpContext context, IBroker broker)
    {
        await new CheckedQueues(broker, context.Caller()).RemoveAsync(group, broker.RequireTopic(topic), context.RequestAborted);
        return Results.NoContent();
    }

    private static async Task<IResult> RedriveAsync(string topic, string group, HttpContext context, IBroker broker)
    {
        QueueRedrive body = await JsonBody.ReadOptionalAsync<QueueRedrive>(context);
        RedriveOutcome outcome = await new CheckedQueues(broker, context.Caller())
            .RedriveAsync(group, broker.RequireTopic(topic), body.Partition, body.FirstOffset, body.LastOffset, context.RequestAborted);
        return ApiJson.Answer(new RedrivenRecords(outcome.Redriven, outcome.StillDead, outcome.Warning));
    }

    private static async Task<IResult> DiscardAsync(string topic, string group, HttpContext context, IBroker broker)
    {
        QueueRedrive body = await JsonBody.ReadOptionalAsync<QueueRedrive>(context);
        long records = await new CheckedQueues(broker, context.Caller())
            .DiscardAsync(group, broker.RequireTopic(topic), body.Partition, body.FirstOffset, body.LastOffset, context.RequestAborted);
        return ApiJson.Answer(new DiscardedRecords(records));
    }

    private static async Task<IResult> ResetAsync(string topic, string group, HttpContext context, IBroker broker)
    {
        QueueReset body = await JsonBody.ReadAsync<QueueReset>(context);
        CheckedQueues queues = new(broker, context.Caller());
        await ((body.To, body.Time, body.Offset) switch
        {
            ("earliest", null, null) => ToTimeAsync(QueueStart.Earliest),
            ("latest", null, null) => ToTimeAsync(QueueStart.Latest),
            (null, { } time, null) => ToTimeAsync(Arguments.TimestampMs("time", time)),
            (null, null, { } offset) => queues.ResetToOffsetAsync(group, broker.RequireTopic(topic), body.Partition, offset, context.RequestAborted),
            _ => throw Arguments.Invalid("The body needs exactly one of 'to' (earliest or latest), 'time' and 'offset'."),
        });
        return await DescribeAsync(topic, group, context, broker);

        Task ToTimeAsync(long start) => queues.ResetToTimeAsync(group, broker.RequireTopic(topic), body.Partition, start, context.RequestAborted);
    }

    private static QueueInfo DetailsOf(QueueStatus queue, CheckedQueues queues) =>
        QueueConversions.Of(QueueDescriptions.Of(queue, queues.SettingsOf(queue.Group)));
}
