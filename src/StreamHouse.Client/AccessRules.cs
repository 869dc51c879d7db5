namespace StreamHouse.Client;

/// <summary>Who a client is to the server.</summary>
/// <param name="User">The user's name. <c>ANONYMOUS</c> without a login.</param>
/// <param name="Login"><c>password</c>, <c>token</c>, <c>certificate</c> or <c>none</c>.</param>
/// <param name="IsSuperUser">Whether ACLs do not bind the user.</param>
/// <param name="ServerHasLogins">False if the server lets every client do everything.</param>
public sealed record ClientIdentity(string User, string Login, bool IsSuperUser, bool ServerHasLogins);

/// <summary>A user who logs in with a password.</summary>
/// <param name="Name">The name.</param>
/// <param name="Mechanisms">The SCRAM mechanisms that the user can use. Each also allows PLAIN and Basic.</param>
/// <param name="IsSuperUser">Whether ACLs do not bind the user.</param>
public sealed record UserInfo(string Name, IReadOnlyList<string> Mechanisms, bool IsSuperUser);

/// <summary>Allows or denies an operation, like an ACL of Kafka. A denial wins over all other entries.</summary>
/// <param name="Principal"><c>User:NAME</c>, or <c>User:*</c> for everybody.</param>
/// <param name="Operation">The operation.</param>
/// <param name="Resource">The kind of resource.</param>
/// <param name="Name">The resource's name, or <c>*</c> for all. The default is the name of the cluster.</param>
public sealed record AccessRule(string Principal, AccessOperation Operation, AccessResource Resource, string Name = AccessRule.ClusterName)
{
    /// <summary>The name of the cluster in rules.</summary>
    public const string ClusterName = "kafka-cluster";

    /// <summary>Whether the rule applies to all names that begin with <see cref="Name"/>.</summary>
    public bool IsPrefix { get; init; }

    /// <summary>The client's IP address, a network such as <c>10.0.0.0/8</c>, or <c>*</c> for all.</summary>
    public string Host { get; init; } = "*";

    /// <summary>Whether the rule denies the operation.</summary>
    public bool IsDenial { get; init; }
}

/// <summary>The kinds of things that rights apply to.</summary>
public enum AccessResource
{
    /// <summary>A topic.</summary>
    Topic = 2,

    /// <summary>A consumer group.</summary>
    Group,

    /// <summary>The cluster.</summary>
    Cluster,

    /// <summary>The id of a transactional producer.</summary>
    TransactionalId,

    /// <summary>Kafka's tools can store this kind. It has no effect.</summary>
    DelegationToken,

    /// <summary>Kafka's tools can store this kind. It has no effect.</summary>
    User,

    /// <summary>A subject of the schema registry. Kafka's tools do not see these rules.</summary>
    Subject = 64,
}

/// <summary>What a rule allows or denies. The guide to security lists what each request needs.</summary>
public enum AccessOperation
{
    /// <summary>All operations.</summary>
    All = 2,

    /// <summary>Consuming a topic, or being a member of a group. Implies <see cref="Describe"/>.</summary>
    Read,

    /// <summary>Producing, or registering schemas. Implies <see cref="Describe"/>.</summary>
    Write,

    /// <summary>Creating topics.</summary>
    Create,

    /// <summary>Deleting topics, records, groups, offsets or subjects. Implies <see cref="Describe"/>.</summary>
    Delete,

    /// <summary>Adding partitions. On the cluster: changing users, ACLs and leaders. Implies <see cref="Describe"/>.</summary>
    Alter,

    /// <summary>Seeing the resource. On a subject: also reading its schemas.</summary>
    Describe,

    /// <summary>Downloading objects, which contain the records of any topic.</summary>
    ClusterAction,

    /// <summary>Seeing settings and quotas.</summary>
    DescribeConfigs,

    /// <summary>Changing settings and quotas. Implies <see cref="DescribeConfigs"/>.</summary>
    AlterConfigs,

    /// <summary>Getting a producer id. <see cref="Write"/> on any topic allows that too.</summary>
    IdempotentWrite,

    /// <summary>Kafka's tools can store this operation. It has no effect.</summary>
    CreateTokens,

    /// <summary>Kafka's tools can store this operation. It has no effect.</summary>
    DescribeTokens,

    /// <summary>Kafka's tools can store this operation. It has no effect.</summary>
    TwoPhaseCommit,
}

/// <summary>Whom quotas apply to: a user, a client id, both, or an IP address. Null leaves a part out.</summary>
/// <param name="User">The user's name, or <see cref="Each"/>.</param>
/// <param name="ClientId">The client id, or <see cref="Each"/>.</param>
/// <param name="Ip">The address, or <see cref="Each"/>.</param>
public sealed record QuotaSubject(string? User = null, string? ClientId = null, string? Ip = null)
{
    /// <summary>Gives the quota to each name that has none of its own.</summary>
    public const string Each = "";
}

/// <summary>The quotas of one subject.</summary>
/// <param name="Subject">Whom they apply to.</param>
/// <param name="Values">The values by Kafka's names, such as <c>producer_byte_rate</c>.</param>
public sealed record QuotaInfo(QuotaSubject Subject, IReadOnlyDictionary<string, double> Values);
