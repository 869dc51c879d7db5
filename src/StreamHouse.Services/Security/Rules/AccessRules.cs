using System.Collections.Frozen;
using System.Collections.Immutable;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.Services.Security.Rules;

/// <summary>All users, ACLs and quotas of the cluster at one version. Immutable.</summary>
internal sealed class AccessRules
{
    // Every server reads all documents after each change.
    private const long RecordCharsMax = 8 << 20;

    // ACLs are many, and change one by one. So they are apart, and such a change shares all else with the former rules.
    private readonly ImmutableDictionary<string, Rule> _aclsById;
    private readonly Dictionary<string, Rule> _byId;

    private AccessRules(long version, ImmutableDictionary<string, Rule> aclsById, AclIndex acls, Dictionary<string, Rule> byId, AccessRules? former)
    {
        (Version, _aclsById, Acls, _byId) = (version, aclsById, acls, byId);
        if (former?._byId == byId)
        {
            (Quotas, Users, Records) = (former.Quotas, former.Users, former.Records);
            (MaskedTopics, Logouts, Credentials) = (former.MaskedTopics, former.Logouts, former.Credentials);
            return;
        }
        Quotas = new QuotaIndex([.. byId.Values.Select(r => r.Quota).OfType<Quota>()]);
        Users = byId.Values.Select(r => r.User).OfType<User>().ToDictionary(u => u.Name, StringComparer.Ordinal);
        Records = byId.Values.Select(r => r.Records).OfType<RecordRules>().ToDictionary(r => r.Topic, StringComparer.Ordinal);
        MaskedTopics = Records.Values.Where(r => r.Masks is not null).Select(r => r.Topic).ToFrozenSet(StringComparer.Ordinal);
        Logouts = byId.Values.Select(r => r.Logouts).OfType<Logouts>().ToDictionary(l => l.User, StringComparer.Ordinal);
        Credentials = Enum.GetValues<ScramMechanism>().ToDictionary(
            m => m, m => Users.Values.OrderBy(u => u.Id).Select(u => u.Find(m)).OfType<ScramCredential>().ToArray());
    }

    /// <summary>The rules of a new cluster.</summary>
    public static AccessRules None { get; } = new(0, [], new([]), [], former: null);

    public long Version { get; }

    /// <summary>Differs for each instance. A cache can hold it without keeping old rules in memory.</summary>
    public object Identity { get; } = new();

    public AclIndex Acls { get; }

    /// <summary>The ACLs that come from the sources of mirrors, with those mirrors.</summary>
    public IReadOnlyDictionary<Acl, IReadOnlyList<string>> CopiedAcls =>
        field ??= _aclsById.Values.Where(r => r is { Acl: not null, CopiedFor: not null }).ToDictionary(r => r.Acl!, r => r.CopiedFor!);

    public QuotaIndex Quotas { get; }

    public IReadOnlyDictionary<string, User> Users { get; }

    /// <summary>The schemas and masks, by topic.</summary>
    public IReadOnlyDictionary<string, RecordRules> Records { get; }

    public FrozenSet<string> MaskedTopics { get; }

    /// <summary>The ended logins at the console, by user.</summary>
    public IReadOnlyDictionary<string, Logouts> Logouts { get; }

    /// <summary>The credentials of all users, in the same order on every server.</summary>
    public IReadOnlyDictionary<ScramMechanism, ScramCredential[]> Credentials { get; }

    /// <summary>What files have declared to <c>apply</c>.</summary>
    public IEnumerable<AppliedFile> Files => _byId.Values.Select(r => r.File).OfType<AppliedFile>();

    /// <summary>Null in a unified server that has never had logins.</summary>
    public ClusterSecret? Secret => Find(Rule.SecretId)?.Secret;

    public static AccessRules Read(AccessDocuments stored) =>
        None.With(stored.Version, stored.ById.Select(d => KeyValuePair.Create(d.Key, (Rule?)Rule.Parse(d.Value))));

    public Rule? Find(string id) => _byId.GetValueOrDefault(id) ?? _aclsById.GetValueOrDefault(id);

    /// <summary>Returns the rules for those records of a topic that are copies from some of the <see cref="MaskedTopics"/>.</summary>
    public RecordRules Combine(string topic, IReadOnlyList<string> origins)
    {
        RecordRules? own = Records.GetValueOrDefault(topic);
        if (own is null or { Schema: null, Masks: null } && origins is [var only])
        {
            return Records[only];
        }
        RecordRules[] masked = [.. origins.Append(topic).Where(MaskedTopics.Contains).Select(name => Records[name])];
        StoredSchema[] schemas = [.. masked.Select(rules => rules.Schema).OfType<StoredSchema>().Distinct()];

        // A wrong schema could give a masked field another name. Without one, binary values are hidden.
        StoredSchema? schema = schemas switch
        {
            [] => own?.Schema,
            [var agreed] => agreed,
            _ => null,
        };
        return new RecordRules(topic, schema, masked.Aggregate((StoredMasks?)null, (all, rules) => rules.Masks!.With(all)));
    }

    /// <summary>Returns a topic's new rules if they fit beside those of the others.</summary>
    /// <exception cref="BrokerException">They do not.</exception>
    public RecordRules RequireRoom(RecordRules changed)
    {
        long growth = changed.CountChars() - (Records.GetValueOrDefault(changed.Topic) ?? new RecordRules(changed.Topic)).CountChars();
        return growth <= 0 || Records.Values.Sum(r => r.CountChars()) + growth <= RecordCharsMax
            ? changed
            : throw new BrokerException(
                BrokerErrorCode.InvalidRequest, "The schemas and masks of all topics take 8 MiB, which is the limit. Remove some first.");
    }

    /// <summary>Returns the next version.</summary>
    public AccessRules Apply(RuleChanges changes) => With(Version + 1, changes.ById);

    private static Acl? AclOf(Rule? rule) => rule?.Acl ?? rule?.SubjectAcl;

    private AccessRules With(long version, IEnumerable<KeyValuePair<string, Rule?>> changes)
    {
        ImmutableDictionary<string, Rule>.Builder acls = _aclsById.ToBuilder();
        (List<Acl> added, List<Acl> removed) = ([], []);
        Dictionary<string, Rule>? others = null;
        foreach ((string id, Rule? rule) in changes)
        {
            if (AclOf(rule) is { } acl)
            {
                acls[id] = rule!;
                added.Add(acl);
            }
            else if (rule is not null)
            {
                (others ??= new(_byId))[id] = rule;
            }
            else if (acls.Remove(id, out Rule? former))
            {
                removed.Add(AclOf(former)!);
            }
            else
            {
                (others ??= new(_byId)).Remove(id);
            }
        }
        return new AccessRules(version, acls.ToImmutable(), Acls.With(added, removed), others ?? _byId, this);
    }
}
