using StreamHouse.Client;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.FrontEnds.Http.Topics;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Http.Mirrors;

/// <summary>The routes of mirrors, and of the links of active-active topics.</summary>
internal static class MirrorEndpoints
{
    private const string Json = "application/json";

    public static void Map(RouteGroupBuilder api)
    {
        api.MapGet("/mirrors", ListAsync).Needs(RightTo.DescribeMirrors)
            .WithSummary("Lists the links, the mirrors, their patterns, and the other regions of active-active topics.").Produces<MirrorsInfo>();
        api.MapGet("/mirrors/{topic}", GetAsync).Needs(RightTo.DescribeMirrors)
            .WithSummary("Describes a mirror or an active-active topic, with its partitions.").Produces<MirrorsInfo>();
        Change(api.MapPost("/mirrors", CreateAsync), "Creates a mirror, or a pattern with its first mirrors.")
            .Accepts<NewMirror>(Json).Produces<CreatedMirrors>(StatusCodes.Status201Created);
        Change(api.MapPost("/mirrors/{topic}/pause", PauseAsync), "Stops copying records, settings and group offsets.").Produces<MirrorInfo>();
        Change(api.MapPost("/mirrors/{topic}/resume", ResumeAsync), "Ends a pause, and lets failed partitions try again.").Produces<MirrorInfo>();
        Change(api.MapPost("/mirrors/{topic}/limit", LimitAsync), "Limits the bytes that a mirror copies per second.")
            .Accepts<NewMirrorLimit>(Json).Produces<MirrorInfo>();
        Change(api.MapPost("/mirrors/{topic}/promote", PromoteAsync), "Begins or cancels a promotion. It is done when the state is 'promoted'.")
            .Accepts<NewPromotion>(Json).Produces<MirrorInfo>();
        Change(api.MapPost("/mirrors/{topic}/reset", ResetAsync), "Keeps the copy as a branch, and copies the source again.")
            .Produces<MirrorRestartInfo>();
        Change(api.MapPost("/mirrors/{topic}/failback", FailBackAsync), "Makes a former source a mirror of the topic that was promoted from it.")
            .Accepts<NewFailback>(Json).Produces<MirrorRestartInfo>();
        Change(api.MapDelete("/mirrors/{topic}", DeleteAsync), "Deletes a mirror with its topic. A promoted topic stays.").Produces<DeletedMirror>();
        Change(api.MapDelete("/mirrors", DeletePatternAsync), "Deletes a pattern. Its mirrors stay.").Produces(StatusCodes.Status204NoContent);

        static RouteHandlerBuilder Change(RouteHandlerBuilder route, string summary) => route.Needs(RightTo.ChangeMirrors).WithSummary(summary);
    }

    private static async Task<IResult> ListAsync(HttpContext context, CancellationToken ct) =>
        ApiJson.Answer(await context.Changes().Mirrors.DescribeAsync(null, ct));

    private static async Task<IResult> GetAsync(string topic, HttpContext context, CancellationToken ct) =>
        ApiJson.Answer(await context.Changes().Mirrors.DescribeAsync(topic, ct));

    private static async Task<IResult> CreateAsync(HttpContext context, CancellationToken ct)
    {
        NewMirror body = await JsonBody.ReadAsync<NewMirror>(context);
        MirrorRequest request = new(body.Link)
        {
            Topic = body.Topic,
            Source = body.Source,
            Pattern = body.Pattern,
            Groups = body.Groups,
            CopiesAcls = body.Acls,
            BytesPerSecond = body.BytesPerSecond,
            Durability = TopicEndpoints.ParseDurability(body.Durability),
        };
        IReadOnlyList<MirrorInfo> created = await context.Changes().Mirrors.CreateAsync(request, ct);
        return ApiJson.Answer(new CreatedMirrors(created), StatusCodes.Status201Created);
    }

    private static async Task<IResult> PauseAsync(string topic, HttpContext context, CancellationToken ct) =>
        ApiJson.Answer(await context.Changes().Mirrors.PauseAsync(topic, ct));

    private static async Task<IResult> ResumeAsync(string topic, HttpContext context, CancellationToken ct) =>
        ApiJson.Answer(await context.Changes().Mirrors.ResumeAsync(topic, ct));

    private static async Task<IResult> LimitAsync(string topic, HttpContext context, CancellationToken ct)
    {
        NewMirrorLimit body = await JsonBody.ReadAsync<NewMirrorLimit>(context);
        return ApiJson.Answer(await context.Changes().Mirrors.LimitAsync(topic, body.BytesPerSecond, ct));
    }

    private static async Task<IResult> PromoteAsync(string topic, HttpContext context, CancellationToken ct)
    {
        Promotion promotion = (await JsonBody.ReadAsync<NewPromotion>(context)).Mode switch
        {
            null or "planned" => Promotion.Planned,
            "forced" => Promotion.Forced,
            "cancel" => Promotion.Cancel,
            var other => throw Arguments.Invalid($"'mode' is '{other}'. It must be 'planned', 'forced' or 'cancel'."),
        };
        return ApiJson.Answer(await context.Changes().Mirrors.PromoteAsync(topic, promotion, ct));
    }

    private static async Task<IResult> ResetAsync(string topic, HttpContext context, CancellationToken ct) =>
        ApiJson.Answer(await context.Changes().Mirrors.ResetAsync(topic, ct));

    private static async Task<IResult> FailBackAsync(string topic, HttpContext context, CancellationToken ct)
    {
        NewFailback body = await JsonBody.ReadAsync<NewFailback>(context);
        MirrorRequest request = new(body.Link)
        {
            Source = body.Source,
            Groups = body.Groups,
            CopiesAcls = body.Acls,
            BytesPerSecond = body.BytesPerSecond,
        };
        return ApiJson.Answer(await context.Changes().Mirrors.FailBackAsync(topic, request, ct));
    }

    private static async Task<IResult> DeleteAsync(string topic, HttpContext context, CancellationToken ct) =>
        ApiJson.Answer(new DeletedMirror(await context.Changes().Mirrors.DeleteAsync(topic, ct)));

    private static async Task<IResult> DeletePatternAsync(string link, string pattern, HttpContext context, CancellationToken ct)
    {
        await context.Changes().Mirrors.DeletePatternAsync(link, pattern, ct);
        return Results.NoContent();
    }
}
