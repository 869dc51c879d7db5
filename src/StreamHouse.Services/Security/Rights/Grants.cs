namespace StreamHouse.Services.Security.Rights;

/// <summary>The ACLs of one client. An operation is granted if an ACL allows it and none denies it. Immutable.</summary>
internal sealed class Grants(NamePatterns[][] byType)
{
    /// <summary>The types of resources that ACLs can have.</summary>
    public static ResourceType[] Types { get; } = [.. Enum.GetValues<ResourceType>().Where(type => type != ResourceType.Any)];

    /// <summary>Returns the position of a type in <see cref="Types"/>, and in the array of the constructor.</summary>
    private static int SlotOf(ResourceType type) => type == ResourceType.Subject ? Types.Length - 1 : type - ResourceType.Topic;

    /// <summary>Returns the granted operations on a resource. Bit n stands for operation n.</summary>
    public int On(ResourceType type, string name)
    {
        Operations found = default;
        foreach (NamePatterns patterns in byType[SlotOf(type)])
        {
            found |= patterns.On(name);
        }
        return found.Granted;
    }

    /// <summary>Whether there can be a resource of the type on which the operation is granted.</summary>
    public bool HasAnywhere(ResourceType type, AclOperation operation)
    {
        NamePatterns[] all = byType[SlotOf(type)];
        IEnumerable<int> onNames = all.SelectMany(p => p.Literals).Select(name => On(type, name));
        IEnumerable<int> onPrefixes = all.SelectMany(p => p.Prefixes)
            .Select(prefix => all.Aggregate(default(Operations), (found, p) => found | p.Below(prefix)).Granted);
        return onPrefixes.Concat(onNames).Any(granted => (granted & Operations.Bit(operation)) != 0);
    }
}
