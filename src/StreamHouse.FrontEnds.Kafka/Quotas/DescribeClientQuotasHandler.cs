using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using Request = StreamHouse.Kafka.Messages.DescribeClientQuotasRequest;
using Response = StreamHouse.Kafka.Messages.DescribeClientQuotasResponse;

namespace StreamHouse.FrontEnds.Kafka.Quotas;

/// <summary>Lists the quotas whose entities match all filters.</summary>
internal sealed class DescribeClientQuotasHandler : IKafkaHandler<Request, Response>
{
    private const sbyte ByName = 0;
    private const sbyte TheDefault = 1;
    private const sbyte AnyName = 2;

    public ValueTask<Response> HandleAsync(Request request, KafkaCall call)
    {
        IReadOnlyList<Quota> quotas = new CheckedRules(call.Caller).ListQuotas();
        Check(request.Components);
        return ValueTask.FromResult(new Response { Entries = [.. quotas.Where(q => Matches(request, q.Entity)).Select(Describe)] });
    }

    public Response Refuse(Request request, KafkaErrorCode error, string message) =>
        new() { ErrorCode = error, ErrorMessage = message, Entries = null };

    private static void Check(Request.Component[] filters)
    {
        foreach (Request.Component filter in filters)
        {
            if (filter.EntityType is not (KafkaQuotas.User or KafkaQuotas.ClientId or KafkaQuotas.Ip))
            {
                throw new PartRefusedException(
                    filter.EntityType.Length == 0 ? KafkaErrorCode.InvalidRequest : KafkaErrorCode.UnsupportedVersion,
                    "The type of an entity must be user, client-id or ip.");
            }
            if ((filter.MatchType, filter.Match) is not ((ByName, not null) or (TheDefault or AnyName, null)))
            {
                throw KafkaQuotas.Invalid("A filter has match type 0 and a name, or match type 1 or 2 and no name.");
            }
        }
        if (filters.DistinctBy(f => f.EntityType).Count() < filters.Length
            || (filters.Length > 1 && filters.Any(f => f.EntityType == KafkaQuotas.Ip)))
        {
            throw KafkaQuotas.Invalid("Each type can have one filter. A filter for ip must be the only one.");
        }
    }

    private static bool Matches(Request request, QuotaEntity entity)
    {
        (string Type, string? Name)[] parts = [.. KafkaQuotas.PartsOf(entity)];
        return (!request.Strict || parts.Length == request.Components.Length)
            && request.Components.All(
                filter => parts.Any(p => p.Type == filter.EntityType && (filter.MatchType == AnyName || p.Name == filter.Match)));
    }

    private static Response.Entry Describe(Quota quota) => new()
    {
        Entity = [.. KafkaQuotas.PartsOf(quota.Entity).Select(p => new Response.Entity { EntityType = p.Type, EntityName = p.Name })],
        Values = [.. quota.Values.Select(v => new Response.Quota { Key = v.Key, Value = v.Value })],
    };
}
