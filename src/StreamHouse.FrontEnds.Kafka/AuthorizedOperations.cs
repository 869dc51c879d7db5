using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka;

/// <summary>The operations that a client may perform, as bits at the protocol's operation numbers.</summary>
internal static class AuthorizedOperations
{
    /// <summary>The client did not request the operations.</summary>
    public const int NotAsked = int.MinValue;

    private static readonly int OfGroups = Bits(AclOperation.Read, AclOperation.Delete);
    private static readonly int OfTopics = OfGroups | Bits(AclOperation.Write, AclOperation.Create, AclOperation.Alter);
    private static readonly int OfCluster = Bits(AclOperation.Create, AclOperation.Alter, AclOperation.ClusterAction, AclOperation.IdempotentWrite);

    public static int OnTopic(Caller caller, string topic, bool asked) => asked ? caller.Granted(ResourceType.Topic, topic) & OfTopics : NotAsked;

    public static int OnGroup(Caller caller, string group, bool asked) => asked ? caller.Granted(ResourceType.Group, group) & OfGroups : NotAsked;

    public static int OnCluster(Caller caller, bool asked) =>
        !asked ? NotAsked : caller.May(Right.DescribeCluster) ? caller.Granted(ResourceType.Cluster, Acl.ClusterName) & OfCluster : 0;

    // All three kinds of resources can be described and configured.
    private static int Bits(params AclOperation[] own) =>
        own.Concat([AclOperation.Describe, AclOperation.DescribeConfigs, AclOperation.AlterConfigs]).Sum(Operations.Bit);
}
