namespace StreamHouse.Services.Security.Rights;

/// <summary>The ACLs of one principal, host and type of resource, by name. Lookup time does not grow with their number.</summary>
internal sealed class NamePatterns
{
    private readonly Dictionary<string, Operations> _literals = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Operations> _prefixes = new(StringComparer.Ordinal);
    private readonly int[] _prefixLengths;
    private readonly Operations _everywhere;

    public NamePatterns(IEnumerable<Acl> acls)
    {
        foreach (Acl acl in acls)
        {
            Dictionary<string, Operations> names = acl.Pattern == PatternType.Prefixed ? _prefixes : _literals;
            names[acl.Name] = names.GetValueOrDefault(acl.Name) | Operations.Of(acl);
        }
        _literals.Remove(Acl.Wildcard, out _everywhere);
        _prefixLengths = [.. _prefixes.Keys.Select(prefix => prefix.Length).Distinct().Order()];
    }

    /// <summary>The names that have ACLs of their own.</summary>
    public IEnumerable<string> Literals => _literals.Keys;

    /// <summary>The prefixes that have ACLs, and the empty one.</summary>
    public IEnumerable<string> Prefixes => _prefixes.Keys.Append("");

    /// <summary>Returns what applies to the resource of this name.</summary>
    public Operations On(string name) => Below(name) | (_literals.TryGetValue(name, out Operations literal) ? literal : default);

    /// <summary>Returns what applies to all names that begin with a text.</summary>
    public Operations Below(string text)
    {
        Operations found = _everywhere;
        foreach (int length in _prefixLengths)
        {
            if (length > text.Length)
            {
                break;
            }
            if (_prefixes.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(text.AsSpan(0, length), out Operations prefixed))
            {
                found |= prefixed;
            }
        }
        return found;
    }
}
