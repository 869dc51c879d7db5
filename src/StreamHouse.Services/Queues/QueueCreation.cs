using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Settings;

namespace StreamHouse.Services.Queues;

/// <summary>Creates a queue together with its group's settings, with a caller's rights.</summary>
internal sealed class QueueCreation(IBroker broker, Caller caller, string group, TopicDescription topic)
{
    // Kafka's defaults skip the backlog, and deliver aborted records.
    private static readonly Dictionary<string, string> OfNewGroups =
        new() { [QueueRules.StartName] = "earliest", [QueueRules.IsolationName] = "read_committed" };

    private readonly CheckedGroupSettings _settings = new(broker);

    /// <summary>The settings that return to their values in a new group.</summary>
    public IReadOnlyList<string> Resets { get; init; } = [];

    /// <summary>Returns false if the queue exists. The settings apply in both cases.</summary>
    /// <param name="settings">They replace the group's values.</param>
    /// <param name="defaults">They fill the group's gaps. A caller that may not change settings uses an existing queue without them.</param>
    /// <param name="ct">It has no effect after the first change.</param>
    public async Task<bool> RunAsync(
        IEnumerable<KeyValuePair<string, string>> settings, IEnumerable<KeyValuePair<string, string>> defaults, CancellationToken ct)
    {
        caller.Demand(RightTo.UseQueue, group);
        caller.Demand(RightTo.UseQueueOfTopic, topic.Name);
        (Dictionary<string, string> wanted, Dictionary<string, string> fillers) = (Normalize(settings), Normalize(defaults));
        foreach (string name in Resets)
        {
            if (OfNewGroups.TryGetValue(name, out string? value))
            {
                wanted[name] = value;
            }
            else if (!GroupSetting.OfQueues.ContainsKey(name))
            {
                throw Unknown(name);
            }
        }

        // The settings are read before the queues. Otherwise a deletion between the reads would look like a group with Kafka's defaults.
        GroupName.ThrowIfInvalid(group);
        await broker.Cluster.ReadAsync(isFresh: true);
        IReadOnlyDictionary<string, string> present = _settings.ValuesOf(group);
        IReadOnlyList<QueueStatus> queues = await broker.Queues.ListAsync(group, null, ct);
        (bool exists, bool mayAlter) = (queues.Any(queue => queue.Topic.Id == topic.Id), caller.May(RightTo.AlterGroupSettings, group));
        foreach ((string name, string value) in fillers.Where(s => (mayAlter || !exists) && !present.ContainsKey(s.Key)))
        {
            wanted.TryAdd(name, value);
        }
        Dictionary<string, string?> initial = OfNewGroups
            .Where(s => queues.Count == 0 && !present.ContainsKey(s.Key) && wanted.GetValueOrDefault(s.Key, s.Value) == s.Value)
            .ToDictionary(s => s.Key, string? (s) => s.Value);
        TopicConfigChange[] changes =
        [
            .. wanted.Where(s => s.Value != ValueOf(s.Key)).Select(s => new TopicConfigChange(s.Key, TopicConfigOperation.Set, s.Value)),
            .. Resets.Except(wanted.Keys).Where(present.ContainsKey).Select(name => new TopicConfigChange(name, TopicConfigOperation.Reset)),
        ];
        if (exists)
        {
            await ChangeAsync(changes);
            return false;
        }
        return await caller.AuditAsync(caller.Describe(AuditAction.CreateQueue, group, topic.Name), () => CreateAsync(changes, initial, present));

        // An operator's value is stored even if it is the usual one. Otherwise a worker's defaults would replace it.
        string? ValueOf(string name) => present.GetValueOrDefault(name)
            ?? (queues.Count == 0 ? OfNewGroups.GetValueOrDefault(name) : null) ?? (mayAlter ? null : GroupSetting.OfQueues[name].Default);
    }

    // An invalid value stays as it is, so that CheckedGroupSettings refuses it.
    private static Dictionary<string, string> Normalize(IEnumerable<KeyValuePair<string, string>> given) => given.ToDictionary(
        s => s.Key,
        s => (GroupSetting.OfQueues.GetValueOrDefault(s.Key) ?? throw Unknown(s.Key)).Normalize(TopicValues.ToStored(s.Key, s.Value.Trim()))
            ?? s.Value);

    private static BrokerException Unknown(string name) => new(
        BrokerErrorCode.InvalidConfig,
        $"Queues have no setting '{AuditEvent.Shorten(name, TopicName.LengthMax)}'. "
        + (Spelling.Nearest(name, GroupSetting.OfQueues.Keys) is { } near
            ? $"Did you mean '{near}'?" : $"They have {string.Join(", ", GroupSetting.OfQueues.Keys)}."));

    private Task ChangeAsync(TopicConfigChange[] changes) =>
        changes.Length == 0 ? Task.CompletedTask : _settings.ChangeAsync(caller, group, changes, resetsOthers: false, validateOnly: false);

    private Task StoreAsync(Dictionary<string, string?> values) =>
        values.Count == 0 ? Task.CompletedTask : broker.Cluster.ChangeGroupSettingsAsync(group, values, CancellationToken.None);

    // The settings come first, because they say where the queue begins.
    private async Task<bool> CreateAsync(TopicConfigChange[] changes, Dictionary<string, string?> initial, IReadOnlyDictionary<string, string> before)
    {
        string[] needed =
        [
            .. before.Keys.Where(GroupSetting.OfQueues.ContainsKey).Except(Resets).Union(initial.Keys)
                .Union(changes.Where(c => c.Operation == TopicConfigOperation.Set).Select(c => c.Name)),
        ];
        await ChangeAsync(changes);
        try
        {
            await StoreAsync(initial);
            return await broker.Queues.CreateWithAsync(group, topic.Id, needed, CancellationToken.None);
        }
        catch (BrokerException e) when (!e.Code.IsRetriable())
        {
            // After a retriable error the queue may exist, so its settings must stay.
            await StoreAsync(changes.Select(c => c.Name).Union(initial.Keys).ToDictionary(name => name, name => before.GetValueOrDefault(name)));
            throw;
        }
    }
}
