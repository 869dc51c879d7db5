namespace StreamHouse.Client;

/// <summary>A running instance of a service. Two instances are equal if their services, addresses and tags are.</summary>
/// <param name="Service">The service's name: 1 to 200 letters, digits, <c>.</c>, <c>_</c> and <c>-</c>.</param>
/// <param name="Address">Where others reach the instance, in up to 1,000 characters. It tells the instances of a service apart.</param>
public sealed record ServiceInstance(string Service, string Address)
{
    /// <summary>Up to 32 tags. Their names follow the rule for services, and a value has up to 256 characters.</summary>
    public IReadOnlyDictionary<string, string> Tags { get; init; } = new Dictionary<string, string>();

    /// <inheritdoc/>
    public bool Equals(ServiceInstance? other) =>
        other is not null && Service == other.Service && Address == other.Address && Tags.ToHashSet().SetEquals(other.Tags);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Service, Address);

    /// <inheritdoc/>
    public override string ToString() => string.Join(' ', [Service, Address, .. Tags.Select(tag => $"{tag.Key}={tag.Value}")]);
}
