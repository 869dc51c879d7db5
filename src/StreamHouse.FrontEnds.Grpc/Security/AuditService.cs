using Grpc.Core;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Auditing;

namespace StreamHouse.FrontEnds.Grpc.Security;

/// <summary>Serves <c>streamhouse.v1.AuditService</c>.</summary>
internal sealed class AuditService(AuditReader reader) : Rpc.V1.AuditService.AuditServiceBase
{
    public override async Task<ListAuditEventsResponse> ListAuditEvents(ListAuditEventsRequest request, ServerCallContext context)
    {
        AuditSearch search = new(
            Given(request.User), Given(request.Action), Given(request.Outcome), Given(request.Text), request.HasFromMs ? request.FromMs : null,
            request.HasToMs ? request.ToMs : null, request.HasBefore ? request.Before : null, request.HasLimit ? request.Limit : null);
        AuditEntries found = await reader.ListAsync(context.Caller(), search, context.CancellationToken);
        ListAuditEventsResponse response = new() { Events = { found.Events.Select(Write) }, IsRecorded = found.IsRecorded };
        if (found.Next is { } next)
        {
            response.Next = next;
        }
        return response;
    }

    private static string? Given(string text) => text.Length > 0 ? text : null;

    private static ListAuditEventsResponse.Types.Event Write(AuditEntry entry) => new()
    {
        Offset = entry.Offset,
        TimeMs = entry.Time.ToUnixTimeMilliseconds(),
        User = entry.User,
        Action = entry.Action,
        Resource = entry.Resource,
        Details = entry.Details,
        Outcome = entry.Outcome,
        Address = entry.Address ?? "",
        Protocol = entry.Protocol ?? "",
        ClientId = entry.ClientId ?? "",
        Server = entry.Server,
        Count = entry.Count,
    };
}
