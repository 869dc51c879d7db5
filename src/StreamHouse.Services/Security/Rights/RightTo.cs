namespace StreamHouse.Services.Security.Rights;

/// <summary>
/// Declares the right of each operation, once for all protocols. A front end names the operation before it reads the request's details, so that its
/// errors reveal nothing. The checked types name it again, so that no front end can skip the check.
/// </summary>
internal static class RightTo
{
    // Records
    public static Right Produce => Right.Produce;
    public static Right Fetch => Right.Consume;
    public static Right FetchAsReplica => Right.Replicate;
    public static Right SearchRecords => Right.Consume;
    public static Right ReplayRecords => Right.Consume;
    public static Right ReplayIntoTopic => Right.Produce;
    public static Right DeleteRecords => Right.DeleteRecords;
    public static Right DescribeRecordRules => Right.Consume;
    public static Right AlterRecordRules => Right.AlterTopicSettings;
    public static Right GetProducerId => Right.GetProducerId;
    public static Right DescribeProducers => Right.Consume;
    public static Right ListOffsets => Right.DescribeTopic;
    public static Right DescribeEpochs => Right.DescribeEpochs;
    public static Right ListObjects => Right.DescribeTopic;
    public static Right ReadObjects => Right.ReadObjects;

    // Topics
    public static Right CreateTopic => Right.CreateTopic;
    public static Right DescribeTopic => Right.DescribeTopic;

    /// <summary>Naming a topic as a filter of another operation. The response would reveal whether the topic exists.</summary>
    public static Right FilterByTopic => Right.DescribeTopic;

    public static Right DeleteTopic => Right.DeleteTopic;
    public static Right FindTopicToDelete => Right.FindTopicToDelete;
    public static Right AddPartitions => Right.AddPartitions;
    public static Right SplitTopic => Right.AddPartitions;
    public static Right DescribeTopicSettings => Right.DescribeTopicSettings;
    public static Right AlterTopicSettings => Right.AlterTopicSettings;

    // Groups. An operation on offsets needs one right on the group, and one on each topic.
    public static Right BeGroupMember => Right.UseGroup;
    public static Right SubscribeToTopic => Right.DescribeTopic;
    public static Right DescribeGroup => Right.DescribeGroup;
    public static Right DeleteGroup => Right.DeleteGroup;
    public static Right FetchOffsets => Right.DescribeGroup;
    public static Right FetchOffsetsOfTopic => Right.DescribeTopic;
    public static Right CommitOffsets => Right.UseGroup;
    public static Right CommitOffsetsOfTopic => Right.Consume;
    public static Right DeleteOffsets => Right.DeleteGroup;
    public static Right DeleteOffsetsOfTopic => Right.Consume;
    public static Right PreviewReset => Right.DescribeGroup;
    public static Right PreviewResetOfTopic => Right.DescribeTopic;
    public static Right ResetOffsets => Right.UseGroup;
    public static Right ResetOffsetsOfTopic => Right.Consume;
    public static Right DescribeGroupSettings => Right.DescribeGroupSettings;
    public static Right AlterGroupSettings => Right.AlterGroupSettings;

    public static Right UseQueue => Right.UseGroup;
    public static Right UseQueueOfTopic => Right.Consume;
    public static Right DescribeQueue => Right.DescribeGroup;
    public static Right DescribeQueueOfTopic => Right.DescribeTopic;
    public static Right DeleteQueue => Right.DeleteGroup;
    public static Right DeleteQueueOfTopic => Right.Consume;

    // Transactions
    public static Right RunTransaction => Right.UseTransaction;
    public static Right DescribeTransaction => Right.DescribeTransaction;
    public static Right AbortTransaction => Right.AbortTransaction;

    // The cluster

    /// <summary>Seeing the servers, and which partitions they lead.</summary>
    public static Right DescribeCluster => Right.DescribeCluster;

    /// <summary>Seeing the status, metrics, health, latency and timeline.</summary>
    public static Right Monitor => Right.DescribeCluster;

    public static Right DescribeCosts => Right.DescribeCluster;
    public static Right DescribeLoads => Right.DescribeCluster;
    public static Right DrainAgent => Right.AlterCluster;
    public static Right MovePartitions => Right.AlterCluster;
    public static Right DescribeNodes => Right.DescribeCluster;
    public static Right ChangeNodes => Right.AlterCluster;
    public static Right DescribeReplicas => Right.DescribeCluster;

    /// <summary>Moving replicas, changing their number, electing leaders, and recovering a partition.</summary>
    public static Right ChangeReplicas => Right.AlterCluster;

    public static Right DescribeClusterSettings => Right.DescribeClusterSettings;
    public static Right AlterClusterSettings => Right.AlterClusterSettings;

    // Recovery and mirrors
    public static Right ListCheckpoints => Right.DescribeCluster;
    public static Right CreateCheckpoint => Right.AlterCluster;
    public static Right ListBranches => Right.DescribeTopic;

    /// <summary>The right on the original of a branch, a restore or an undelete. The new topic needs <see cref="CreateTopic"/>.</summary>
    public static Right BranchTopic => Right.Consume;

    public static Right DescribeMirrors => Right.DescribeCluster;
    public static Right ChangeMirrors => Right.AlterCluster;

    // Users, ACLs, quotas and the audit log
    public static Right ListUsers => Right.DescribeCluster;
    public static Right ChangeUsers => Right.AlterCluster;
    public static Right ListAcls => Right.DescribeCluster;
    public static Right ChangeAcls => Right.AlterCluster;
    public static Right ListQuotas => Right.DescribeClusterSettings;
    public static Right ChangeQuotas => Right.AlterClusterSettings;
    public static Right ReadAuditLog => Right.Consume;

    /// <summary>The right to begin a request that can change both. Even one that changes nothing returns the topic.</summary>
    public static Right AlterTopic(bool addsPartitions, bool changesSettings) => (addsPartitions, changesSettings) switch
    {
        (true, _) => AddPartitions,
        (_, true) => AlterTopicSettings,
        _ => DescribeTopic,
    };
}
