using System.Text.RegularExpressions;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Services.Security.Copying;

/// <summary>Translates a source's ACLs into local ones. It narrows allowances and denials alike, so no user gains a right.</summary>
internal sealed class AclTranslation(IReadOnlyList<SourceAcl> source)
{
    private readonly ILookup<ResourceType, Acl> _acls = source.Select(Read).OfType<Acl>().ToLookup(static acl => acl.Type);
    private readonly Dictionary<string, Acl[]> _byGroups = new(StringComparer.Ordinal) { [""] = [] };

    /// <summary>The most ACLs that one link copies. One that several mirrors need counts for each.</summary>
    public static int AclsMax => 100_000;

    public IEnumerable<Acl> Of(MirrorInfo mirror)
    {
        if (!_byGroups.TryGetValue(mirror.Groups, out Acl[]? groups))
        {
            groups = [.. OfGroups(mirror.Groups).Take(AclsMax + 1)];
            _byGroups[mirror.Groups] = groups = groups.Length > AclsMax ? groups : WithoutDoubtful(groups);
        }
        return WithoutDoubtful(
        [
            .. _acls[ResourceType.Topic].Where(acl => acl.AppliesTo(mirror.Source) && !IsFreeze(acl, mirror.Source))
                .Select(acl => acl with { Name = mirror.Topic, Pattern = PatternType.Literal }),
        ]).Concat(groups);
    }

    // A denial for another kind of principal, such as an LDAP group, matches nobody here. At the source it may hold for any allowed user.
    private static Acl[] WithoutDoubtful(Acl[] acls)
    {
        Acl[] foreign = Array.FindAll(
            acls, static acl => acl.Permission == AclPermission.Deny && !acl.Principal.StartsWith(Acl.UserPrefix, StringComparison.Ordinal));
        return Array.FindAll(acls, acl => acl.Permission == AclPermission.Deny || !Array.Exists(foreign, denial => Limits(denial, acl)));

        static bool Limits(Acl denial, Acl allowance) => ScopeOf(denial).Intersect(ScopeOf(allowance)) is not null
            && (denial.Operation is AclOperation.All or AclOperation.Describe || allowance.Operation == AclOperation.All
                || denial.Operation == allowance.Operation
                || (denial.Operation, allowance.Operation) is (AclOperation.DescribeConfigs, AclOperation.AlterConfigs));
    }

    // The operator stops the producers of a Kafka topic with this ACL. Here it would stop them after the promotion too.
    private static bool IsFreeze(Acl acl, string topic) => acl.Name == topic && acl is
    {
        Pattern: PatternType.Literal, Principal: Acl.UserPrefix + Acl.Wildcard, Host: Acl.Wildcard, Operation: AclOperation.Write,
        Permission: AclPermission.Deny,
    };

    // An ACL that is invalid here concerns an operation or a client that this server does not know.
    private static Acl? Read(SourceAcl given)
    {
        try
        {
            Acl acl = checked(new(
                (ResourceType)given.ResourceType, given.ResourceName, (PatternType)given.PatternType, given.Principal, given.Host,
                (AclOperation)given.Operation, (AclPermission)given.Permission));
            acl.ThrowIfInvalid();
            return acl;
        }
        catch (Exception e) when (e is BrokerException or OverflowException)
        {
            return null;
        }
    }

    private static NameScope ScopeOf(Acl acl) =>
        acl is { Pattern: PatternType.Literal, Name: Acl.Wildcard } ? new("", IsPrefix: true) : new(acl.Name, acl.Pattern == PatternType.Prefixed);

    private static Acl Narrow(Acl acl, NameScope scope) => scope is { Text: "", IsPrefix: true }
        ? acl : acl with { Name = scope.Text, Pattern = scope.IsPrefix ? PatternType.Prefixed : PatternType.Literal };

    private IEnumerable<Acl> OfGroups(string pattern)
    {
        Regex chosen = new($@"\A(?:{pattern})\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant | RegexOptions.Singleline);
        NameScope[] scopes = [.. GroupScopes.Of(pattern).Where(static s => s.IsPrefix || s.Text.Length > 0)];

        // The other groups that the pattern chooses are known only if an ACL names them.
        List<string> named =
        [
            .. _acls[ResourceType.Group].Select(ScopeOf).Distinct()
                .Where(name => !name.IsPrefix && !Array.Exists(scopes, s => s.Covers(name)) && chosen.IsMatch(name.Text))
                .Select(static name => name.Text).Order(StringComparer.Ordinal),
        ];
        foreach (Acl acl in _acls[ResourceType.Group])
        {
            NameScope own = ScopeOf(acl);
            foreach (NameScope common in scopes.Select(own.Intersect).OfType<NameScope>())
            {
                yield return Narrow(acl, common);
            }
            int first = named.BinarySearch(own.Text, StringComparer.Ordinal);
            for (int i = first < 0 ? ~first : first; i < named.Count && own.Covers(new(named[i], IsPrefix: false)); i++)
            {
                yield return Narrow(acl, new(named[i], IsPrefix: false));
            }
        }
    }
}
