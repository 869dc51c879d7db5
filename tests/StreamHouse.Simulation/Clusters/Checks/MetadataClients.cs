using StreamHouse.Broker;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Replication.Routing;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Simulation.Clusters.Checks;

/// <summary>Uses the metadata from every node, and checks each answer against what was acknowledged before the call began.</summary>
internal sealed class MetadataClients(SimCluster cluster)
{
    private static readonly CancellationToken Ct = CancellationToken.None;

    private readonly TopicDescription _topic = TopicOf(new Guid(1, 0, 0, new byte[8]));
    private readonly Dictionary<string, (long Sent, long Acknowledged)> _offsets = [];
    private long _nextId;
    private long _accessVersion;

    public long Answers { get; private set; }

    public Task PrepareAsync(IClusterMetadata store) => store.CreateTopicAsync(_topic, Ct);

    /// <summary>Makes one call, or a few that belong together.</summary>
    public async Task StepAsync(SimMachine machine, IClusterMetadata store)
    {
        SimRandom random = machine.Process.Random;
        try
        {
            await (random.Next(20) switch
            {
                < 4 => AllocateAsync(store),
                < 9 => CommitAsync(GroupOf(machine), store),
                < 15 => FetchAsync(GroupOf(random.Pick(cluster.Machines)), store),
                < 19 => SwapAsync(store),
                _ => PruneAsync(machine, store, random),
            });
            Answers++;
        }
        catch (MetadataUnavailableException)
        {
            // The outcome is unknown, and both are allowed.
        }
    }

    /// <summary>Checks that nothing acknowledged is lost.</summary>
    public async Task AuditAsync(IClusterMetadata store)
    {
        await AllocateAsync(store);
        foreach (string group in _offsets.Keys.ToArray())
        {
            await FetchAsync(group, store);
        }
    }

    // A wiped machine is another node. Only leases order the writes of two nodes, and these commits name none.
    private static string GroupOf(SimMachine machine) => machine.Name + new string('+', machine.Wipes);

    private static TopicDescription TopicOf(Guid id) => new(new(id), $"{id:N}", 3, Durability.Object, TopicConfig.Default, DateTimeOffset.UnixEpoch);

    // A session, a topic with three slices, its deletion, and a pruning that has to choose among the slices.
    private static async Task PruneAsync(SimMachine machine, IClusterMetadata store, SimRandom random)
    {
        Session session = new(random.NextGuid(), machine.Name, new Dictionary<string, string>())
        {
            SharedSettings = new Dictionary<string, string> { ["Cluster:SessionTimeToLive"] = FolderWatch.SessionLife.ToString("c") },
        };
        TopicDescription topic = TopicOf(random.NextGuid());
        await store.RegisterSessionAsync(session, FolderWatch.SessionLife, Ct);
        await store.CreateTopicAsync(topic, Ct);
        SliceCommit[] slices =
            [.. (await store.TakeTopicLeasesAsync(topic.Id, session.Incarnation, null, Ct)).Select(l => new SliceCommit(l.Partition, l.Epoch, 0, 1, 0, 1, 0, 1, []))];
        if (slices.Length > 0)
        {
            await store.CommitAsync(new(random.NextGuid(), "no file", 1, session.Incarnation, slices), Ct);
        }
        await store.DeleteTopicAsync(topic.Id, Ct);
        await store.PruneAsync(2, Ct);
    }

    /// <summary>Takes an id. It must be above all that were acknowledged.</summary>
    public async Task AllocateAsync(IClusterMetadata store)
    {
        long least = _nextId;
        long id = await store.AllocateProducerIdsAsync(1, Ct);
        _nextId = id >= least ? Math.Max(_nextId, id + 1) : throw new InvariantException($"Id {id} was given out after {least - 1}.");
    }

    // Only one node writes to its group. A commit that timed out must not overwrite a later one.
    public async Task CommitAsync(string group, IClusterMetadata store)
    {
        (long sent, long acknowledged) = _offsets.GetValueOrDefault(group);
        _offsets[group] = (++sent, acknowledged);
        await store.CommitOffsetsAsync(group, [new GroupOffset(new(_topic.Id, 0), sent, 0, null, DateTimeOffset.UnixEpoch)], Ct);
        _offsets[group] = (_offsets[group].Sent, Math.Max(sent, _offsets[group].Acknowledged));
    }

    public async Task FetchAsync(string group, IClusterMetadata store)
    {
        long least = _offsets.GetValueOrDefault(group).Acknowledged;
        long offset = (await store.FetchOffsetsAsync(group, Ct)).SingleOrDefault()?.Offset ?? 0;
        if (offset < least)
        {
            throw new InvariantException($"Group {group} has offset {offset}, but {least} was acknowledged before the read.");
        }
    }

    /// <summary>Swaps the newest known version. A refusal changes no row, but it is wrong if only a deposed leader's tables refuse.</summary>
    public async Task SwapAsync(IClusterMetadata store)
    {
        long known = _accessVersion;
        bool isSwapped = await store.TryChangeAccessAsync(known, new Dictionary<string, string?>(), Ct);
        long version = isSwapped ? known + 1 : AccessSql.ReadVersion(cluster.Truth);
        if (version == known && cluster.Machines.All(m => !m.IsDark && (m.IsHeld || m.Serves)))
        {
            throw new InvariantException($"The swap of version {known} was refused, although no later version exists.");
        }
        _accessVersion = Math.Max(_accessVersion, version);
    }
}
