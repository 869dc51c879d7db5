using System.Text.Json.Nodes;
using StreamHouse.ApplyFiles;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Applying.Plans;
using StreamHouse.Hosting.Applying.Reading;
using StreamHouse.Hosting.Applying.Remembering;
using StreamHouse.Services.Inspection;
using StreamHouse.Services.Replicas;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Hosting.Applying.Sections;

/// <summary>Topics with their partitions, replicas and settings.</summary>
internal sealed class TopicSection() : ListSection<WantedTopic>("topics", "name", "partitions", "durability", "replicationFactor", "settings")
{
    private const string Kind = "topic";

    // Promotions, restores and servers set these. They describe a moment or a place, so an export leaves them out.
    private static readonly string[] OfServer =
        [TopicConfig.AgentGroupName, TopicConfig.SealedName, "streamhouse.sealed.by", TopicConfig.CleanupPausedName];

    private static readonly string[] NeverPruned =
        [.. OfServer, TopicConfig.PartitionerName, TopicConfig.MergeName, TopicConfig.RegionsName, QueueRules.TakesDeadLettersName];

    public static Durability? ReadDurability(Entry entry) => entry["durability"]?.Choice([Durability.Local, Durability.Quorum, Durability.Object]);

    /// <summary>Leaves out the default, so that an export fits other kinds of servers.</summary>
    public static string? ExportDurability(Plan plan, Durability? durability) =>
        durability is { } own && own != plan.Broker.TopicAdmin.DurabilityDefault ? FieldValues.WordOf(own) : null;

    /// <summary>Returns null for a durability that this kind of server lacks, so that one file serves production and a developer's server.</summary>
    public static Durability? Fit(Plan plan, Entry entry, string what, Durability? durability)
    {
        Durability lacking = plan.Broker.Cluster.View is null ? Durability.Quorum : Durability.Local;
        if (durability != lacking)
        {
            return durability;
        }
        string cause = lacking == Durability.Quorum ? "A single server has no replicas" : "Only a single server has the durability local";
        plan.Warn(Place.Of(entry, "durability"), $"{cause}, so the {what} has the default durability.");
        return null;
    }

    public override async Task PlanAsync(Plan plan, Place section)
    {
        List<(Entry, WantedTopic)> missing = [];
        foreach ((Entry entry, WantedTopic declared) in EntriesOf(plan))
        {
            WantedTopic wanted = declared with { Durability = Fit(plan, entry, NameOf(declared), declared.Durability) };
            plan.DeclaredTopics.Add(wanted.Name);
            if (wanted.Config[QueueRules.TakesDeadLettersName] == "true")
            {
                plan.DeadLetterTopics.Add(wanted.Name);
            }
            await plan.TryAsync(Place.Of(entry), async _ =>
            {
                plan.Caller.Demand(RightTo.DescribeTopic, wanted.Name);
                if (plan.Broker.Topics.Find(wanted.Name) is not { } present)
                {
                    missing.Add((entry, FitFactor(plan, entry, wanted, plan.Broker.TopicAdmin.DurabilityDefault)));
                    return;
                }
                await CompareAsync(plan, entry, FitFactor(plan, entry, wanted, present.Durability), present);
            });
        }
        await PlanNewAsync(plan, missing);
    }

    public override async Task PruneAsync(Plan plan, Place section)
    {
        IEnumerable<string> mirrors = (await plan.ReadMirrorsAsync()).Select(mirror => mirror.Topic);
        List<TopicDescription> unwanted = [.. List(plan, except: [.. plan.DeclaredTopics, .. plan.UsedTopics, .. mirrors])];
        unwanted.RemoveAll(topic => BelongsToApplication(topic) || !plan.MayPrune(section, Claim.OfTopic(topic), $"topic '{topic.Name}'"));
        await KeepDeadLettersAsync(plan, unwanted);
        foreach (TopicDescription topic in unwanted)
        {
            plan.Caller.Demand(RightTo.DeleteTopic, topic.Name);
            plan.Changes.Add(new Change(section, Verb.Delete, Kind, topic.Name, "", () => plan.Checked.DeleteTopicAsync(topic, plan.Cancellation))
            {
                Loss = await Losses.OfDeletionAsync(plan, topic),
                Pruned = [Claim.OfTopic(topic), .. topic.Config.Overrides.Keys.Select(name => Claim.OfTopicSetting(topic, name))],
            });
        }
    }

    public override IEnumerable<string> ListClaims(Plan plan)
    {
        List<string> claims = [];
        foreach ((_, WantedTopic wanted) in Entries)
        {
            if (plan.Broker.Topics.Find(wanted.Name) is not { } topic)
            {
                continue;
            }
            bool mayCreate = plan.Caller.May(RightTo.CreateTopic, topic.Name);
            if (mayCreate || plan.Caller.May(RightTo.DeleteTopic, topic.Name))
            {
                claims.Add(Claim.OfTopic(topic));
            }
            if (mayCreate || plan.Caller.May(RightTo.AlterTopicSettings, topic.Name))
            {
                claims.AddRange(wanted.Config.Overrides.Keys.Select(name => Claim.OfTopicSetting(topic, name)));
            }
        }
        return claims;
    }

    public override async Task<JsonNode?> ExportAsync(Plan plan)
    {
        IEnumerable<MirrorInfo> mirrors = (await plan.ReadMirrorsAsync()).Where(mirror => mirror.State != MirroringState.Promoted);
        return new JsonArray([.. List(plan, except: [.. mirrors.Select(mirror => mirror.Topic)]).Select(topic => Export(plan, topic))]);
    }

    protected override WantedTopic Read(Entry entry, Mistakes mistakes)
    {
        Dictionary<string, string> settings = mistakes.ReadAll(entry["settings"].Members(), ReadSetting);
        return new WantedTopic(
            entry.Require("name").Name(TopicName.ThrowIfInvalid), entry["partitions"]?.Count(), ReadDurability(entry), TopicConfig.Parse(settings),
            new ReplicaRequest(entry["replicationFactor"]?.Count(PartitionReplicas.FactorMax)));
    }

    protected override string NameOf(WantedTopic wanted) => $"topic '{wanted.Name}'";

    private static string ReadSetting(Field field)
    {
        TopicSetting setting = TopicSettings.Require(field.Key);
        return setting.Parse(field.Setting(setting.Kind));
    }

    private static IEnumerable<TopicDescription> List(Plan plan, HashSet<string> except) => plan.Broker.Topics.List()
        .Where(topic => !topic.Name.StartsWith("__", StringComparison.Ordinal) && !TopicName.IsInternal(topic.Name))
        .Where(topic => !except.Contains(topic.Name) && plan.Caller.May(RightTo.DescribeTopic, topic.Name))
        .OrderBy(topic => topic.Name, StringComparer.Ordinal);

    // Outboxes and handlers create these topics by themselves, and only an export brings them into a file. An outbox stops without its position.
    private static bool BelongsToApplication(TopicDescription topic) => topic.Name.EndsWith(".dead-letters", StringComparison.Ordinal)
        || (topic.Name.EndsWith(".outbox", StringComparison.Ordinal) && topic.Config.CleanupPolicy == CleanupPolicy.Compact);

    private static async Task KeepDeadLettersAsync(Plan plan, List<TopicDescription> unwanted)
    {
        // A topic that is kept can have a queue too.
        for (bool hasKept = true; hasKept && unwanted.Count > 0;)
        {
            HashSet<TopicId> leaving = [.. unwanted.Select(topic => topic.Id)];
            IEnumerable<QueueStatus> staying = (await plan.ReadOtherQueuesAsync()).Where(queue => !leaving.Contains(queue.Topic.Id));
            HashSet<string?> needed = [.. staying.Select(DeadLettersOf)];
            hasKept = unwanted.RemoveAll(topic => needed.Contains(topic.Name)) > 0;
        }

        string? DeadLettersOf(QueueStatus queue) => plan.Broker.Cluster.Settings.Groups.Of(queue.Group).GetValueOrDefault(QueueRules.DeadLettersName);
    }

    private static JsonObject Export(Plan plan, TopicDescription topic)
    {
        bool hasSettings = plan.MayExport(RightTo.DescribeTopicSettings, topic.Name, $"settings of the topic '{topic.Name}'");
        return Shown.Entry(
            ("name", topic.Name),
            ("partitions", topic.Partitions),
            ("durability", ExportDurability(plan, topic.Durability)),
            ("replicationFactor", plan.Broker.FactorOf(topic)),
            ("settings", hasSettings ? Shown.Settings(topic.Config.Overrides.RemoveRange(OfServer)) : null));
    }

    // If the server chooses the durability, the factor holds only where that one has replicas.
    private static WantedTopic FitFactor(Plan plan, Entry entry, WantedTopic wanted, Durability chosen)
    {
        if (wanted is not { Durability: null, Replicas.Factor: not null } || chosen == Durability.Quorum)
        {
            return wanted;
        }
        plan.Warn(
            Place.Of(entry, "replicationFactor"),
            $"The factor is ignored, because '{wanted.Name}' has the durability {FieldValues.WordOf(chosen)} here, and so no replicas.");
        return wanted with { Replicas = default };
    }

    // One check of all topics finds colliding names, and too many partitions in total.
    private static async Task PlanNewAsync(Plan plan, List<(Entry Entry, WantedTopic Wanted)> missing)
    {
        IReadOnlyList<Task<CreatedTopic>> checks = plan.Checked.CreateTopics(missing.Select(pair => pair.Wanted), dryRun: true, plan.Cancellation);
        List<WantedTopic> valid = [];
        Lazy<IReadOnlyList<Task<CreatedTopic>>> creations = new(() => plan.Checked.CreateTopics(valid, dryRun: false, plan.Cancellation));
        foreach (((Entry entry, WantedTopic wanted), Task<CreatedTopic> check) in missing.Zip(checks))
        {
            await plan.TryAsync(Place.Of(entry), async place =>
            {
                if (!AllowsFactor(plan, entry, wanted, (await check).Topic))
                {
                    return;
                }
                int index = valid.Count;
                valid.Add(wanted);
                plan.Changes.Add(new Change(place, Verb.Create, Kind, wanted.Name, Describe(wanted), () => creations.Value[index])
                {
                    Batch = creations,
                });
            });
        }
    }

    private static string Describe(WantedTopic wanted) => Shown.List(
        wanted.Partitions is { } count ? $"partitions {count}" : null,
        wanted.Durability is { } durability ? $"durability {FieldValues.WordOf(durability)}" : null,
        wanted.Replicas.Factor is { } factor ? $"replicationFactor {factor}" : null,
        Shown.Values(wanted.Config.Overrides));

    private static bool AllowsFactor(Plan plan, Entry entry, WantedTopic wanted, TopicDescription topic)
    {
        if (wanted.Replicas.Factor is null || topic.Durability == Durability.Quorum)
        {
            return true;
        }
        plan.Refuse(Place.Of(entry, "replicationFactor"), $"{ReplicaScope.HasNoReplicas(topic)} Leave out the factor.");
        return false;
    }

    private static async Task CompareAsync(Plan plan, Entry entry, WantedTopic wanted, TopicDescription present)
    {
        if (wanted.Durability is { } durability && durability != present.Durability)
        {
            string own = FieldValues.WordOf(present.Durability);
            plan.Refuse(Place.Of(entry, "durability"), $"Topic '{present.Name}' has the durability {own}, which cannot be changed.");
        }
        if (wanted.Partitions is { } count && count != present.Partitions)
        {
            await plan.TryAsync(Place.Of(entry, "partitions"), place => PlanPartitionsAsync(plan, place, present, count));
        }
        if (wanted.Config.Overrides.Count > 0 || plan.Prunes)
        {
            await plan.TryAsync(Place.Of(entry, "settings"), place => PlanSettingsAsync(plan, place, present, wanted.Config));
        }
        if (AllowsFactor(plan, entry, wanted, present) && wanted.Replicas.Factor is { } factor)
        {
            await plan.TryAsync(Place.Of(entry, "replicationFactor"), place => PlanFactorAsync(plan, place, present, factor));
        }
    }

    private static async Task PlanPartitionsAsync(Plan plan, Place place, TopicDescription topic, int count)
    {
        // A topic can split by itself. That must not break a pipeline.
        if (topic.Splits is not null && count < topic.Partitions)
        {
            plan.Warn(place, $"Topic '{topic.Name}' was split, and keeps its {topic.Partitions} partitions.");
            return;
        }
        if (await IsMirrorAsync(plan, topic))
        {
            plan.Refuse(place, $"'{topic.Name}' is a mirror, and has the {topic.Partitions} partitions of its source.");
            return;
        }
        await plan.Checked.AddPartitionsAsync(topic, count, lists: null, dryRun: true, plan.Cancellation);
        plan.Changes.Add(new Change(
            place, Verb.Alter, Kind, topic.Name, $"partitions {topic.Partitions} -> {count}, which moves keys",
            () => plan.Checked.AddPartitionsAsync(topic, count, plan.Cancellation))
        {
            Loss = await Losses.OfPartitionsAsync(plan, topic),
        });
    }

    private static async Task<bool> IsMirrorAsync(Plan plan, TopicDescription topic) =>
        (await plan.ReadMirrorsAsync()).Any(mirror => mirror.Topic == topic.Name && mirror.State != MirroringState.Promoted);

    private static async Task PlanSettingsAsync(Plan plan, Place place, TopicDescription topic, TopicConfig wanted)
    {
        plan.Caller.Demand(RightTo.DescribeTopicSettings, topic.Name);
        string[] kept = topic.Config.Merge == MergeKind.None ? NeverPruned : [.. NeverPruned, "cleanup.policy"];
        SortedDictionary<string, string?> values = Shown.Difference(
            topic.Config.Overrides, wanted.Overrides,
            name => !kept.Contains(name) && plan.MayPrune(place, Claim.OfTopicSetting(topic, name), $"setting {name} of '{topic.Name}'"));
        if (values.Count == 0)
        {
            return;
        }
        TopicConfigChange[] changes = [.. values.Select(value => ChangeOf(value.Key, value.Value))];
        TopicConfig after = topic.Config.Apply(changes);
        await plan.Checked.CheckConfigAsync(topic, after, plan.Cancellation);
        plan.Changes.Add(new Change(
            place, Verb.Alter, Kind, topic.Name, Shown.Changes(topic.Config.Overrides, values),
            () => plan.Checked.AlterTopicAsync(topic, partitions: null, changes, plan.Cancellation))
        {
            Loss = await Losses.OfSettingsAsync(plan, topic, after),
            Pruned = [.. values.Where(value => value.Value is null).Select(value => Claim.OfTopicSetting(topic, value.Key))],
        });
    }

    private static TopicConfigChange ChangeOf(string name, string? value) =>
        value is null ? new(name, TopicConfigOperation.Reset) : new(name, TopicConfigOperation.Set, value);

    private static Task PlanFactorAsync(Plan plan, Place place, TopicDescription topic, int factor)
    {
        int? before = plan.Broker.FactorOf(topic);
        int after = factor == before ? factor : plan.Broker.TopicAdmin.CheckFactor(factor);
        if (after != before)
        {
            plan.Caller.Demand(RightTo.ChangeReplicas);
            plan.Changes.Add(new Change(
                place, Verb.Alter, Kind, topic.Name, $"replicationFactor {before} -> {after}",
                () => plan.Checked.Replicas.SetFactorAsync(topic, factor, plan.Cancellation))
            {
                Loss = after < before ? $"This deletes replicas of {topic.Name}, so its records survive fewer lost disks." : null,
            });
        }
        return Task.CompletedTask;
    }
}
