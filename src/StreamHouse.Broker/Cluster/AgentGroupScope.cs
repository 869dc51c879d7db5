using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Cluster;

/// <summary>
/// Confines a process to its agent group. Its view of the cluster omits other groups, so it cannot serve, name or call them.
/// </summary>
/// <param name="Name">The agent group. Empty for the default group.</param>
internal sealed record AgentGroupScope(string Name)
{
    /// <summary>The prefix of the group's cluster settings in the metadata.</summary>
    private string Prefix => ClusterSettings.PrefixOf(Name);

    /// <summary>Removes the processes, topics, leases and settings of other groups from changes.</summary>
    /// <param name="changes">The changes of the whole cluster.</param>
    /// <param name="known">The view before the changes.</param>
    public ClusterChanges Filter(ClusterChanges changes, ClusterView known)
    {
        changes = changes with { HasExpiredSessions = changes.GroupsWithExpired.Contains(Name) };
        if (changes.Nodes is null)
        {
            return changes;
        }
        Dictionary<TopicId, bool> isOwn = changes.Topics.ToDictionary(t => t.Id, t => t.AgentGroup == Name);
        return changes with
        {
            Nodes = [.. changes.Nodes.Where(n => n.Session.AgentGroup == Name)],
            Holders = [.. (changes.Holders ?? []).Where(h => h.AgentGroup == Name)],
            Topics = [.. changes.Topics.Where(t => isOwn[t.Id])],

            // During an upgrade, an older server can give a topic to another group.
            DeletedTopics = [.. changes.DeletedTopics, .. changes.Topics.Select(t => t.Id).Where(id => !isOwn[id])],
            Leases = [.. changes.Leases.Where(l => isOwn.GetValueOrDefault(l.Partition.Topic, known.Topics.ContainsKey(l.Partition.Topic)))],
            Settings = OwnPartOf(changes.Settings),
            ChangedSettings = OwnPartOf(changes.ChangedSettings),
        };
    }

    /// <summary>Gives cluster settings the names under which the metadata stores them for this group.</summary>
    public Dictionary<string, string?> Qualify(IReadOnlyDictionary<string, string?> settings) =>
        settings.ToDictionary(s => Prefix + s.Key, s => s.Value);

    /// <summary>Returns the stored name of one setting.</summary>
    public string Qualify(string setting) => Prefix + setting;

    /// <summary>Returns the settings of a topic with this group in them. Clients need not name the group.</summary>
    /// <exception cref="BrokerException">The settings name another group.</exception>
    public TopicConfig Claim(TopicConfig config) =>
        config.AgentGroup == Name ? config
        : config.AgentGroup.Length == 0 ? config.With(TopicConfig.AgentGroupName, Name)
        : throw new BrokerException(
            BrokerErrorCode.InvalidConfig,
            $"{TopicConfig.AgentGroupName} cannot be '{config.AgentGroup}', because this server is in "
            + $"{(Name.Length == 0 ? "the default agent group" : $"the agent group '{Name}'")}. "
            + "A topic stays in the group that created it. Remove the setting, or create the topic through a server of the other group.");

    private Dictionary<string, T>? OwnPartOf<T>(IReadOnlyDictionary<string, T>? stored) =>
        stored?.Where(s => s.Key.StartsWith(Prefix, StringComparison.Ordinal)).ToDictionary(s => s.Key[Prefix.Length..], s => s.Value);
}
