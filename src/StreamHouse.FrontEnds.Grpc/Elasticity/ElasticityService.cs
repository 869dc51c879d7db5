using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Elasticity;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Messages;
using StreamHouse.Services.Security;

namespace StreamHouse.FrontEnds.Grpc.Elasticity;

/// <summary>Serves <c>streamhouse.v1.ElasticityService</c>.</summary>
internal sealed class ElasticityService(IBroker broker) : Rpc.V1.ElasticityService.ElasticityServiceBase
{
    public override async Task<DescribeLoadsResponse> DescribeLoads(DescribeLoadsRequest request, ServerCallContext context) =>
        AnswerMessages.ToMessage(
        await For(context).Loads.DescribeAsync(request.HasTopic ? request.Topic : null, request.OnlyHot, context.CancellationToken));

    public override async Task<PlanBalanceResponse> PlanBalance(PlanBalanceRequest request, ServerCallContext context) =>
        AnswerMessages.ToMessage(await For(context).Loads.PlanAsync(context.CancellationToken));

    public override async Task<SplitTopicResponse> SplitTopic(SplitTopicRequest request, ServerCallContext context)
    {
        TopicDescription topic = await broker.RequireAsync(request.Topic);
        SplitPlan plan = await For(context).Splits.SplitAsync(
            topic, request.HasPartitioner ? request.Partitioner : null, request.DryRun, context.CancellationToken);
        return new SplitTopicResponse
        {
            PartitionsBefore = plan.PartitionsBefore,
            Partitioner = plan.Partitioner.Name(),
            SampledKeys = plan.SampledKeys,
            MovedKeys = plan.MovedKeys,
            TopicId = TopicLookup.BytesOf(topic.Id),
        };
    }

    private CheckedBroker For(ServerCallContext context) => new(broker, context.Caller());
}
