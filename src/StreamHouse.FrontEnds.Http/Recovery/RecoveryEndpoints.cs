using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Recovery;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.PlainText;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Recovery;

/// <summary>The routes of checkpoints and branches.</summary>
internal static class RecoveryEndpoints
{
    public static void Map(RouteGroupBuilder api)
    {
        api.MapGet("/checkpoints", ListAsync).Needs(RightTo.ListCheckpoints)
            .WithSummary("Lists the checkpoints of the metadata.").Produces<CheckpointList>();
        api.MapPost("/checkpoints", CreateAsync).Needs(RightTo.CreateCheckpoint).WithSummary("Waits for a new checkpoint.")
            .Produces<CheckpointInfo>(StatusCodes.Status201Created).Produces(StatusCodes.Status204NoContent);
        api.MapGet("/deleted-topics", ListDeletedAsync).NeedsLogin().WithSummary("Lists the topics that can be undeleted.").Produces<DeletedTopicList>();
        api.MapGet("/topics/{topic}/branches", ListBranchesAsync).Needs(RightTo.ListBranches)
            .WithSummary("Names the other topics that descend from the same original.").Produces<BranchList>();
        Describe(api.MapPost("/topics/{topic}/branches", BranchAsync), "Makes a second topic from a checkpoint, without copying records.");
        Describe(api.MapPost("/topics/{topic}/restore", RestoreAsync), "Replaces a topic by its state at an earlier time.");
        Describe(api.MapPost("/topics/{topic}/undelete", UndeleteAsync), "Brings back a deleted topic.");

        static void Describe(RouteHandlerBuilder route, string summary) => route.Needs(RightTo.BranchTopic).WithSummary(summary)
            .Accepts<NewBranch>("application/json").Produces<BranchDetails>(StatusCodes.Status201Created).Produces<BranchDetails>();
    }

    private static async Task<IResult> ListAsync(HttpContext context, CancellationToken ct)
    {
        RecoveryStatus status = await context.Changes().Recovery.DescribeAsync(ct);
        return ApiJson.Answer(new CheckpointList(status.Checkpoints, (long)status.Window.TotalMilliseconds, status.BackupAt, status.Problem));
    }

    private static async Task<IResult> CreateAsync(bool? dryRun, HttpContext context) =>
        await context.Changes().Recovery.CreateCheckpointAsync(dryRun ?? false, context.RequestAborted) is { } created
            ? ApiJson.Answer(created, StatusCodes.Status201Created)
            : Results.NoContent();

    private static async Task<IResult> ListDeletedAsync(HttpContext context, CancellationToken ct)
    {
        (List<DeletedTopicEntry> topics, TimeSpan window) = await context.Changes().Recovery.ListDeletedAsync(ct);
        return ApiJson.Answer(new DeletedTopicList(topics, (long)window.TotalMilliseconds));
    }

    private static async Task<IResult> ListBranchesAsync(string topic, IBroker broker, HttpContext context) => ApiJson.Answer(
        new BranchList(await context.Changes().Recovery.ListBranchesAsync(broker.RequireTopic(topic), context.RequestAborted)));

    private static Task<IResult> BranchAsync(string topic, HttpContext context) => MakeAsync(BranchKind.Branch, topic, context);

    private static Task<IResult> RestoreAsync(string topic, HttpContext context) => MakeAsync(BranchKind.Restore, topic, context);

    private static Task<IResult> UndeleteAsync(string topic, HttpContext context) => MakeAsync(BranchKind.Undelete, topic, context);

    private static async Task<IResult> MakeAsync(BranchKind kind, string topic, HttpContext context)
    {
        NewBranch body = await JsonBody.ReadAsync<NewBranch>(context);
        BranchRequest request = new(kind, topic, body.Name ?? topic)
        {
            At = body.At is { } at ? Arguments.Parsed("'at' is invalid: ", () => Times.Parse(at, context.Caller().Access.Clock.GetUtcNow())) : null,
            DeletedId = body.DeletedId,
            IsDryRun = body.DryRun,
            Replaces = body.Replace,
        };
        BranchResult made = await context.Changes().Recovery.BranchAsync(request, body.Groups, context.RequestAborted);
        return ApiJson.Answer(
            new BranchDetails(
                !body.DryRun, made.Topic.Name, made.Topic.Partitions, made.Checkpoint, made.Records, made.LaterRecords, made.Groups, made.Incomplete),
                body.DryRun ? StatusCodes.Status200OK : StatusCodes.Status201Created);
    }
}
