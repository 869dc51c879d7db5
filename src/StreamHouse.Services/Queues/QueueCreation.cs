using System.Collections.Immutable;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Settings;

namespace StreamHouse.Services.Queues;

/// <summary>Creates a queue together with its group's settings, with a caller's rights. A new group gets the server's defaults.</summary>
internal sealed class QueueCreation(IBroker broker, Caller caller, string group, TopicDescription topic)
{
    private readonly CheckedGroupSettings _settings = new(broker);

    /// <summary>The settings that return to their defaults.</summary>
    public IReadOnlyList<string> Resets { get; init; } = [];

    /// <summary>Returns false if the queue exists. The settings apply in both cases.</summary>
    /// <param name="settings">They replace the group's values.</param>
    /// <param name="defaults">They replace the defaults. A caller that may not change settings uses an existing queue without them.</param>
    /// <param name="ct">It has no effect after the first change.</param>
    public async Task<bool> RunAsync(
        IEnumerable<KeyValuePair<string, string>> settings, IEnumerable<KeyValuePair<string, string>> defaults, CancellationToken ct)
    {
        caller.Demand(RightTo.UseQueue, group);
        caller.Demand(RightTo.UseQueueOfTopic, topic.Name);
        (Dictionary<string, string> wanted, Dictionary<string, string> fillers) = (Normalize(settings), Normalize(defaults));
        if (Resets.FirstOrDefault(name => !GroupSetting.OfQueues.ContainsKey(name)) is { } unknown)
        {
            throw Unknown(unknown);
        }

        // The settings are read before the queues. Otherwise a deletion between the reads would look like a group with Kafka's defaults.
        GroupName.ThrowIfInvalid(group);
        await broker.Cluster.ReadAsync(isFresh: true);
        ImmutableDictionary<string, string> present = broker.Cluster.Settings.Groups.RowsOf(group);
        IReadOnlyList<QueueStatus> queues = await broker.Queues.ListAsync(group, null, ct);
        bool isFirst = queues.Count == 0;
        bool exists = queues.Any(queue => queue.Topic.Id == topic.Id);
        bool mayAlter = caller.May(RightTo.AlterGroupSettings, group);
        Dictionary<string, string> inForce =
            QueueDefaults.Fill(group, isFirst ? present.SetItem(QueueDefaults.MarkName, QueueDefaults.ServerMark) : present);
        foreach ((string name, string value) in fillers.Where(s => (mayAlter || !exists) && !present.ContainsKey(s.Key) && s.Value != inForce[s.Key]))
        {
            wanted.TryAdd(name, value);
        }
        TopicConfigChange[] changes =
        [
            .. wanted.Where(s => s.Value != ValueOf(s.Key)).Select(s => new TopicConfigChange(s.Key, TopicConfigOperation.Set, s.Value)),
            .. Resets.Except(wanted.Keys).Where(present.ContainsKey).Select(name => new TopicConfigChange(name, TopicConfigOperation.Reset)),
        ];
        if (exists)
        {
            await ChangeAsync(changes, validateOnly: false);
            return false;
        }
        return await caller.AuditAsync(caller.Describe(AuditAction.CreateQueue, group, topic.Name), () => CreateAsync(changes, isFirst, present));

        // An operator's value is stored even if it is the default, because it is a choice.
        string? ValueOf(string name) => mayAlter ? present.GetValueOrDefault(name) : inForce[name];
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

    private Task ChangeAsync(TopicConfigChange[] changes, bool validateOnly) =>
        changes.Length == 0 ? Task.CompletedTask : _settings.ChangeAsync(caller, group, changes, resetsOthers: false, validateOnly);

    private Task StoreAsync(Dictionary<string, string?> rows) => broker.Cluster.ChangeGroupSettingsAsync(group, rows, CancellationToken.None);

    // The settings come first, because they say where the queue begins.
    private async Task<bool> CreateAsync(TopicConfigChange[] changes, bool isFirst, ImmutableDictionary<string, string> before)
    {
        HashSet<string> needed = [.. before.Keys.Intersect(QueueDefaults.RowNames).Except(Resets)];
        needed.UnionWith(changes.Where(change => change.Operation == TopicConfigOperation.Set).Select(change => change.Name));
        if (changes.Length > 0)
        {
            caller.Demand(RightTo.AlterGroupSettings, group);
            await ChangeAsync(changes, validateOnly: true);
        }
        if (isFirst)
        {
            needed.Add(QueueDefaults.MarkName);
            await StoreAsync(new() { [QueueDefaults.MarkName] = QueueDefaults.ServerMark });
        }
        try
        {
            await ChangeAsync(changes, validateOnly: false);
            return await broker.Queues.CreateWithAsync(group, topic.Id, [.. needed.Order(StringComparer.Ordinal)], CancellationToken.None);
        }
        catch (BrokerException e) when (!e.Code.IsRetriable())
        {
            // After a retriable error the queue may exist, so its settings must stay.
            await UndoAsync(changes, isFirst, before);
            throw;
        }
    }

    private async Task UndoAsync(TopicConfigChange[] changes, bool isFirst, ImmutableDictionary<string, string> before)
    {
        // Another request may have created a queue meanwhile, which needs the mark.
        bool isUnused = isFirst && (await broker.Queues.ListAsync(group, null, CancellationToken.None)).Count == 0;
        IEnumerable<string> names = isUnused ? QueueDefaults.RowNames : changes.Select(change => change.Name);
        Dictionary<string, string?> rows = names.ToDictionary(name => name, name => before.GetValueOrDefault(name));
        if (rows.Count > 0)
        {
            await StoreAsync(rows);
        }
    }
}
