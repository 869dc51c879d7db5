namespace StreamHouse.Services.Security.Rights;

/// <summary>Selects among the ACLs that Kafka knows. A null text and the value <c>Any</c> select all of those.</summary>
internal sealed record AclFilter(
    ResourceType Type, string? Name, PatternType Pattern, string? Principal, string? Host, AclOperation Operation, AclPermission Permission)
{
    public bool Matches(Acl acl) =>
        acl.IsKnownToKafka
        && (Type == ResourceType.Any || Type == acl.Type)
        && (Pattern is PatternType.Any or PatternType.Match || Pattern == acl.Pattern)
        && (Name is null || (Pattern == PatternType.Match ? acl.AppliesTo(Name) : Name == acl.Name))
        && (Principal is null || Principal == acl.Principal)
        && (Host is null || Host == acl.Host)
        && (Operation == AclOperation.Any || Operation == acl.Operation)
        && (Permission == AclPermission.Any || Permission == acl.Permission);
}
