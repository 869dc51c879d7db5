using StreamHouse.Broker.Async;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Copies;

/// <summary>The leader's repair. It counts all copies, lets nodes fetch the missing ones at a limited rate, and marks the surplus.</summary>
/// <param name="file">The leader's file. Plans need no read barrier, because each change checks its rows again.</param>
/// <param name="sql">Runs the changes.</param>
/// <param name="calls">Reaches the nodes.</param>
/// <param name="book">Has the shape of the cluster.</param>
/// <param name="listNodes">Returns the nodes that have not left.</param>
/// <param name="tasks">The work of the leadership.</param>
internal sealed class CopyRepair(
    IMetadataFile file, ISqlExecutor sql, CopyCalls calls, RosterBook book, Func<IReadOnlyDictionary<int, NodeStatus>> listNodes, NodeTasks tasks)
{
    private const int PageKeys = 1000;
    private const int FetchesAtOnce = 16;
    private const long BytesAtOnce = 32 << 20;

    /// <summary>A census takes at most this share of the leader's time.</summary>
    private const double CensusShare = 0.05;

    /// <summary>The last copies of a younger PUT may still be in flight.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan BusyInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(10);

    private readonly AsyncSignal _wake = new(tasks.Clock);
    private readonly AsyncGate _counting = new(1);
    private (long At, TimeSpan Took) _counted;
    private long _nodesChangedAt;

    /// <summary>The last census. Null before the first.</summary>
    public CopyCensus? Census { get; private set; }

    /// <summary>Called after each census.</summary>
    public Action? Counted { get; set; }

    private int Wanted => book.Roster!.ShapeOfFolders().Copies;

    /// <summary>The first census waits a moment. It reads the rows of all objects, while the claims of a failover wait for the same cores.</summary>
    public void Start() => tasks.Run("repair", async ct =>
    {
        await tasks.DelayAsync(FirstDelay, ct);
        tasks.Repeat("repair", _wake, StepAsync);
    });

    /// <summary>Starts a pass soon, because the nodes have changed.</summary>
    public void Wake() => _wake.Set();

    /// <summary>Takes a census, unless the last one is too recent for its cost.</summary>
    public async Task CountAsync(TimeSpan ageMin, CancellationToken ct)
    {
        await _counting.EnterAsync();
        try
        {
            TimeSpan age = tasks.Clock.GetElapsedTime(_counted.At);
            if (Census is not null && (age < ageMin || age < _counted.Took / CensusShare))
            {
                return;
            }
            long began = tasks.Clock.GetTimestamp();
            IReadOnlyDictionary<int, NodeStatus> nodes = listNodes();
            _nodesChangedAt = Census?.Knows(nodes) == true ? _nodesChangedAt : began;
            CopyCensus census = new(nodes, book.Roster!.ShapeOfFolders());
            for (string after = ""; await ReadPageAsync(after, ct) is [.., CopyRow[] last] page; after = last[0].Key)
            {
                page.ForEach(copies => census.Add(copies, PlanOf(copies, nodes), IsYoung(copies)));
            }
            census.Lost = book.Roster!.Shape.HasBucket ? 0 : await file.ReadAsync(session => CopySql.CountLost(session), ct);
            (Census, _counted) = (census, (tasks.Clock.GetTimestamp(), tasks.Clock.GetElapsedTime(began)));
            Counted?.Invoke();
        }
        finally
        {
            _counting.Leave();
        }
    }

    private async Task<TimeSpan> StepAsync(CancellationToken ct)
    {
        await CountAsync(TimeSpan.Zero, ct);
        if (Census!.Work == 0)
        {
            // A census that was too recent for its cost may be outdated.
            IReadOnlyDictionary<int, NodeStatus> nodes = listNodes();
            return Census.Knows(nodes) && nodes.Values.All(n => n.Entry.State == Contracts.Cluster.NodeState.Member && Census.IsCurrentFor(n))
                ? IdleInterval
                : BusyInterval;
        }
        HashSet<int> failed = [];
        bool hasProgressed = false;
        for (string after = ""; await ReadPageAsync(after, ct) is [.., CopyRow[] last] page; after = last[0].Key)
        {
            for (Queue<CopyRow[]> objects = new(page); objects.Count > 0;)
            {
                hasProgressed |= await RepairSomeAsync(objects, failed, ct);
                await CountAsync(BusyInterval, ct);
            }
        }
        return hasProgressed ? TimeSpan.FromMilliseconds(100) : BusyInterval;
    }

    private async Task<bool> RepairSomeAsync(Queue<CopyRow[]> objects, HashSet<int> failed, CancellationToken ct)
    {
        (long began, long bytes) = (tasks.Clock.GetTimestamp(), 0);
        IReadOnlyDictionary<int, NodeStatus> nodes = listNodes();
        List<Task<(bool IsDone, int FailedNode)>> jobs = [];
        while (jobs.Count < FetchesAtOnce && bytes < BytesAtOnce && objects.TryDequeue(out CopyRow[]? copies))
        {
            RepairPlan plan = PlanOf(copies, nodes);
            Invariant.Check(copies[0].Key == copies[^1].Key, "A plan concerns the rows of one object.");
            Invariant.Check(plan.Target == 0 || nodes[plan.Target].IsReady, "Only a live member gets a copy.");
            if (plan.Surplus != 0)
            {
                jobs.Add(MarkAsync(copies[0].Key, plan.Surplus, ct));
            }
            else if (plan.Target != 0 && !failed.Contains(plan.Target))
            {
                bytes += copies[0].Bytes;
                jobs.Add(FetchAsync(plan.Target, copies[0], ct));
            }
        }
        (bool IsDone, int FailedNode)[] results = await TaskWaits.AllAsync(jobs);
        failed.UnionWith(results.Select(r => r.FailedNode));
        TimeSpan rest = TimeSpan.FromSeconds((double)bytes / book.Options.RepairBytesPerSecond) - tasks.Clock.GetElapsedTime(began);
        await tasks.DelayAsync(rest > TimeSpan.Zero ? rest : TimeSpan.Zero, ct);
        return results.Any(r => r.IsDone);
    }

    private async Task<(bool, int)> MarkAsync(string key, int node, CancellationToken ct) => (await sql.WriteAsync(
        session => CopySql.MarkSurplus(session, key, node, listNodes().Values.Where(n => n.IsReady).Select(n => n.Id).ToHashSet(), Wanted), ct), 0);

    private async Task<(bool, int)> FetchAsync(int node, CopyRow source, CancellationToken ct)
    {
        long began = tasks.Clock.GetTimestamp();
        try
        {
            return (await calls.FetchAsync(node, source, ct), 0);
        }
        catch (Exception e) when (NodeTasks.IsPassing(e))
        {
            // A node that hangs must not hold up the rest of the pass. A quick failure may concern only this object.
            tasks.Logger.WorkRepeats("repair", e.Message);
            return (false, tasks.Clock.GetElapsedTime(began) > BusyInterval ? node : 0);
        }
    }

    private RepairPlan PlanOf(CopyRow[] copies, IReadOnlyDictionary<int, NodeStatus> nodes) =>
        IsYoung(copies) ? default : RepairPlan.For(copies, nodes, Wanted);

    private bool IsYoung(CopyRow[] copies)
    {
        long age = tasks.Clock.GetUtcNow().ToUnixTimeMilliseconds() - copies[0].StoredAt;

        // A PUT from before a change of the nodes may have lost a copy with that change.
        return copies[0].Put != 0 && age >= 0 && age < SettleTime.TotalMilliseconds && copies.Length < Wanted
            && age < tasks.Clock.GetElapsedTime(_nodesChangedAt).TotalMilliseconds;
    }

    private async Task<List<CopyRow[]>> ReadPageAsync(string after, CancellationToken ct) =>
        [.. (await file.ReadAsync(session => CopySql.ListKeys(session, after, PageKeys), ct)).GroupBy(row => row.Key, (_, rows) => rows.ToArray())];
}
