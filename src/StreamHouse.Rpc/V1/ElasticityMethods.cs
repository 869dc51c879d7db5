using Grpc.Core;

namespace StreamHouse.Rpc.V1;

public static partial class ElasticityService
{
    internal static Method<DescribeLoadsRequest, DescribeLoadsResponse> DescribeLoads => __Method_DescribeLoads;
    internal static Method<PlanBalanceRequest, PlanBalanceResponse> PlanBalance => __Method_PlanBalance;
    internal static Method<SplitTopicRequest, SplitTopicResponse> SplitTopic => __Method_SplitTopic;
}
