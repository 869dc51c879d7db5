using StreamHouse.Contracts.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.Services.Security.Rules;

/// <summary>All users, ACLs and quotas of the cluster at one version. Immutable.</summary>
internal sealed class AccessRules
{
    private readonly Dictionary<string, Rule> _byId;

    private AccessRules(long version, Dictionary<string, Rule> byId)
    {
        (Version, _byId) = (version, byId);
        Acls = new AclIndex([.. byId.Values.Select(r => r.Acl ?? r.SubjectAcl).OfType<Acl>()]);
        CopiedAcls = byId.Values.Where(r => r is { Acl: not null, CopiedFor: not null }).ToDictionary(r => r.Acl!, r => r.CopiedFor!);
        Quotas = new QuotaIndex([.. byId.Values.Select(r => r.Quota).OfType<Quota>()]);
        Users = byId.Values.Select(r => r.User).OfType<User>().ToDictionary(u => u.Name, StringComparer.Ordinal);
        Records = byId.Values.Select(r => r.Records).OfType<RecordRules>().ToDictionary(r => r.Topic, StringComparer.Ordinal);
        Logouts = byId.Values.Select(r => r.Logouts).OfType<Logouts>().ToDictionary(l => l.User, StringComparer.Ordinal);
        Credentials = Enum.GetValues<ScramMechanism>().ToDictionary(
            m => m, m => Users.Values.OrderBy(u => u.Id).Select(u => u.Find(m)).OfType<ScramCredential>().ToArray());
    }

    /// <summary>The rules of a new cluster.</summary>
    public static AccessRules None { get; } = new(0, []);

    public long Version { get; }

    /// <summary>Differs for each instance. A cache can hold it without keeping old rules in memory.</summary>
    public object Identity { get; } = new();

    public AclIndex Acls { get; }

    /// <summary>The ACLs that come from the sources of mirrors, with those mirrors.</summary>
    public IReadOnlyDictionary<Acl, IReadOnlyList<string>> CopiedAcls { get; }

    public QuotaIndex Quotas { get; }

    public IReadOnlyDictionary<string, User> Users { get; }

    /// <summary>The schemas and masks, by topic.</summary>
    public IReadOnlyDictionary<string, RecordRules> Records { get; }

    /// <summary>The ended logins at the console, by user.</summary>
    public IReadOnlyDictionary<string, Logouts> Logouts { get; }

    /// <summary>The credentials of all users, in the same order on every server.</summary>
    public IReadOnlyDictionary<ScramMechanism, ScramCredential[]> Credentials { get; }

    /// <summary>What files have declared to <c>apply</c>.</summary>
    public IEnumerable<AppliedFile> Files => _byId.Values.Select(r => r.File).OfType<AppliedFile>();

    /// <summary>Null in a unified server that has never had logins.</summary>
    public ClusterSecret? Secret => Find(Rule.SecretId)?.Secret;

    public static AccessRules Read(AccessDocuments stored) => new(stored.Version, stored.ById.ToDictionary(d => d.Key, d => Rule.Parse(d.Value)));

    public Rule? Find(string id) => _byId.GetValueOrDefault(id);

    /// <summary>Returns the next version.</summary>
    public AccessRules Apply(RuleChanges changes)
    {
        Dictionary<string, Rule> next = new(_byId);
        foreach ((string id, Rule? rule) in changes.ById)
        {
            if (rule is null)
            {
                next.Remove(id);
            }
            else
            {
                next[id] = rule;
            }
        }
        return new AccessRules(Version + 1, next);
    }
}
