namespace StreamHouse.Services.Security.Rights;

/// <summary>The ACLs of one client. An operation is granted if an ACL allows it and none denies it. Immutable.</summary>
internal sealed class Grants(NamePatterns[][] byType)
{
    /// <summary>Returns the granted operations on a resource. Bit n stands for operation n.</summary>
    public int On(ResourceType type, string name)
    {
        Operations found = default;
        foreach (NamePatterns patterns in byType[(int)type])
        {
            found |= patterns.On(name);
        }
        return found.Granted;
    }

    /// <summary>Whether there can be a resource of the type on which the operation is granted.</summary>
    public bool HasAnywhere(ResourceType type, AclOperation operation)
    {
        NamePatterns[] all = byType[(int)type];
        IEnumerable<int> onNames = all.SelectMany(p => p.Literals).Select(name => On(type, name));
        IEnumerable<int> onPrefixes = all.SelectMany(p => p.Prefixes)
            .Select(prefix => all.Aggregate(default(Operations), (found, p) => found | p.Below(prefix)).Granted);
        return onPrefixes.Concat(onNames).Any(granted => (granted & Operations.Bit(operation)) != 0);
    }
}
