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
    // Every server keeps all documents in memory.
    private const long RecordCharsMax = 8 << 20;

    // Rules are many, and change one by one. So each version shares most of its memory with the former one.
    private readonly ImmutableDictionary<string, Rule> _aclsById = [];
    private readonly ImmutableSortedDictionary<string, Rule> _byId = Empty<Rule>();
    private readonly ImmutableSortedDictionary<string, User> _users = Empty<User>();
    private readonly ImmutableSortedDictionary<string, RecordRules> _records = Empty<RecordRules>();
    private readonly ImmutableSortedDictionary<string, Logouts> _logouts = Empty<Logouts>();

    private AccessRules()
    {
    }

    private AccessRules(AccessRules former, long version, IEnumerable<KeyValuePair<string, Rule?>> changes)
    {
        (Version, _byId, _users, _records, _logouts) = (version, former._byId, former._users, former._records, former._logouts);
        (Quotas, Credentials) = (former.Quotas, former.Credentials);
        ImmutableDictionary<string, Rule>.Builder acls = former._aclsById.ToBuilder();
        (List<Acl> added, List<Acl> removed) = ([], []);
        foreach ((string id, Rule? rule) in changes)
        {
            if (AclOf(rule) is { } acl)
            {
                acls[id] = rule!;
                added.Add(acl);
            }
            else if (rule is null && acls.Remove(id, out Rule? revoked))
            {
                removed.Add(AclOf(revoked)!);
            }
            else
            {
                Rule? old = _byId.GetValueOrDefault(id);
                _byId = Replace(_byId, old, rule, _ => id);
                _users = Replace(_users, old?.User, rule?.User, static user => user.Name);
                _records = Replace(_records, old?.Records, rule?.Records, static records => records.Topic);
                _logouts = Replace(_logouts, old?.Logouts, rule?.Logouts, static logouts => logouts.User);
                Quotas = Quotas.Replace(old?.Quota, rule?.Quota);
                Credentials = Array.ConvertAll(Credentials, list => list.Replace(old?.User, rule?.User));
            }
        }
        (_aclsById, Acls) = (acls.ToImmutable(), former.Acls.With(added, removed));
        MaskedTopics = _records == former._records
            ? former.MaskedTopics
            : _records.Values.Where(r => r.Masks is not null).Select(r => r.Topic).ToFrozenSet(StringComparer.Ordinal);
    }

    /// <summary>The rules of a new cluster.</summary>
    public static AccessRules None { get; } = new();

    public long Version { get; }

    /// <summary>Differs for each instance. A cache can hold it without keeping old rules in memory.</summary>
    public object Identity { get; } = new();

    public AclIndex Acls { get; } = new([]);

    /// <summary>The ACLs that come from the sources of mirrors, with those mirrors.</summary>
    public IReadOnlyDictionary<Acl, IReadOnlyList<string>> CopiedAcls =>
        field ??= _aclsById.Values.Where(r => r is { Acl: not null, CopiedFor: not null }).ToDictionary(r => r.Acl!, r => r.CopiedFor!);

    public QuotaIndex Quotas { get; } = new([]);

    public IReadOnlyDictionary<string, User> Users => _users;

    /// <summary>The schemas and masks, by topic.</summary>
    public IReadOnlyDictionary<string, RecordRules> Records => _records;

    public FrozenSet<string> MaskedTopics { get; } = FrozenSet.Create<string>(StringComparer.Ordinal);

    /// <summary>The ended logins at the console, by user.</summary>
    public IReadOnlyDictionary<string, Logouts> Logouts => _logouts;

    /// <summary>What files have declared to <c>apply</c>.</summary>
    public IEnumerable<AppliedFile> Files => _byId.Values.Select(r => r.File).OfType<AppliedFile>();

    /// <summary>Null in a unified server that has never had logins.</summary>
    public ClusterSecret? Secret => Find(Rule.SecretId)?.Secret;

    private CredentialList[] Credentials { get; } = Array.ConvertAll(Enum.GetValues<ScramMechanism>(), static m => new CredentialList(m));

    public static AccessRules Read(AccessDocuments stored) =>
        new(None, stored.Version, stored.ById.Select(d => KeyValuePair.Create(d.Key, (Rule?)Rule.Parse(d.Value))));

    /// <summary>Returns the credentials of all users, in the same order on every server.</summary>
    public CredentialList CredentialsOf(ScramMechanism mechanism) => Credentials.First(list => list.Mechanism == mechanism);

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
    public AccessRules Apply(RuleChanges changes) => new(this, Version + 1, changes.ById);

    /// <summary>Returns the version that a store has, when it was asked for what has changed since this one.</summary>
    public AccessRules Follow(AccessDocuments stored) => stored.Changed is { } changed
        ? new(this, stored.Version, changed.Select(d => KeyValuePair.Create(d.Key, d.Value is null ? null : Rule.Parse(d.Value))))
        : Read(stored);

    private static Acl? AclOf(Rule? rule) => rule?.Acl ?? rule?.SubjectAcl;

    private static ImmutableSortedDictionary<string, T> Empty<T>() => ImmutableSortedDictionary.Create<string, T>(StringComparer.Ordinal);

    private static ImmutableSortedDictionary<string, T> Replace<T>(ImmutableSortedDictionary<string, T> all, T? old, T? next, Func<T, string> keyOf)
        where T : class => next is not null ? all.SetItem(keyOf(next), next) : old is not null ? all.Remove(keyOf(old)) : all;
}
