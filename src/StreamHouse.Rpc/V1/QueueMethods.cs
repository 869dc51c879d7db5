using Grpc.Core;

namespace StreamHouse.Rpc.V1;

public static partial class QueueService
{
    internal static Method<CreateQueueRequest, QueueDescription> CreateQueue => __Method_CreateQueue;

    internal static Method<ListQueuesRequest, ListQueuesResponse> ListQueues => __Method_ListQueues;

    internal static Method<DescribeQueueRequest, QueueDescription> DescribeQueue => __Method_DescribeQueue;

    internal static Method<ReceiveRequest, ReceiveResponse> Receive => __Method_Receive;

    internal static Method<SettleRequest, SettleResponse> Settle => __Method_Settle;

    internal static Method<RedriveQueueRequest, RedriveQueueResponse> RedriveQueue => __Method_RedriveQueue;

    internal static Method<DiscardDeadRecordsRequest, DiscardDeadRecordsResponse> DiscardDeadRecords => __Method_DiscardDeadRecords;

    internal static Method<ResetQueueRequest, QueueDescription> ResetQueue => __Method_ResetQueue;

    internal static Method<DeleteQueueRequest, DeleteQueueResponse> DeleteQueue => __Method_DeleteQueue;
}
