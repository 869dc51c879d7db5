using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.Services.Security.Rules;

/// <summary>Changes of rules that are stored together.</summary>
internal sealed class RuleChanges
{
    private readonly Dictionary<string, Rule?> _byId = [];

    /// <summary>The new rules. Null removes one.</summary>
    public IReadOnlyDictionary<string, Rule?> ById => _byId;

    public void Put(Acl acl) => _byId[Rule.IdOf(acl)] = RuleOf(acl);

    /// <summary>Stores an ACL that no start file may revoke.</summary>
    public void PutByHand(Acl acl) => _byId[Rule.IdOf(acl)] = RuleOf(acl) with { IsByHand = true };

    /// <summary>Stores an ACL of a source, or removes one that no mirror needs.</summary>
    public void PutCopied(Acl acl, IReadOnlyList<string> mirrors) =>
        _byId[Rule.IdOf(acl)] = mirrors.Count > 0 ? new Rule(Acl: acl) { CopiedFor = mirrors } : null;

    public void Remove(Acl acl) => _byId[Rule.IdOf(acl)] = null;

    /// <summary>Stores a user, or removes one that has no credentials.</summary>
    public void Put(User user) => _byId[Rule.IdOf(user.Name)] = user.Credentials.Count > 0 ? new Rule(User: user) : null;

    /// <summary>Stores the quotas of an entity, or removes the entity if it has none.</summary>
    public void Put(Quota quota) => _byId[Rule.IdOf(quota.Entity)] = quota.Values.Count > 0 ? new Rule(Quota: quota) : null;

    /// <summary>Stores the schema and the masks of a topic, or removes a document that says nothing.</summary>
    public void Put(RecordRules rules) => _byId[Rule.IdOfRecords(rules.Topic)] =
        rules is { Schema: null, Masks: null, Followed: null, Origins: null } ? null : new Rule(Records: rules);

    public void Put(AppliedFile file) => _byId[Rule.IdOf(file)] = new Rule { File = file };

    public void Remove(AppliedFile file) => _byId[Rule.IdOf(file)] = null;

    public void Put(ClusterSecret secret) => _byId[Rule.SecretId] = new Rule(Secret: secret);

    public void Put(Logouts logouts) => _byId[Rule.IdOfLogouts(logouts.User)] = new Rule(Logouts: logouts);

    public void Remove(Logouts logouts) => _byId[Rule.IdOfLogouts(logouts.User)] = null;

    private static Rule RuleOf(Acl acl) => acl.Type == ResourceType.Subject ? new Rule { SubjectAcl = acl } : new Rule(Acl: acl);
}
