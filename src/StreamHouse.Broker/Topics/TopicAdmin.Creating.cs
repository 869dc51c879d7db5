using StreamHouse.Broker.Async;
using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Topics;

// Creates the topics of one request in one turn, with one announcement.
internal sealed partial class TopicAdmin
{
    /// <summary>This many writes share a commit. More would delay the renewal of the session, which queues behind them.</summary>
    private const int WritesInFlightMax = 32;

    public async Task<TopicDescription> CreateAsync(
        string name, int? partitionCount, Durability? durability, TopicConfig config, CancellationToken ct) =>
        (await CreateAsync(name, partitionCount, durability, config, replicas: default, dryRun: false, ct)).Topic;

    public Task<CreatedTopic> CreateAsync(
        string name, int? partitionCount, Durability? durability, TopicConfig config, ReplicaRequest replicas, bool dryRun, CancellationToken ct) =>
        CreateAll([new(name, partitionCount, durability, config, replicas)], dryRun, ct)[0];

    public IReadOnlyList<Task<CreatedTopic>> CreateAll(IReadOnlyList<WantedTopic> topics, bool dryRun, CancellationToken ct)
    {
        List<Creation> creations = [.. topics.Select(topic => new Creation(topic))];
        Task all = RunAsync(creations, dryRun, ct);
        return creations.ConvertAll(async creation =>
        {
            try
            {
                await all;
            }
            catch (BrokerException) when (creation.IsServed || creation.Refusal is not null)
            {
                // The metadata has failed for other topics.
            }
            return creation.Refusal is { } refusal ? throw refusal : new CreatedTopic(creation.Topic, creation.Placed?[0].Wanted.Count);
        });
    }

    private async Task RunAsync(List<Creation> creations, bool dryRun, CancellationToken ct)
    {
        foreach (IGrouping<(Durability? Durability, bool IsDefault), Creation> alike in creations.GroupBy(
            c => (c.Asked.Durability, c.Asked.Replicas.Factor is null)))
        {
            await (Replicas?.AwaitHoldersAsync(alike.Key.Durability, alike.Max(c => c.Asked.Replicas.Factor), ct) ?? Task.CompletedTask);
        }
        if (dryRun)
        {
            _ = Plan(creations).ToList();
            return;
        }
        await StorageFaults.TranslateAsync(() => FoundAsync(creations).WaitAsync(ct));
    }

    private async Task<bool> FoundAsync(List<Creation> creations)
    {
        // A refusal that needs no turn must not wait for one. Many programs create their topics at each start.
        List<Creation> valid = creations.FindAll(creation => _isUnsure || creation.Try(() => Check(creation.Asked)));
        try
        {
            return valid.Count > 0 && await ChangeAsync(() => StoreAllAsync(Plan(valid)));
        }
        finally
        {
            if (valid.FindAll(c => c.IsServed).ConvertAll(c => c.Topic) is [_, ..] served)
            {
                await (AwaitLeaders?.Invoke(served) ?? Task.CompletedTask);
                await (Announce?.Invoke() ?? Task.CompletedTask);
            }
        }
    }

    private TopicDescription Check(WantedTopic asked) =>
        CheckNew(asked.Name, asked.Partitions ?? asked.Replicas.Lists?.Count, asked.Durability, asked.Config);

    // It plans a topic only when that is enumerated. So the topics after a failed write cost no quota.
    private IEnumerable<Creation> Plan(List<Creation> creations)
    {
        // A dry run serves none of its topics, so they all stay pending.
        TopicCatalog pending = new(clock);
        Queue<Creation> earlier = [];
        PlaceTopic? place = null;
        return creations.Where(creation => creation.Try(() =>
        {
            TopicDescription topic = creation.Topic = Check(creation.Asked);
            while (earlier.TryPeek(out Creation? oldest) && (oldest.IsServed || oldest.Refusal is not null))
            {
                pending.Remove(earlier.Dequeue().Topic);
            }
            ThrowIfSimilar(topic.Name, pending.FindSimilar(topic.Name));
            ThrowIfTooMany(topic.Partitions, topic.Partitions, pending.PartitionCount);
            if (DurabilityRules.Of(topic.Durability).IsReplicated)
            {
                place ??= Replicas!.BeginPlacing();
                creation.Placed = place(topic.Partitions, creation.Asked.Replicas);
            }
            creation.Asked.Admit?.Invoke(topic);
            earlier.Enqueue(creation);
            pending.Put(topic);
        }));
    }

    private async Task<bool> StoreAllAsync(IEnumerable<Creation> planned)
    {
        foreach (Creation[] together in planned.Chunk(WritesInFlightMax))
        {
            Task<bool>[] writes = Array.ConvertAll(together, TryStoreAsync);
            try
            {
                await TaskWaits.AllAsync(writes);
            }
            finally
            {
                foreach (Creation creation in together.Where((_, i) => writes[i] is { IsCompletedSuccessfully: true, Result: true }))
                {
                    await _sync.OpenAsync(creation.Topic);
                    creation.IsServed = true;
                }
            }
        }
        return true;
    }

    private async Task<bool> TryStoreAsync(Creation creation)
    {
        creation.Topic = creation.Topic with { Id = new TopicId(random.NextGuid()), CreatedAt = clock.GetUtcNow() };
        try
        {
            await (creation.Placed is null
                ? metadata.CreateTopicAsync(creation.Topic, CancellationToken.None)
                : metadata.CreateQuorumTopicAsync(creation.Topic, creation.Placed, CancellationToken.None));
        }
        catch (BrokerException e)
        {
            creation.Refusal = e;
        }
        return creation.Refusal is null;
    }

    private sealed class Creation(WantedTopic asked)
    {
        public WantedTopic Asked => asked;

        public TopicDescription Topic { get; set; } = null!;

        public List<ReplicaSet>? Placed { get; set; }

        public BrokerException? Refusal { get; set; }

        public bool IsServed { get; set; }

        public bool Try(Action check)
        {
            try
            {
                check();
            }
            catch (BrokerException e)
            {
                Refusal = e;
            }
            return Refusal is null;
        }
    }
}
