using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Topics;

/// <summary>
/// Creates, changes and deletes topics: first in the metadata, then in this process. Changes run one at a time, so that the process never differs
/// from the metadata for longer than one change takes. A change that has started always completes, even if the caller stops waiting.
/// </summary>
internal sealed partial class TopicAdmin(
    IMetadataStore metadata, TopicCatalog catalog, LedPartitions partitions, TopicOptions options, SettingsKeeper settings, Leadership leadership,
    ClusterFollower? cluster, IRandomSource random, TimeProvider clock, BrokerMetrics metrics, BackgroundLoops loops, TopicGate gate,
    Func<IReadOnlyList<Lease>, CancellationToken, Task> checkTaken) : ITopicAdmin, IDisposable
{
    private static readonly TimeSpan CatchUpInterval = TimeSpan.FromSeconds(1);

    private readonly CatalogSync _sync = new(metadata, catalog, partitions, leadership, cluster is not null, metrics, checkTaken);
    private readonly CancellationTokenSource _stop = new();
    private Task _catchingUp = Task.CompletedTask;
    private bool _isUnsure;

    /// <summary>Waits until the partitions of new topics have leaders. Null for a unified server, which leads them at once.</summary>
    public Func<IReadOnlyList<TopicDescription>, Task>? AwaitLeaders { get; init; }

    /// <summary>Makes the API servers read a change. Null for a unified server.</summary>
    public Func<Task>? Announce { get; init; }

    /// <summary>Makes the agents read a change too. Null for a unified server.</summary>
    public Func<Task>? AnnounceToAll { get; init; }

    /// <summary>Places the replicas of new partitions. Null for a unified server.</summary>
    public IReplicaPlacer? Replicas { get; init; }

    /// <summary>Checks the settings of active-active topics.</summary>
    public required RegionRules Regions { get; init; }

    /// <summary>Says whether a topic is a mirror that is not promoted.</summary>
    public Func<TopicId, CancellationToken, Task<bool>> IsMirror { get; set; } = static (_, _) => Task.FromResult(false);

    public Durability DurabilityDefault => Replicas is null ? options.DurabilityDefault : Replicas.IsDefault ? Durability.Quorum : Durability.Object;

    public int FactorDefault => Replicas is { IsDefault: true } ? Replicas.DefaultFactor(cluster!.View) : 1;

    /// <summary>Gets a topic and the call that deletes it, while its partitions are still served.</summary>
    public Func<TopicDescription, Func<Task>, Task>? AroundDeletion { get; set; }

    public TopicDescription CheckNew(string name, int? partitionCount, Durability? durability, TopicConfig config) =>
        CheckNew(name, partitionCount, durability, config, replaced: null);

    /// <summary>Checks that a new topic can have a name, once <paramref name="replaced"/> is gone.</summary>
    public void CheckName(string name, TopicDescription? replaced)
    {
        TopicName.ThrowIfInvalid(name);
        if (replaced is not null && catalog.Find(name)?.Id == replaced.Id)
        {
            return;
        }
        if (catalog.Find(name) is not null)
        {
            throw new BrokerException(BrokerErrorCode.TopicAlreadyExists, $"Topic '{name}' already exists.");
        }
        if (TopicName.IsInternal(name))
        {
            throw new BrokerException(
                BrokerErrorCode.TopicAlreadyExists, $"The name '{name}' is reserved for internal data, which this server keeps in its metadata.");
        }
        ThrowIfSimilar(name, catalog.FindSimilar(name));
    }

    /// <summary>Checks a branch like a new topic, and places its replicas.</summary>
    public List<ReplicaSet>? PlanBranch(TopicDescription topic, TopicDescription? replaced, int? factor)
    {
        CheckNew(topic.Name, topic.Partitions, topic.Durability, topic.Config, replaced);
        return DurabilityRules.Of(topic.Durability).IsReplicated ? Replicas!.BeginPlacing()(topic.Partitions, new ReplicaRequest(factor)) : null;
    }

    /// <summary>Serves a branch whose rows are stored.</summary>
    public Task FinishBranchAsync(TopicDescription topic, TopicDescription? replaced, TopicId? undeleted, int? factor, CancellationToken ct)
    {
        // An older leader of the metadata refuses the argument.
        undeleted = cluster is { HasOlderServers: true } ? null : undeleted;
        return AddAsync(
            topic, replaced, factor, placed => metadata.FinishBranchAsync(topic, replaced?.Id, placed, CancellationToken.None, undeleted), ct);
    }

    /// <summary>Changes a topic with a transaction of the caller, and serves the topic that it returns.</summary>
    public Task ApplyAsync(TopicId id, Func<TopicDescription, Task<TopicDescription>> change, CancellationToken ct) => AnswerAsync(
        ChangeAsync(async () =>
        {
            TopicDescription changed = await change(Require(id));
            _sync.Configure(changed with { Partitions = Require(id).Partitions });
            await _sync.OpenAsync(changed);
            return changed;
        }),
        ct);

    /// <summary>Changes a topic's splits with a transaction of the caller. Then it makes all servers read the topic.</summary>
    public Task<TopicDescription> ChangeSplitsAsync(TopicId id, Func<TopicDescription, Task<TopicDescription>> change, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => AnnouncedAsync(
            ChangeAsync(async () =>
            {
                TopicDescription changed = await change(Require(id));
                await _sync.OpenAsync(changed);
                return changed;
            }),
            AnnounceToAll).WaitAsync(ct));

    /// <summary>Checks a new topic, lets the caller store it with its replicas, and serves it in place of <paramref name="replaced"/>.</summary>
    public Task AddAsync(
        TopicDescription topic, TopicDescription? replaced, int? factor, Func<List<ReplicaSet>?, Task> store, CancellationToken ct) => AnswerAsync(
        LedAsync(ChangeAsync(async () =>
        {
            List<ReplicaSet>? placed = PlanBranch(topic, replaced, factor);
            await (replaced is null ? FinishAsync() : RemoveAsync(Require(replaced.Id), FinishAsync));
            await ReadOwnSettingsAsync();
            await _sync.OpenAsync(topic);
            return topic;

            Task FinishAsync() => store(placed);
        })),
        ct);

    /// <summary>Checks a new topic that may take the place of another.</summary>
    public TopicDescription CheckNew(string name, int? partitionCount, Durability? durability, TopicConfig config, TopicDescription? replaced)
    {
        CheckName(name, replaced);
        int count = partitionCount ?? settings.Current.PartitionsDefault ?? options.PartitionsDefault;
        ThrowIfTooMany(count, count - (replaced?.Partitions ?? 0));
        TopicDescription topic = new(default, name, count, durability ?? DurabilityDefault, Claim(Regions.CheckNew(config)), default);
        DurabilityRules rules = DurabilityRules.Of(topic.Durability);
        if (Replicas is null && rules.IsReplicated)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidConfig,
                "Durability 'quorum' needs a cluster, or a fleet with Cluster:HoldsReplicas. On a single server, use 'local' or 'object'.");
        }
        return cluster is not null && rules.UsesNodeLog
            ? throw new BrokerException(
                BrokerErrorCode.InvalidConfig,
                "Durability 'local' needs a single server (Mode=Unified), because other servers cannot take over its node log. Use 'object'.")
            : topic;
    }

    public Task DeleteAsync(TopicId topic, CancellationToken ct)
    {
        return AroundDeletion is { } around && catalog.Find(topic) is { } present
            ? around(present, () => RunAsync(CancellationToken.None)).WaitAsync(ct)
            : RunAsync(ct);

        Task RunAsync(CancellationToken waiting) =>
            AnswerAsync(ChangeAsync(RemoveWithQueuesAsync), waiting);

        async Task<bool> RemoveWithQueuesAsync()
        {
            await RemoveAsync(Require(topic), () => metadata.DeleteTopicAsync(topic, CancellationToken.None));
            await ReadOwnSettingsAsync();
            return true;
        }
    }

    public Task<TopicDescription> SetConfigAsync(TopicId topic, TopicConfig config, CancellationToken ct) =>
        ChangeForUserAsync(topic, _ => config, ct);

    public Task<TopicDescription> ChangeConfigAsync(TopicId topic, IReadOnlyList<TopicConfigChange> changes, CancellationToken ct) =>
        ChangeForUserAsync(topic, present => present.Apply(changes), ct);

    public async Task CheckConfigAsync(TopicId topic, TopicConfig config, CancellationToken ct)
    {
        TopicDescription present = Require(topic);
        if (await IsMirror(topic, ct))
        {
            FollowedSettings.RequireSame(present.Name, present.Config, config);
        }
        Claim(Regions.CheckChange(present.Config, config));
    }

    public int CheckFactor(int factor) => Replicas?.CheckFactor(cluster!.View, factor) ?? factor;

    /// <summary>Gives a mirror the settings of its source.</summary>
    public Task FollowConfigAsync(TopicId mirror, IReadOnlyDictionary<string, string>? source, CancellationToken ct) =>
        catalog.Find(mirror) is { } local && FollowedSettings.Compare(local.Config, source) is [_, ..] changes
            ? ChangeConfigAsync(mirror, present => present.Apply(changes), ct)
            : Task.CompletedTask;

    public void CheckAddedPartitions(TopicId topic, int partitions) => CheckAdded(RequireUnsplit(topic), partitions);

    public Task<TopicDescription> AddPartitionsAsync(TopicId topic, int partitions, CancellationToken ct) =>
        AnswerAsync(LedAsync(ChangeAsync(() => StoreAddedAsync(topic, partitions, lists: null))), ct);

    public async Task AddPartitionsAsync(TopicId topic, int partitions, IReadOnlyList<IReadOnlyList<int>>? lists, bool dryRun, CancellationToken ct)
    {
        if (dryRun)
        {
            PlanAdded(RequireUnsplit(topic), partitions, lists);
            return;
        }
        await AnswerAsync(LedAsync(ChangeAsync(() => StoreAddedAsync(topic, partitions, lists))), ct);
    }

    /// <summary>Stops retrying to read the metadata.</summary>
    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    private static void ThrowIfSimilar(string name, string? similar)
    {
        if (similar is not null)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidTopic,
                $"Topic '{name}' collides with topic '{similar}': names must differ in more than '.' and '_'.");
        }
    }

    private TopicConfig Claim(TopicConfig config) => cluster?.Scope.Claim(config) ?? config;

    private async Task<bool> RemoveAsync(TopicDescription present, Func<Task> delete)
    {
        partitions.SetBeingDeleted(present, true);
        try
        {
            await delete();
        }
        catch
        {
            partitions.SetBeingDeleted(present, false);
            throw;
        }
        _sync.Remove(present);
        return true;
    }

    /// <summary>Checks new partitions, and places their replicas.</summary>
    public List<ReplicaSet>? PlanAdded(TopicDescription topic, int count, IReadOnlyList<IReadOnlyList<int>>? lists)
    {
        CheckAdded(topic, count);
        return DurabilityRules.Of(topic.Durability).IsReplicated ? Replicas!.PlaceAdded(topic.Id, count - topic.Partitions, lists) : null;
    }

    private async Task<TopicDescription> StoreAddedAsync(TopicId topic, int count, IReadOnlyList<IReadOnlyList<int>>? lists)
    {
        TopicDescription present = RequireUnsplit(topic);
        await (PlanAdded(present, count, lists) is { } placed
            ? metadata.AddQuorumPartitionsAsync(topic, count, placed, CancellationToken.None)
            : metadata.AddPartitionsAsync(topic, count, CancellationToken.None));
        TopicDescription changed = present with { Partitions = count };
        await _sync.OpenAsync(changed);
        return changed;
    }

    private async Task<TopicDescription> ChangeForUserAsync(TopicId id, Func<TopicConfig, TopicConfig> change, CancellationToken ct)
    {
        string? mirror = await IsMirror(id, ct) ? Require(id).Name : null;
        return await ChangeConfigAsync(id, stored => mirror is null ? SealClaims.Merge(stored, change(stored)) : ChangeMirror(mirror, stored), ct);

        // A late claim of the region that this topic now follows would seal it after its own promotion.
        TopicConfig ChangeMirror(string name, TopicConfig stored)
        {
            TopicConfig asked = FollowedSettings.RequireSame(name, stored, change(stored));
            TopicConfig merged = SealClaims.Merge(stored, asked);
            return merged.IsSealed && !asked.IsSealed
                ? throw new BrokerException(BrokerErrorCode.InvalidConfig, $"'{name}' is a mirror, so no other mirror can seal it.")
                : merged;
        }
    }

    private Task<TopicDescription> ChangeConfigAsync(TopicId id, Func<TopicConfig, TopicConfig> change, CancellationToken ct) => AnswerAsync(
        ChangeAsync(async () =>
        {
            TopicDescription present = Require(id);

            // The metadata applies the change: another server may have changed other settings a moment ago.
            TopicConfig config = await metadata.ChangeTopicConfigAsync(
                id, stored => Claim(Regions.CheckChange(stored, change(stored))), CancellationToken.None);
            TopicDescription changed = present with { Config = config };
            _sync.Configure(changed);
            return changed;
        }),
        ct);

    // The change completes even if the caller stops waiting.
    private Task<T> AnswerAsync<T>(Task<T> change, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => AnnouncedAsync(change, Announce).WaitAsync(ct));

    private static async Task<T> AnnouncedAsync<T>(Task<T> change, Func<Task>? announce)
    {
        T result = await change;
        await (announce?.Invoke() ?? Task.CompletedTask);
        return result;
    }

    private async Task<TopicDescription> LedAsync(Task<TopicDescription> change)
    {
        TopicDescription topic = await change;
        await (AwaitLeaders?.Invoke([topic]) ?? Task.CompletedTask);
        return topic;
    }

    // A change that timed out may still have taken effect, wholly or in part. Until the metadata has been read again, the served topics may be
    // outdated.
    private async Task<T> ChangeAsync<T>(Func<Task<T>> change)
    {
        await gate.EnterAsync();
        try
        {
            await CatchUpIfUnsureAsync(CancellationToken.None);
            T result = await change();
            await (cluster?.ReadOwnChangeAsync() ?? Task.CompletedTask);
            return result;
        }
        catch (IOException) when (cluster is null)
        {
            _isUnsure = true;
            if (_catchingUp.IsCompleted && !_stop.IsCancellationRequested)
            {
                _catchingUp = loops.RunAsync(BackgroundLoop.TopicReload, RepeatCatchUpAsync, _stop.Token);
            }
            throw;
        }
        finally
        {
            gate.Leave();
        }
    }

    // The settings of queues come and go with their topics. In a cluster, the view has both.
    private Task ReadOwnSettingsAsync() =>
        cluster is null && settings.Current.QueueResets is not null ? settings.ReadAsync(CancellationToken.None) : Task.CompletedTask;

    private async Task CatchUpIfUnsureAsync(CancellationToken ct)
    {
        if (_isUnsure)
        {
            await ReadOwnSettingsAsync();
            await _sync.CatchUpAsync(ct);
            _isUnsure = false;
        }
    }

    private async Task RepeatCatchUpAsync(CancellationToken ct)
    {
        while (_isUnsure)
        {
            await Task.Delay(CatchUpInterval, clock, ct);
            await gate.ExclusivelyAsync(() => CatchUpIfUnsureAsync(ct));
        }
    }

    private void CheckAdded(TopicDescription topic, int count)
    {
        int present = topic.Partitions;
        if (topic.Config.Merge != MergeKind.None)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidPartitions, $"Topic '{topic.Name}' is active-active, so it gets no new partitions. Its keys would move.");
        }
        if (count <= present)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidPartitions,
                $"Topic '{topic.Name}' has {present} partitions. The number can only grow, so it cannot become {count}.");
        }
        ThrowIfTooMany(count, count - present);
    }

    private TopicDescription Require(TopicId id) =>
        catalog.Find(id) ?? throw new BrokerException(BrokerErrorCode.UnknownTopic, $"There is no topic {id}.");

    private TopicDescription RequireUnsplit(TopicId id) => Require(id) is { Splits: null } topic ? topic : throw SplitRules.RefuseGrowth();

    private void ThrowIfTooMany(int partitionsOfTopic, int added, int planned = 0)
    {
        if (partitionsOfTopic < 1 || partitionsOfTopic > options.PartitionsPerTopicMax)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidPartitions,
                $"A topic can have 1 to {Math.Min(options.PartitionsPerTopicMax, options.PartitionsMax)} partitions, not {partitionsOfTopic}.");
        }
        int present = catalog.PartitionCount + planned;
        if (present + (long)added > options.PartitionsMax)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidPartitions,
                $"The server has {present} of at most {options.PartitionsMax} partitions, too many to add {added}. Delete topics, or raise "
                + "Topics:PartitionsMax. In a small process, more memory raises it.");
        }
    }
}
