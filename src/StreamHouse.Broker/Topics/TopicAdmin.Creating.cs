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

    public IReadOnlyList<Task<CreatedTopic>> CreateAll(IReadOnlyList<NewTopic> topics, bool dryRun, CancellationToken ct)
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
            Plan(creations);
            return;
        }
        await StorageFaults.TranslateAsync(() => FoundAsync(creations).WaitAsync(ct));
    }

    private async Task<bool> FoundAsync(List<Creation> creations)
    {
        // A refusal that needs no turn must not wait for one. Many programs create their topics at each start.
        if (creations.FindAll(creation => creation.Try(() => Check(creation.Asked))) is not [_, ..] valid
            || await ChangeAsync(() => StoreAllAsync(Plan(valid))) is not [_, ..] stored)
        {
            return false;
        }
        await (AwaitLeaders?.Invoke(stored) ?? Task.CompletedTask);
        await (Announce?.Invoke() ?? Task.CompletedTask);
        return true;
    }

    private TopicDescription Check(NewTopic asked) =>
        CheckNew(asked.Name, asked.Partitions ?? asked.Replicas.Lists?.Count, asked.Durability, asked.Config);

    private List<Creation> Plan(List<Creation> creations)
    {
        List<TopicDescription> earlier = [];
        PlaceTopic? place = null;
        return creations.FindAll(creation => creation.Try(() =>
        {
            TopicDescription topic = creation.Topic = Check(creation.Asked);
            ThrowIfSimilar(topic.Name, earlier);
            ThrowIfTooMany(topic.Partitions, topic.Partitions, earlier.Sum(static t => t.Partitions));
            if (DurabilityRules.Of(topic.Durability).IsReplicated)
            {
                place ??= Replicas!.BeginPlacing();
                creation.Placed = place(topic.Partitions, creation.Asked.Replicas);
            }
            creation.Asked.Admit?.Invoke(topic);
            earlier.Add(topic);
        }));
    }

    private async Task<List<TopicDescription>> StoreAllAsync(List<Creation> planned)
    {
        foreach (Creation[] together in planned.Chunk(WritesInFlightMax))
        {
            await TaskWaits.AllAsync(together.Select(TryStoreAsync));
            foreach (Creation creation in together.Where(c => c.Refusal is null))
            {
                await _sync.OpenAsync(creation.Topic);
                creation.IsServed = true;
            }
        }
        return [.. planned.Where(c => c.IsServed).Select(c => c.Topic)];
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

    private sealed class Creation(NewTopic asked)
    {
        public NewTopic Asked => asked;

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
