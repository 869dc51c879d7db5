using System.Collections.Immutable;
using System.Net;

namespace StreamHouse.Services.Security.Rights;

/// <summary>All ACLs, arranged for finding those of one client. Immutable. A changed index shares most of its memory with the former one.</summary>
internal sealed class AclIndex
{
    // New ACLs of a subject form a layer, which absorbs the layers that are less than this much larger. So there are few, and large ones last.
    private const int LayerGrowth = 8;

    private readonly ImmutableDictionary<Acl, long> _numbers = [];
    private readonly ImmutableDictionary<(string Principal, string Host, ResourceType Type), Layer[]> _layers = [];
    private readonly ImmutableDictionary<string, ImmutableHashSet<string>> _networks = [];
    private readonly long _added;

    public AclIndex(IEnumerable<Acl> acls)
        : this(null, acls, [])
    {
    }

    private AclIndex(AclIndex? former, IEnumerable<Acl> added, IEnumerable<Acl> removed)
    {
        var numbers = (former ?? this)._numbers.ToBuilder();
        var layers = (former ?? this)._layers.ToBuilder();
        var networks = (former ?? this)._networks.ToBuilder();
        _added = former?._added ?? 0;
        foreach (var gone in removed.Where(numbers.Remove).GroupBy(SubjectOf))
        {
            Acl[] left = [.. layers[gone.Key].SelectMany(layer => layer.Acls).Where(numbers.ContainsKey)];
            layers.Remove(gone.Key);
            if (left.Length > 0)
            {
                layers[gone.Key] = [new Layer(left)];
            }
            else if (networks.TryGetValue(gone.Key.Principal, out ImmutableHashSet<string>? known)
                && !Grants.Types.Any(type => layers.ContainsKey(gone.Key with { Type = type })))
            {
                networks.Remove(gone.Key.Principal);
                if (known.Remove(gone.Key.Host) is { IsEmpty: false } others)
                {
                    networks[gone.Key.Principal] = others;
                }
            }
        }
        List<Acl> fresh = [];
        foreach (Acl acl in added.Where(acl => !numbers.ContainsKey(acl)))
        {
            numbers[acl] = _added++;
            fresh.Add(acl);
        }
        foreach (var same in fresh.GroupBy(SubjectOf))
        {
            layers[same.Key] = Stack(layers.GetValueOrDefault(same.Key, []), [.. same]);
            if (IPNetwork.TryParse(same.Key.Host, out _))
            {
                networks[same.Key.Principal] = networks.GetValueOrDefault(same.Key.Principal, []).Add(same.Key.Host);
            }
        }
        (_numbers, _layers, _networks) = (numbers.ToImmutable(), layers.ToImmutable(), networks.ToImmutable());
    }

    /// <summary>The ACLs in the order in which they were added.</summary>
    public IReadOnlyList<Acl> All => field ??= [.. _numbers.OrderBy(acl => acl.Value).Select(acl => acl.Key)];

    /// <summary>Returns the index after a change. An addition costs little, and a removal rebuilds the ACLs of its principal.</summary>
    public AclIndex With(IEnumerable<Acl> added, IEnumerable<Acl> removed) => new(this, added, removed);

    /// <summary>Finds the ACLs that apply to a user at an address, by its name or by its alias.</summary>
    public Grants Of(string user, IPAddress address, string? alias = null)
    {
        (string Principal, string Host)[] subjects =
        [
            .. from principal in new[] { user, alias, Acl.Wildcard }.OfType<string>().Select(name => Acl.UserPrefix + name)
               from host in _networks.GetValueOrDefault(principal, []).Where(n => IPNetwork.Parse(n).Contains(address))
                   .Append(address.ToString()).Append(Acl.Wildcard)
               select (principal, host),
        ];
        return new Grants(Array.ConvertAll(
            Grants.Types,
            type => subjects.SelectMany(s => _layers.GetValueOrDefault((s.Principal, s.Host, type), [])).Select(layer => layer.Patterns).ToArray()));
    }

    private static (string Principal, string Host, ResourceType Type) SubjectOf(Acl acl) => (acl.Principal, Normalize(acl.Host), acl.Type);

    private static Layer[] Stack(Layer[] layers, Acl[] top)
    {
        int kept = layers.Length;
        while (kept > 0 && layers[kept - 1].Acls.Length < LayerGrowth * top.Length)
        {
            top = [.. layers[--kept].Acls, .. top];
        }
        return [.. layers[..kept], new Layer(top)];
    }

    // An IPv6 address can be written in many ways. A denial must work with each of them.
    private static string Normalize(string host) => IPAddress.TryParse(host, out IPAddress? address) ? address.Unmapped().ToString() : host;

    private sealed class Layer(Acl[] acls)
    {
        public Acl[] Acls { get; } = acls;

        public NamePatterns Patterns { get; } = new(acls);
    }
}
