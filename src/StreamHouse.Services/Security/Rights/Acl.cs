using System.Net;
using System.Text.Json.Serialization;
using StreamHouse.Contracts;

namespace StreamHouse.Services.Security.Rights;

/// <summary>The kinds of things that rights apply to, with Kafka's numbers.</summary>
internal enum ResourceType : sbyte
{
    /// <summary>Only in filters.</summary>
    Any = 1,
    Topic,
    Group,
    Cluster,
    TransactionalId,
    DelegationToken,
    User,

    /// <summary>A subject of the schema registry. Kafka has no such type, so its protocol does not show these ACLs.</summary>
    Subject = 64,
}

/// <summary>How a name selects resources, with Kafka's numbers.</summary>
internal enum PatternType : sbyte
{
    /// <summary>Only in filters: ACLs of this name, whatever their pattern.</summary>
    Any = 1,

    /// <summary>Only in filters: all ACLs that apply to the resource of this name.</summary>
    Match,

    /// <summary>The resource of this name. <c>*</c> selects all.</summary>
    Literal,

    /// <summary>All resources whose names begin with it.</summary>
    Prefixed,
}

/// <summary>What an ACL allows or denies, with Kafka's numbers.</summary>
internal enum AclOperation : sbyte
{
    /// <summary>Only in filters.</summary>
    Any = 1,
    All,
    Read,
    Write,
    Create,
    Delete,
    Alter,
    Describe,
    ClusterAction,
    DescribeConfigs,
    AlterConfigs,
    IdempotentWrite,
    CreateTokens,
    DescribeTokens,
    TwoPhaseCommit,
}

/// <summary>Whether an ACL allows or denies, with Kafka's numbers.</summary>
internal enum AclPermission : sbyte
{
    /// <summary>Only in filters.</summary>
    Any = 1,
    Deny,
    Allow,
}

/// <summary>An entry of an access control list, with Kafka's meaning.</summary>
/// <param name="Type">The kind of resource.</param>
/// <param name="Name">The resource's name, or the beginning of it.</param>
/// <param name="Pattern">How the name selects resources.</param>
/// <param name="Principal"><c>User:NAME</c>, or <c>User:*</c> for everybody. Other kinds are stored, but match nobody.</param>
/// <param name="Host">The client's IP address, a network such as <c>10.0.0.0/8</c>, or <c>*</c> for all.</param>
/// <param name="Operation">The operation.</param>
/// <param name="Permission">Whether it is allowed or denied.</param>
internal sealed record Acl(
    ResourceType Type, string Name, PatternType Pattern, string Principal, string Host, AclOperation Operation, AclPermission Permission)
{
    /// <summary>Stands for all names, users or hosts.</summary>
    public const string Wildcard = "*";

    /// <summary>The name of the only resource of the type <see cref="ResourceType.Cluster"/>.</summary>
    public const string ClusterName = "kafka-cluster";

    /// <summary>The beginning of the principal of a user.</summary>
    public const string UserPrefix = "User:";

    /// <summary>The longest name of a subject.</summary>
    public const int SubjectLengthMax = 500;

    /// <summary>Whether Kafka has the type of resource. Its protocol and mirrors handle no other ACLs.</summary>
    [JsonIgnore]
    public bool IsKnownToKafka => Type is >= ResourceType.Topic and <= ResourceType.User;

    public static bool IsHost(string host) => host == Wildcard || IPAddress.TryParse(host, out _) || IPNetwork.TryParse(host, out _);

    /// <summary>Refuses a mistyped host, because a denial that matches nobody is dangerous. Only Kafka's clients may store any host.</summary>
    public static void ThrowIfNoHost(string host)
    {
        if (!IsHost(host))
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"The host '{host}' is not an IP address, a network such as 10.0.0.0/8, or *.");
        }
    }

    /// <summary>Checks a new ACL.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/>.</exception>
    public void ThrowIfInvalid()
    {
        string? problem =
            !IsKnownToKafka && Type != ResourceType.Subject ? $"{Type} is not a type of resource."
            : Pattern is not (PatternType.Literal or PatternType.Prefixed) ? $"The pattern is {Pattern}. It must be literal or prefixed."
            : Operation is < AclOperation.All or > AclOperation.TwoPhaseCommit ? $"{Operation} is not an operation."
            : Permission is not (AclPermission.Allow or AclPermission.Deny) ? $"The permission is {Permission}. It must be allow or deny."
            : Name.Length == 0 ? "The resource has no name. Use * for all."
            : Type == ResourceType.Cluster && Name != ClusterName ? $"The name of the cluster is {ClusterName}."
            : Type == ResourceType.Subject && (Name.Length > SubjectLengthMax || Name.Any(char.IsControl))
                ? $"A subject has at most {SubjectLengthMax} characters, and no control characters."
            : !Principal.Contains(':', StringComparison.Ordinal) ? $"The principal '{Principal}' has no type. Use User:NAME."
            : Host.Contains('/', StringComparison.Ordinal) && !IPNetwork.TryParse(Host, out _) ? $"'{Host}' is not a network such as 10.0.0.0/8."
            : null;
        if (problem is not null)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, problem);
        }
    }

    /// <summary>Whether the ACL applies to the resource of this name.</summary>
    public bool AppliesTo(string resource) =>
        Pattern == PatternType.Prefixed ? resource.StartsWith(Name, StringComparison.Ordinal) : Name == Wildcard || Name == resource;

    public override string ToString() =>
        $"{Permission} {Principal} from {Host} to {Operation} on {Type} {(Pattern == PatternType.Prefixed ? "prefix " : "")}'{Name}'";
}
