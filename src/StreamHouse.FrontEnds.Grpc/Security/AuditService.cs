using Grpc.Core;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Auditing;
using StreamHouse.Services.Messages;

namespace StreamHouse.FrontEnds.Grpc.Security;

/// <summary>Serves <c>streamhouse.v1.AuditService</c>.</summary>
internal sealed class AuditService(AuditReader reader) : Rpc.V1.AuditService.AuditServiceBase
{
    public override async Task<ListAuditEventsResponse> ListAuditEvents(ListAuditEventsRequest request, ServerCallContext context)
    {
        AuditSearch search = new(
            Given(request.User), Given(request.Action), Given(request.Outcome), Given(request.Text), request.HasFromMs ? request.FromMs : null,
            request.HasToMs ? request.ToMs : null, request.HasBefore ? request.Before : null, request.HasLimit ? request.Limit : null);
        return (await reader.ListAsync(context.Caller(), search, context.CancellationToken)).ToMessage();
    }

    private static string? Given(string text) => text.Length > 0 ? text : null;
}
