using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Insight;
using StreamHouse.Services.Messages;

namespace StreamHouse.FrontEnds.Grpc.Insight;

/// <summary>Serves <c>streamhouse.v1.InsightService</c>.</summary>
internal sealed class InsightService(FleetInsight insight) : Rpc.V1.InsightService.InsightServiceBase
{
    public override async Task<GetOverviewResponse> GetOverview(GetOverviewRequest request, ServerCallContext context) =>
        AnswerMessages.ToMessage(await insight.ReadOverviewAsync(context.Caller(), request.Minutes, context.CancellationToken));

    public override async Task<Rpc.V1.FleetHealth> GetHealth(GetHealthRequest request, ServerCallContext context) =>
        AnswerMessages.ToMessage(await insight.ReadHealthAsync(context.Caller(), context.CancellationToken));

    public override async Task<GetTopicRatesResponse> GetTopicRates(GetTopicRatesRequest request, ServerCallContext context)
    {
        TopicRates rates = await insight.ReadTopicRatesAsync(context.Caller(), request.Topics, NullIfZero(request.Limit), context.CancellationToken);
        return new GetTopicRatesResponse { Topics = { rates.Topics.Select(AnswerMessages.ToMessage) } };
    }

    public override async Task<GetLatencyResponse> GetLatency(GetLatencyRequest request, ServerCallContext context) =>
        AnswerMessages.ToMessage(await insight.ReadLatencyAsync(
            context.Caller(), NullIfZero(request.Minutes), request.HasDurability ? FilterOf(request.Durability) : null, context.CancellationToken));

    public override async Task<GetTimelineResponse> GetTimeline(GetTimelineRequest request, ServerCallContext context)
    {
        (DateTimeOffset since, IReadOnlyList<TimelineEvent> events) =
            await insight.ReadTimelineAsync(context.Caller(), NullIfZero(request.Limit), context.CancellationToken);
        return new GetTimelineResponse { SinceMs = since.ToUnixTimeMilliseconds(), Events = { events.Select(AnswerMessages.ToMessage) } };
    }

    private static AckDurability FilterOf(DurabilityReached durability) => durability switch
    {
        DurabilityReached.Eventual => AckDurability.Eventual,
        DurabilityReached.LocalFsync => AckDurability.Local,
        DurabilityReached.Quorum => AckDurability.Quorum,
        DurabilityReached.Object => AckDurability.Object,
        _ => throw new BrokerException(BrokerErrorCode.InvalidRequest, $"This server acknowledges no append with the durability {durability}."),
    };

    private static int? NullIfZero(int value) => value == 0 ? null : value;
}
