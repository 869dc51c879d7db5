using System.Text.Json.Nodes;
using StreamHouse.ApplyFiles;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Applying.Plans;
using StreamHouse.Hosting.Applying.Reading;
using StreamHouse.Hosting.Applying.Remembering;
using StreamHouse.Services.Queues;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Hosting.Applying.Sections;

/// <summary>A queue. It shares its settings with the other entries of its group.</summary>
internal sealed record WantedQueue(string Topic, string Group, IReadOnlyDictionary<string, string> Settings);

/// <summary>Work queues. Their settings are never pruned, because workers store some too, and rely on them.</summary>
internal sealed class QueueSection() : ListSection<WantedQueue>("queues", "topic", "group", "settings")
{
    private const string Kind = "queue";

    private readonly Dictionary<string, Dictionary<string, string>> _settingsOfGroups = [];

    public override async Task PlanAsync(Plan plan, Place section)
    {
        foreach ((Entry entry, WantedQueue wanted) in EntriesOf(plan))
        {
            string? deadLetters = wanted.Settings.GetValueOrDefault(QueueRules.DeadLettersName)
                ?? SettingsOf(plan, wanted.Group).GetValueOrDefault(QueueRules.DeadLettersName);
            plan.PlannedQueues.Add((wanted.Topic, wanted.Group));
            plan.UsedTopics.UnionWith([wanted.Topic, deadLetters ?? wanted.Topic]);
            await plan.TryAsync(Place.Of(entry), place => CompareAsync(plan, place, wanted));
        }
    }

    public override async Task PruneAsync(Plan plan, Place section)
    {
        IEnumerable<(string, string)> wanted = Entries.Select(pair => (pair.Wanted.Topic, pair.Wanted.Group));
        foreach (QueueStatus queue in (await Queues(plan).ListAsync(null, null, plan.Cancellation)).ExceptBy(wanted, q => (q.Topic.Name, q.Group)))
        {
            string claim = Claim.OfQueue(queue.Topic, queue.Group);
            if (!plan.MayPrune(section, claim, $"queue '{queue.Topic.Name}/{queue.Group}'"))
            {
                continue;
            }
            plan.Caller.Demand(RightTo.DeleteQueue, queue.Group);
            plan.Caller.Demand(RightTo.DeleteQueueOfTopic, queue.Topic.Name);
            plan.PlannedQueues.Add((queue.Topic.Name, queue.Group));
            string open = Losses.Records(queue.Counts.Lag() + queue.Counts.Dead);
            plan.Changes.Add(new Change(
                section, Verb.Delete, Kind, $"{queue.Topic.Name}/{queue.Group}", "",
                () => Queues(plan).DeleteAsync(queue.Group, queue.Topic, plan.Cancellation))
            {
                Loss = $"This forgets the progress of {queue.Group} in {queue.Topic.Name}, with {open} unfinished or dead.",
                Pruned = [claim],
            });
        }
    }

    public override IEnumerable<string> ListClaims(Plan plan) =>
        from pair in Entries
        where plan.Caller.May(RightTo.UseQueue, pair.Wanted.Group) && plan.Caller.May(RightTo.UseQueueOfTopic, pair.Wanted.Topic)
        let topic = plan.Broker.Topics.Find(pair.Wanted.Topic)
        where topic is not null
        select Claim.OfQueue(topic, pair.Wanted.Group);

    public override async Task<JsonNode?> ExportAsync(Plan plan) =>
        new JsonArray([.. (await Queues(plan).ListAsync(null, null, plan.Cancellation)).Select(queue => Export(plan, queue))]);

    protected override WantedQueue Read(Entry entry, Mistakes mistakes)
    {
        string group = entry.Require("group").Name(GroupName.ThrowIfInvalid);
        _settingsOfGroups.TryAdd(group, []);
        Dictionary<string, string> shared = _settingsOfGroups[group];
        foreach ((string name, string value) in mistakes.ReadAll(entry["settings"].Members(), field => ReadSetting(field, shared)))
        {
            shared[name] = value;
        }
        return new WantedQueue(entry.Require("topic").Name(TopicName.ThrowIfInvalid), group, shared);
    }

    protected override string NameOf(WantedQueue wanted) => $"queue '{wanted.Topic}/{wanted.Group}'";

    private static CheckedQueues Queues(Plan plan) => new(plan.Broker, plan.Caller);

    private static IReadOnlyDictionary<string, string> SettingsOf(Plan plan, string group) => plan.Broker.Cluster.Settings.Groups.Of(group);

    private static string ReadSetting(Field field, Dictionary<string, string> earlier)
    {
        GroupSetting setting = GroupSetting.OfQueues.GetValueOrDefault(field.Key) ?? throw field.Unknown(GroupSetting.OfQueues.Keys);
        string given = field.Setting(setting.Type).Trim();
        string value = setting.Normalize(given) ?? throw field.Refuse($"must be {setting.Accepts}.{Spelling.AdviseCase(given, setting.Normalize)}");
        return earlier.GetValueOrDefault(field.Key, value) == value ? value
            : throw field.Refuse("has another value in an earlier queue of this group. The queues of a group share their settings.");
    }

    private static JsonObject Export(Plan plan, QueueStatus queue)
    {
        bool hasSettings = plan.MayExport(RightTo.DescribeGroupSettings, queue.Group, $"settings of the queue '{queue.Topic.Name}/{queue.Group}'");
        JsonObject settings = Shown.Settings(SettingsOf(plan, queue.Group).Where(setting => GroupSetting.OfQueues.ContainsKey(setting.Key)));
        return Shown.Entry(("topic", queue.Topic.Name), ("group", queue.Group), ("settings", hasSettings ? settings : null));
    }

    private static async Task CompareAsync(Plan plan, Place place, WantedQueue wanted)
    {
        plan.Caller.Demand(RightTo.DescribeQueue, wanted.Group);
        plan.Caller.Demand(RightTo.DescribeQueueOfTopic, wanted.Topic);
        if (wanted.Settings.Count > 0)
        {
            plan.Caller.Demand(RightTo.DescribeGroupSettings, wanted.Group);
        }
        bool isPlanned = plan.DeclaredTopics.Contains(wanted.Topic) || plan.NewPatterns.Exists(matches => matches(wanted.Topic));
        TopicDescription? topic = isPlanned ? plan.Broker.Topics.Find(wanted.Topic) : RequireTopic(plan, wanted.Topic);
        bool exists = topic is not null && (await Queues(plan).ListAsync(wanted.Group, topic.Id, plan.Cancellation)).Count > 0;
        IReadOnlyDictionary<string, string> present = SettingsOf(plan, wanted.Group);
        SortedDictionary<string, string?> changes = Shown.Difference(present, wanted.Settings);
        CheckDeadLetters(plan, place, wanted, changes.GetValueOrDefault(QueueRules.DeadLettersName));
        if (changes.Count > 0)
        {
            plan.Caller.Demand(RightTo.AlterGroupSettings, wanted.Group);
        }
        else if (exists)
        {
            return;
        }
        plan.Caller.Demand(RightTo.UseQueue, wanted.Group);
        plan.Caller.Demand(RightTo.UseQueueOfTopic, wanted.Topic);
        if (!exists && await HasOffsetsAsync(plan, wanted.Group))
        {
            plan.Refuse(place, $"'{wanted.Group}' is a consumer group, so a queue cannot use it. Choose another group.");
            return;
        }
        plan.Changes.Add(new Change(
            place, exists ? Verb.Alter : Verb.Create, Kind, $"{wanted.Topic}/{wanted.Group}",
            exists ? Shown.Changes(present, changes) : Shown.Values(wanted.Settings), () => CreateAsync(plan, wanted))
        {
            Loss = await Losses.OfDelayAsync(plan, wanted.Group, present, changes),
        });
    }

    private static void CheckDeadLetters(Plan plan, Place place, WantedQueue wanted, string? name)
    {
        if (name == QueueDefaults.DeadLettersOf(wanted.Group) && (name == wanted.Topic || plan.Broker.Topics.Find(name) is null))
        {
            // The server creates a group's own topic of letters, and the group may work on it too.
            return;
        }
        if (name == wanted.Topic)
        {
            plan.Refuse(place, $"Topic '{name}' cannot take its own dead letters. Change {QueueRules.DeadLettersName}.");
        }
        else if (name is { Length: > 0 } && !plan.DeadLetterTopics.Contains(name)
            && plan.Broker.Topics.Find(name)?.Config[QueueRules.TakesDeadLettersName] != "true")
        {
            // A worker or another file may still create it.
            plan.Warn(place, $"Dead letters wait until the topic '{name}' exists with {QueueRules.TakesDeadLettersName}=true.");
        }
    }

    private static async Task<bool> HasOffsetsAsync(Plan plan, string group)
    {
        try
        {
            return (await plan.Broker.Groups.FetchOffsetsAsync(group, partitions: null, plan.Cancellation)).Count > 0;
        }
        catch (BrokerException)
        {
            // Another server may coordinate the group. The creation checks it again.
            return false;
        }
    }

    private static TopicDescription RequireTopic(Plan plan, string name) => plan.Broker.Topics.Find(name)
        ?? throw new BrokerException(BrokerErrorCode.UnknownTopic, $"The queue's topic '{name}' does not exist. Declare it under 'topics'.");

    private static async Task CreateAsync(Plan plan, WantedQueue wanted)
    {
        await plan.Broker.LearnAsync(wanted.Topic);
        QueueCreation creation = new(plan.Broker, plan.Caller, wanted.Group, RequireTopic(plan, wanted.Topic));
        await creation.RunAsync(wanted.Settings, defaults: [], plan.Cancellation);
    }
}
