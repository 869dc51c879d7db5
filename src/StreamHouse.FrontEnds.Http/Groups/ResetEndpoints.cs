using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Inspection;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Groups;

/// <summary>A reset to preview. It has exactly one of <c>to</c>, <c>time</c>, <c>offset</c> and <c>shift</c>.</summary>
internal sealed record PreviewReset
{
    /// <summary>The partitions to move. Without it, all partitions of the topics in which the group has committed offsets.</summary>
    public IReadOnlyList<ResetScope>? Topics { get; init; }

    /// <summary><c>earliest</c> or <c>latest</c>.</summary>
    public string? To { get; init; }

    /// <summary>Moves to the first record at this time or later: ISO 8601, or milliseconds since 1970.</summary>
    public string? Time { get; init; }

    /// <summary>Moves to this offset in each partition.</summary>
    public long? Offset { get; init; }

    /// <summary>Moves forward by this many offsets, or back if it is negative.</summary>
    public long? Shift { get; init; }
}

/// <summary>A reset to apply or to undo.</summary>
internal sealed record ApplyReset
{
    /// <summary>The moves of the preview, unchanged for an undo too.</summary>
    public required IReadOnlyList<OffsetMove> Moves { get; init; }
}

/// <summary>Previews, applies and undoes resets of a group's offsets.</summary>
internal static class ResetEndpoints
{
    public static void MapResets(this RouteGroupBuilder api)
    {
        api.MapPost("/groups/{group}/reset/preview", PreviewAsync).Needs(RightTo.PreviewReset)
            .WithSummary("Shows where a reset would move a group's offsets, and what the group would read again or skip. Changes nothing.")
            .Accepts<PreviewReset>("application/json").Produces<ResetPlan>();
        api.MapPost("/groups/{group}/reset", ApplyAsync).Needs(RightTo.ResetOffsets)
            .WithSummary("Makes the moves of a preview: all of them, or none if the group's offsets have changed since.")
            .Accepts<ApplyReset>("application/json").Produces(StatusCodes.Status204NoContent);
        api.MapPost("/groups/{group}/reset/undo", UndoAsync).Needs(RightTo.ResetOffsets)
            .WithSummary("Reverses the moves of a reset: all of them, or none if the group has moved on.")
            .Accepts<ApplyReset>("application/json").Produces(StatusCodes.Status204NoContent);
    }

    private static async Task<IResult> PreviewAsync(string group, HttpContext context, IBroker broker)
    {
        PreviewReset body = await JsonBody.ReadAsync<PreviewReset>(context);
        (ResetTarget target, long value) = (body.To, body.Time, body.Offset, body.Shift) switch
        {
            ("earliest", null, null, null) => (ResetTarget.Earliest, 0),
            ("latest", null, null, null) => (ResetTarget.Latest, 0),
            (null, { } time, null, null) => (ResetTarget.Time, Arguments.TimestampMs("time", time)),
            (null, null, { } offset, null) => (ResetTarget.Offset, offset),
            (null, null, null, { } shift) => (ResetTarget.Shift, shift),
            _ => throw Arguments.Invalid("The body needs exactly one of 'to' (earliest or latest), 'time', 'offset' and 'shift'."),
        };
        ResetPlan plan = await new OffsetResets(broker, context.Caller())
            .PreviewAsync(group, WithoutNull("topics", body.Topics ?? []), target, value, context.RequestAborted);
        return ApiJson.Answer(plan);
    }

    private static async Task<IResult> ApplyAsync(string group, HttpContext context, IBroker broker)
    {
        await new OffsetResets(broker, context.Caller()).ApplyAsync(group, await ReadMovesAsync(context), context.RequestAborted);
        return Results.NoContent();
    }

    private static async Task<IResult> UndoAsync(string group, HttpContext context, IBroker broker)
    {
        await new OffsetResets(broker, context.Caller()).UndoAsync(group, await ReadMovesAsync(context), context.RequestAborted);
        return Results.NoContent();
    }

    private static async Task<IReadOnlyList<OffsetMove>> ReadMovesAsync(HttpContext context) =>
        WithoutNull("moves", (await JsonBody.ReadAsync<ApplyReset>(context)).Moves);

    // The serializer does not check the items of a list for null.
    private static IReadOnlyList<T> WithoutNull<T>(string name, IReadOnlyList<T> items) =>
        items.Any(item => item is null) ? throw Arguments.Invalid($"'{name}' must not contain null.") : items;
}
