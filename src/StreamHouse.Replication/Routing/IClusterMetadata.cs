using System.Collections.Immutable;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Schemas;
using StreamHouse.Contracts.Security;
using StreamHouse.Contracts.Topics;
using StreamHouse.Replication.Copies;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Routing;

/// <summary>Everything that a process can ask of the leader's tables. Names of methods and parameters are part of the wire format.</summary>
internal interface IClusterMetadata : IMetadataStore, IAccessStore, ISchemaStore, ICopyStore, IPlainVariants;

/// <summary>The two calls of <see cref="IMetadataStore"/> that take delegates, in steps that can travel.</summary>
internal interface IPlainVariants
{
    /// <summary>Returns a topic's explicit settings, including those that the caller may not know.</summary>
    Task<Dictionary<string, string>> ReadTopicSettingsAsync(TopicId topic, CancellationToken ct);

    /// <summary>Replaces them. Returns false if they are no longer <paramref name="before"/>.</summary>
    Task<bool> TryReplaceTopicSettingsAsync(TopicId topic, Dictionary<string, string> before, Dictionary<string, string> after, CancellationToken ct);

    Task<List<string>> ListGroupsWithMembersAsync(CancellationToken ct);

    Task<List<StoredMembers>> ReadMembersAsync(HashSet<string> groups, CancellationToken ct);
}

/// <summary>The leader's side of <see cref="IPlainVariants"/>.</summary>
internal sealed class SqlPlainVariants(ISqlExecutor sql) : IPlainVariants
{
    public Task<Dictionary<string, string>> ReadTopicSettingsAsync(TopicId topic, CancellationToken ct) =>
        sql.ReadAsync(s => SettingsOf(s, topic).ToDictionary(), ct);

    public Task<bool> TryReplaceTopicSettingsAsync(
        TopicId topic, Dictionary<string, string> before, Dictionary<string, string> after, CancellationToken ct) => sql.WriteAsync(
        s => SettingsOf(s, topic).ToHashSet().SetEquals(before) && TopicSql.ChangeConfig(s, topic, _ => TopicConfig.Parse(after)) is not null, ct);

    public Task<List<string>> ListGroupsWithMembersAsync(CancellationToken ct) => sql.ReadAsync(ShareGroupSql.ListAllWithMembers, ct);

    public Task<List<StoredMembers>> ReadMembersAsync(HashSet<string> groups, CancellationToken ct) =>
        sql.ReadAsync(s => ShareGroupSql.ListAllMembers(s, groups.Contains), ct);

    private static ImmutableSortedDictionary<string, string> SettingsOf(SqlSession session, TopicId topic) =>
        TopicSql.Require(session, topic).Config.Overrides;
}
