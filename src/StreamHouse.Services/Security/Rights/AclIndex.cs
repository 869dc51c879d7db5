using System.Net;

namespace StreamHouse.Services.Security.Rights;

/// <summary>All ACLs, arranged for finding those of one client. Immutable.</summary>
internal sealed class AclIndex(IReadOnlyList<Acl> acls)
{
    private readonly Dictionary<(string Principal, string Host, ResourceType Type), NamePatterns> _patterns =
        acls.GroupBy(acl => (acl.Principal, Normalize(acl.Host), acl.Type)).ToDictionary(same => same.Key, same => new NamePatterns(same));

    private readonly ILookup<string, string> _networks =
        acls.Select(acl => (acl.Principal, acl.Host)).Distinct().Where(p => IPNetwork.TryParse(p.Host, out _))
            .ToLookup(p => p.Principal, p => p.Host);

    public IReadOnlyList<Acl> All => acls;

    /// <summary>Finds the ACLs that apply to a user at an address, by its name or by its alias.</summary>
    public Grants Of(string user, IPAddress address, string? alias = null)
    {
        (string Principal, string Host)[] subjects =
        [
            .. from principal in new[] { user, alias, Acl.Wildcard }.OfType<string>().Select(name => Acl.UserPrefix + name)
               from host in _networks[principal].Where(n => IPNetwork.Parse(n).Contains(address)).Append(address.ToString()).Append(Acl.Wildcard)
               select (principal, host),
        ];
        return new Grants(Array.ConvertAll(
            Grants.Types, type => subjects.Select(s => _patterns.GetValueOrDefault((s.Principal, s.Host, type))).OfType<NamePatterns>().ToArray()));
    }

    // An IPv6 address can be written in many ways. A denial must work with each of them.
    private static string Normalize(string host) => IPAddress.TryParse(host, out IPAddress? address) ? address.Unmapped().ToString() : host;
}
