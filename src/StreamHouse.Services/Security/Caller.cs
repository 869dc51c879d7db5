using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Rules;

namespace StreamHouse.Services.Security;

/// <summary>
/// A user at an address. This is the only place that decides about rights: front ends name an operation of <see cref="RightTo"/> and translate the
/// answer. Each answer follows the newest rules. Thread-safe.
/// </summary>
internal sealed class Caller(AccessControl access, Login login, Origin origin)
{
    private Standing? _standing;

    public AccessControl Access => access;

    public Login Login => login;

    public Origin Origin => origin;

    /// <summary>Whether ACLs do not bind the caller.</summary>
    public bool IsSuper => !access.HasLogins || Current.IsSuper;

    /// <summary>Whether the login's token or certificate has expired, or its user was removed. Connections and streams must end then.</summary>
    public bool HasEnded => access.HasLogins && (Current.IsRemoved || (login.Expiry is { } expiry && expiry <= access.Clock.GetUtcNow()));

    private Standing Current
    {
        get
        {
            AccessRules rules = access.Rules.Current;
            Standing? known = _standing;
            return known?.Version == rules.Identity ? known : _standing = new Standing(
                rules.Identity, rules.Acls.Of(login.User, origin.Address, login.Alias), access.IsSuper(login, rules),
                IsRemoved: login.IsLoggedOut(rules) || (login.Method == LoginMethod.Password
                    && (login.UserId is null || rules.Users.GetValueOrDefault(login.User)?.Id != login.UserId)));
        }
    }

    /// <summary>Returns the same user with another client id.</summary>
    public Caller WithClientId(string? clientId)
    {
        Origin named = origin.WithClientId(clientId);
        return ReferenceEquals(named, origin) ? this : new Caller(access, login, named) { _standing = _standing };
    }

    /// <summary>Whether the caller has a right. It records nothing, so use it to leave things out of a response.</summary>
    public bool May(Right right, string name = Acl.ClusterName)
    {
        if (right.Type == ResourceType.Topic && AuditTopic.Is(name) && access.Audit.IsEnabled && ProtectsAudit(right.Operation))
        {
            return false;
        }
        return (Granted(right.Type, name) & Operations.Bit(right.Operation)) != 0
            || (right.OrOnCluster is { } other && (Granted(ResourceType.Cluster, Acl.ClusterName) & Operations.Bit(other)) != 0)
            || (ReferenceEquals(right, Right.GetProducerId) && !Current.IsRemoved
                && Current.Grants.HasAnywhere(ResourceType.Topic, AclOperation.Write));
    }

    /// <summary>Whether there can be a name for which the caller has a right.</summary>
    public bool MayAny(Right right) => May(right, "") || ((Possible(right.Type) & Operations.Bit(right.Operation)) != 0
        && access.HasLogins && !Current.IsRemoved && Current.Grants.HasAnywhere(right.Type, right.Operation));

    /// <summary>Like <see cref="May"/>, but records a denial. Use it for what a request asks for by name.</summary>
    public bool Check(Right right, string name = Acl.ClusterName)
    {
        if (May(right, name))
        {
            return true;
        }
        access.Metrics.Denied();
        access.Audit.RecordFrequent(
            Describe(AuditAction.Access, name, $"{right.Operation} on {right.Type}") with { Outcome = AuditOutcome.Denied });
        return false;
    }

    /// <summary>Like <see cref="Check"/>, but throws.</summary>
    /// <exception cref="BrokerException">With the code <see cref="Right.Refusal"/>.</exception>
    public void Demand(Right right, string name = Acl.ClusterName)
    {
        if (!Check(right, name))
        {
            throw Refuse(right, name);
        }
    }

    /// <summary>Refuses everybody but super users, whatever the ACLs grant.</summary>
    public void DemandSuper(string why)
    {
        if (!IsSuper || !May(Right.AlterCluster))
        {
            access.Metrics.Denied();
            access.Audit.RecordFrequent(Describe(AuditAction.Access, Acl.ClusterName, "super user") with { Outcome = AuditOutcome.Denied });
            throw new BrokerException(BrokerErrorCode.ClusterNotAuthorized, $"User '{login.User}' is no super user. {why}");
        }
    }

    /// <summary>Like <see cref="Demand"/>, for a topic that the request names by its id. The error does not reveal the topic's name.</summary>
    public void DemandById(Right right, TopicDescription topic)
    {
        if (!Check(right, topic.Name))
        {
            throw Refuse(right, topic.Id.Value.ToString("D"));
        }
    }

    /// <summary>Says which right the caller lacks.</summary>
    public string ExplainDenial(Right right, string name) =>
        right.Type == ResourceType.Topic && AuditTopic.Is(name) && access.Audit.IsEnabled && ProtectsAudit(right.Operation)
            ? $"Only the servers can change the audit topic '{name}'."
            : (Possible(right.Type) & Operations.Bit(right.Operation)) == 0 ? "This console is read-only (Console:ReadOnly)."
            : $"User '{login.User}' lacks the right {right.Operation} on " + right.Type switch
            {
                ResourceType.Cluster => "the cluster.",
                ResourceType.TransactionalId => $"the transactional id '{AuditEvent.Shorten(name, TopicName.LengthMax)}'.",
                _ => $"the {right.Type.ToString().ToLowerInvariant()} '{AuditEvent.Shorten(name, TopicName.LengthMax)}'.",
            };

    /// <summary>Returns the caller's operations on a resource. Bit n stands for operation n.</summary>
    public int Granted(ResourceType type, string name)
    {
        if (!access.HasLogins)
        {
            return Possible(type);
        }
        Standing standing = Current;
        return Possible(type) & (standing.IsRemoved ? 0 : standing.IsSuper ? ~0 : standing.Grants.On(type, name));
    }

    /// <summary>Counts an amount against the caller's quota, and returns how long the caller must wait now.</summary>
    public TimeSpan Charge(QuotaKind kind, double amount) =>
        login.IsServer ? TimeSpan.Zero : access.Limits.Charge(kind, login.User, origin.ClientId, amount, login.Alias);

    public bool HasQuota(QuotaKind kind) => access.Limits.RateOf(kind, login.User, origin.ClientId, login.Alias) is not null;

    /// <summary>Counts the time that a thread has spent on a request.</summary>
    public TimeSpan ChargeTime(TimeSpan spent) => Charge(QuotaKind.RequestTime, 100 * spent.TotalSeconds);

    /// <summary>Returns how long the caller must wait until it is within a quota again.</summary>
    public TimeSpan DebtOf(QuotaKind kind) => Charge(kind, 0);

    /// <summary>
    /// Reduces the size of a fetch to what the caller's quota allows in a second. Otherwise long pauses would follow large responses.
    /// </summary>
    public int FitFetch(int bytesMax) =>
        access.Limits.RateOf(QuotaKind.FetchedBytes, login.User, origin.ClientId, login.Alias) is { } rate
            ? (int)Math.Min(bytesMax, rate) : bytesMax;

    /// <summary>Creates the audit event for something that the caller does.</summary>
    public AuditEvent Describe(AuditAction action, string resource, string details = "") =>
        new(action, login.User, origin, resource) { Details = details };

    private int Possible(ResourceType type) => login.IsReadOnly ? Operations.WithoutChanges(type) : ~0;

    private BrokerException Refuse(Right right, string name) => new(right.Refusal, ExplainDenial(right, name));

    // Nobody may forge or remove audit events. Super users may change the topic's retention, and that is recorded too.
    private bool ProtectsAudit(AclOperation operation) =>
        operation is AclOperation.Write or AclOperation.Create or AclOperation.Delete or AclOperation.Alter
        || (operation == AclOperation.AlterConfigs && !IsSuper);

    private sealed record Standing(object Version, Grants Grants, bool IsSuper, bool IsRemoved);
}
