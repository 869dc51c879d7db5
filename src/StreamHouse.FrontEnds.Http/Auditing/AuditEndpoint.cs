using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Auditing;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Auditing;

/// <summary><c>GET /v1/audit</c>. The <see cref="AuditReader"/> checks the right, because the topic's name is not in the path.</summary>
internal static class AuditEndpoint
{
    public static void MapAudit(this RouteGroupBuilder api) => api.MapGet("/audit", ListAsync).NeedsLogin()
        .WithMetadata(new Metered(QuotaKind.FetchedBytes))
        .WithSummary("Lists audit events, the newest first. For older ones, pass the response's 'next' as 'before'.").Produces<AuditEntries>();

    private static async Task<IResult> ListAsync(
        string? user, string? action, string? outcome, string? text, string? from, string? to, long? before, int? limit, HttpContext context,
        AuditReader reader)
    {
        AuditSearch search = new(
            user, action, outcome, text, from is null ? null : Arguments.TimestampMs(nameof(from), from),
            to is null ? null : Arguments.TimestampMs(nameof(to), to), before, limit);
        return ApiJson.Answer(await reader.ListAsync(context.Caller(), search, context.RequestAborted));
    }
}
