using StreamHouse.Broker;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Mixed;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Network;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Leftovers;

/// <summary>
/// Deletes all topics, and lets the delays pass. Groups, queues, producers and transactional ids must go by themselves. Then the store, each table and
/// each collection in memory must be as small as when its server first served, unless <see cref="Allowances"/> has a bound for it.
/// </summary>
internal sealed class LeftoverAudit
{
    // Each turn completes at least one step on the way from a deleted topic to its forgotten row.
    private const int TurnsMax = 24;
    private const int LastTurns = 8;
    private const int HoldersShown = 5;

    // The longest default delay is 30 days.
    private static readonly TimeSpan Leap = TimeSpan.FromDays(32);
    private static readonly TimeSpan ShortWork = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan LongWork = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly Dictionary<SimWorld, Dictionary<string, long>> _firstStores = [];
    private readonly Dictionary<SimNode, Dictionary<string, long>> _firstMemory = [];
    private readonly SimWorld _world;
    private bool _hasRun;

    /// <summary>Create it before the first server starts.</summary>
    public LeftoverAudit(SimWorld world)
    {
        _world = world;
        world.Serves = MeasureFirst;
    }

    private SimKernel Kernel => _world.Kernel;

    private IEnumerable<SimNode> Nodes => _world.WithRegions.SelectMany(world => world.Nodes).Where(node => node.Machine is not { IsHeld: true });

    /// <summary>Audits a healthy world whose clients have finished. A second call does nothing.</summary>
    public async Task RunAsync()
    {
        if (_hasRun)
        {
            return;
        }
        _hasRun = true;
        Kernel.Trace.Add("audit", $"deletes everything");
        foreach (SimWorld world in _world.WithRegions.Where(world => world.Nodes.Count > 0))
        {
            // The models of the clients know nothing of these deletions.
            (world.Database.Committed, world.Bucket.Deleted) = (null, null);
            await OrderAsync(world, DeleteTopicsAsync);
            await OrderAsync(world, DeleteQueuesAsync);
            await OrderAsync(world, DeleteSettingsAsync);
        }

        // A look at the memory costs more, and is in vain while the stores still change.
        await AwaitFirstSizesAsync(Census.OfStores);
        await AwaitFirstSizesAsync(Census.OfMemory);
    }

    private static async Task<bool> DeleteTopicsAsync(LocalBroker broker)
    {
        // A pattern would create new mirrors.
        foreach (MirrorRequest pattern in await broker.Mirrors.ListPatternsAsync(default))
        {
            await broker.Mirrors.DeletePatternAsync(pattern.Link, pattern.Pattern!, default);
        }
        await broker.Cluster.ReadAsync(isFresh: true);
        foreach (TopicDescription topic in broker.Topics.List())
        {
            await broker.TopicAdmin.DeleteAsync(topic.Id, default);
        }
        return true;
    }

    // Share groups never expire, as in Kafka.
    private static async Task<bool> DeleteQueuesAsync(LocalBroker broker)
    {
        foreach (StoredGroup group in await broker.Engine.Core.Ports.Metadata.ListGroupsAsync(default))
        {
            await (group.IsShare ? broker.Queues.DeleteAsync(group.Group, null, default) : Task.CompletedTask);
        }
        return true;
    }

    // A group with Kafka's defaults keeps its settings, as in Kafka. Those of other groups must have gone with them.
    private static async Task<bool> DeleteSettingsAsync(LocalBroker broker)
    {
        await broker.Cluster.ReadAsync(isFresh: true);
        ClusterSettings settings = broker.Cluster.Settings;
        foreach (string group in settings.Groups.Groups.Where(group => !QueueDefaults.ApplyTo(settings.Groups.RowsOf(group))))
        {
            await broker.Cluster.ChangeGroupSettingsAsync(group, Unset(settings.Groups.RowsOf(group).Keys), default);
        }
        await (settings.Values.IsEmpty ? Task.CompletedTask : broker.Cluster.ChangeSettingsAsync(Unset(settings.Values.Keys), default));
        return true;
    }

    private static Dictionary<string, string?> Unset(IEnumerable<string> names) => names.ToDictionary(name => name, string? (_) => null);

    private void MeasureFirst(SimNode node)
    {
        // A node can serve before it has its copy of the metadata.
        if (!_firstStores.ContainsKey(node.World) && Census.OfStores(node) is var sizes && sizes.ContainsKey("rows schema_version"))
        {
            _firstStores[node.World] = sizes;
        }
        if (!_firstMemory.ContainsKey(node))
        {
            _firstMemory[node] = Census.OfMemory(node);
        }
    }

    private async Task OrderAsync(SimWorld world, Func<LocalBroker, Task<bool>> order)
    {
        TimeSpan until = Kernel.Now + Patience;
        for (int attempt = 0; ; attempt++)
        {
            try
            {
                await new SimConnection(world.Network, Kernel.World, world.Nodes[attempt % world.Nodes.Count]).CallAsync(order, Patience / 8);
                return;
            }
            catch (Exception e) when (Site.IsPassing(e) || e is BrokerException { Code: BrokerErrorCode.GroupNotEmpty or BrokerErrorCode.GroupNotFound })
            {
                Require(Kernel.Now < until, $"No progress in the deletion of all topics: {e.Message}");
                await Kernel.DelayAsync(TimeSpan.FromMilliseconds(200));
            }
        }
    }

    // It ends with the first turn without any excess. If none comes, only that counts which is too large in all of the last turns, because work in
    // progress shows only in some.
    private async Task AwaitFirstSizesAsync(Func<SimNode, Dictionary<string, long>> measure)
    {
        Dictionary<(SimNode Node, string Name), long>? lasting = null;
        for (int turn = 0; turn <= TurnsMax; turn++)
        {
            await (turn == 0 ? Task.CompletedTask : Calendar.TurnAsync(Kernel, Nodes, Leap, turn <= TurnsMax / 2 ? ShortWork : LongWork));
            if (Nodes.FirstOrDefault(node => node.Broker is null) is { } absent)
            {
                Require(turn < TurnsMax, $"{absent.Name} does not serve after the deletion of all topics.");
                continue;
            }
            var left = Nodes.SelectMany(node => FindExcess(node, measure(node))).Where(found => lasting?.ContainsKey(found.Key) != false).ToDictionary();
            if (left.Count == 0)
            {
                return;
            }
            lasting = turn > TurnsMax - LastTurns ? left : null;
        }
        throw new InvariantException($"Everything was deleted long ago, but this is left:{string.Concat(lasting!.Select(Describe))}");
    }

    private IEnumerable<KeyValuePair<(SimNode Node, string Name), long>> FindExcess(SimNode node, Dictionary<string, long> sizes) => sizes
        .Where(size => size.Value > FirstOf(node, size.Key) && size.Value > Allowances.Of(size.Key))
        .Select(size => KeyValuePair.Create((node, size.Key), size.Value));

    private long FirstOf(SimNode node, string name) => _firstStores[node.World].GetValueOrDefault(name) + _firstMemory[node].GetValueOrDefault(name);

    private long BoundOf(SimNode node, string name) => Math.Max(FirstOf(node, name), Allowances.Of(name));

    private string Describe(KeyValuePair<(SimNode Node, string Name), long> left) =>
        $"\n    {left.Key.Node.Name}: {left.Key.Name} has {left.Value}, not at most {BoundOf(left.Key.Node, left.Key.Name)}"
        + string.Concat(Census.WalkMemory(left.Key.Node).FindHolders(left.Key.Name).Take(HoldersShown).Select(holder => $", in {holder}"));
}
