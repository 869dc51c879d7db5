using System.Text;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Tests.Security.Table;

/// <summary>What a request was answered with.</summary>
internal enum Verdict
{
    /// <summary>It was not refused for a login or a right. It may have failed for another reason.</summary>
    Served,

    /// <summary>It was refused for a right, or its list left the resource out.</summary>
    Denied,
    NeedsLogin,
}

/// <summary>One operation of one front end.</summary>
/// <param name="Operation">The API, the gRPC method or the HTTP route.</param>
/// <param name="Send">Sends a request as a user, or without a login.</param>
/// <param name="Needs">The rights that it needs, all of them.</param>
internal sealed record RightsRow(string Operation, Func<SecuredRig, string?, Task<Verdict>> Send, params Need[] Needs)
{
    /// <summary>The topic, group and transactional id of all requests.</summary>
    public const string Topic = "orders", Group = "billing", Transaction = "payments";

    /// <summary>A topic that does not exist.</summary>
    public const string NewTopic = "fresh";

    /// <summary>Whether clients without a login may send it.</summary>
    public bool IsPublic { get; init; }

    /// <summary>Whether no ACL is enough.</summary>
    public bool NeedsSuperUser { get; init; }

    /// <summary>Judges a response that has not failed as a whole.</summary>
    /// <param name="response">The response's bytes.</param>
    /// <param name="shows">A text that it contains only with the right, or null.</param>
    public static Verdict Judge(ReadOnlySpan<byte> response, string? shows) =>
        response.IndexOf("lacks the right"u8) >= 0 || response.IndexOf("is no super user"u8) >= 0
            || (shows is not null && response.IndexOf(Encoding.UTF8.GetBytes(shows)) < 0)
            ? Verdict.Denied : Verdict.Served;
}

/// <summary>A right that an operation needs. Each of the grants is enough. It follows Kafka's table, and does not use the server's.</summary>
internal sealed record Need(params (ResourceType Type, string Name, AclOperation Operation)[] Grants)
{
    public static Need OnTopic(AclOperation operation, string name = RightsRow.Topic) => new((ResourceType.Topic, name, operation));

    public static Need OnGroup(AclOperation operation) => new((ResourceType.Group, RightsRow.Group, operation));

    public static Need OnCluster(AclOperation operation) => new((ResourceType.Cluster, Acl.ClusterName, operation));

    public static Need OnTransaction(AclOperation operation) => new((ResourceType.TransactionalId, RightsRow.Transaction, operation));

    public static Need operator |(Need one, Need other) => new([.. one.Grants, .. other.Grants]);
}
