using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Quorum.Replicas;

/// <summary>
/// Starts the moves of <see cref="MovePlan"/>. All holders note who is missing, and the running one with the lowest number plans. Two planners
/// do no harm, because a change names the revision that it replaces. One caller at a time.
/// </summary>
internal sealed partial class ReplicaPlanner(
    IReplicaStore store, ClusterFollower cluster, ReplicaRules rules, QuorumOptions options, Func<Task> announce, TimeProvider clock, ILogger logger,
    FailureLatch latch)
{
    private Dictionary<int, (bool Runs, long Since)> _seen = [];
    private Situation _planned;
    private bool _isPaused;

    /// <summary>Carries out <see cref="MovePlan.Refound"/>. Returns false if it must be repeated.</summary>
    public required Func<ClusterView, CancellationToken, Task<bool>> TryRefoundAsync { get; init; }

    /// <param name="me">This server's holder.</param>
    public async Task PlanAsync(int me, CancellationToken ct)
    {
        ClusterView view = cluster.View;
        _seen = view.AllHolders.ToDictionary(h => h.Id, h => Observe(h.Id, view.FindServerOf(h.Id) is not null));
        if (view.Nodes.FirstOrDefault(n => n.Session.Holder != 0)?.Session.Holder != me)
        {
            return;
        }
        int[] overdue = [.. _seen.Where(s => !s.Value.Runs && clock.GetElapsedTime(s.Value.Since) >= options.ReplaceAfter).Select(s => s.Key)];
        bool balances = view.Holders.All(h => _seen[h.Id] is (true, long since) && clock.GetElapsedTime(since) >= options.BalanceAfter);
        Situation situation = new(view.Version, overdue.Length, balances, rules.DefaultFactor(view));
        if (situation == _planned)
        {
            return;
        }
        int[] unused = [.. _seen.Where(s => !s.Value.Runs && view.Leases.All(row => row.Replicas?.Find(s.Key) is null)).Select(s => s.Key)];
        List<ReplicaChange> changes = MovePlan.Repair(view, Pauses(view, overdue, unused) ? [] : overdue, situation.Factor);
        if (changes.Count > 0)
        {
            Repairs(logger, changes.Count);
        }
        else if (balances)
        {
            changes = MovePlan.Balance(view);
        }
        if (changes.Count > 0)
        {
            Invariant.Check(changes.TrueForAll(static c => c.Replicas.HasDistinctHolders()), "A planned move leads to distinct holders.", latch);
            Invariant.Check(
                !changes.Exists(c => c.Replicas.Wanted.Count < view.FindLease(c.Partition)?.Replicas?.Wanted.Count),
                "Neither repair nor balancing lowers a replication factor.", latch);
            await store.ChangeReplicasAsync(changes, ct);
            await cluster.ReadAsync();
            await announce();
        }
        foreach (int holder in overdue.Intersect(unused))
        {
            await store.ForgetHolderAsync(holder, ct);
        }
        if (await TryRefoundAsync(view, ct))
        {
            _planned = situation;
        }
    }

    [LoggerMessage(LogLevel.Information, "{Partitions} partitions get new replicas, because servers have joined, left or stayed away")]
    private static partial void Repairs(ILogger logger, int partitions);

    [LoggerMessage(
        LogLevel.Warning,
        "{Missing} of {Holders} servers with replicas are missing. They are not replaced, because that could overload the rest. "
        + "Start them, or move their replicas")]
    private static partial void Paused(ILogger logger, int missing, int holders);

    private (bool Runs, long Since) Observe(int holder, bool runs) =>
        _seen.TryGetValue(holder, out (bool Runs, long Since) last) && last.Runs == runs ? last : (runs, clock.GetTimestamp());

    // Stopped holders without replicas do not count. Otherwise a fleet that has shrunk would never repair again.
    private bool Pauses(ClusterView view, int[] overdue, int[] unused)
    {
        int[] active = [.. view.Holders.Where(h => h.State == HolderState.Active).Select(h => h.Id).Except(unused)];
        int missing = active.Count(holder => !_seen[holder].Runs);
        bool pauses = missing * 3 > active.Length && active.Intersect(overdue).Any();
        if (pauses && !_isPaused)
        {
            Paused(logger, missing, active.Length);
        }
        _isPaused = pauses;
        return pauses;
    }

    // The planner plans again only when one of these has changed.
    private readonly record struct Situation(long Version, int Overdue, bool Balances, int Factor);
}
