using StreamHouse.Broker.Async;
using StreamHouse.Broker.Segments;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Copies;

/// <summary>One PUT. It has succeeded when a majority of its copies are synced and registered. The others may follow later.</summary>
/// <param name="copy">The object.</param>
/// <param name="content">Its bytes. This class releases them.</param>
/// <param name="calls">Reaches the nodes.</param>
/// <param name="book">Knows the nodes.</param>
/// <param name="clock">The clock.</param>
internal sealed class CopyWrite(CopyRow copy, CopyContent content, CopyCalls calls, RosterBook book, TimeProvider clock)
{
    /// <summary>Without a majority after this time, a further node gets the object.</summary>
    private static readonly TimeSpan SpareAfter = TimeSpan.FromMilliseconds(500);

    private readonly TaskCompletionSource<Exception?> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly AsyncSignal _ended = new(clock);
    private readonly List<Task<Attempt>> _attempts = [];

    /// <summary>Completes with null when the PUT has succeeded, or with its error.</summary>
    public Task<Exception?> Outcome => _outcome.Task;

    /// <summary>Ends when no copy is in flight any more. Never fails.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        try
        {
            _outcome.SetResult(await DecideAsync(book.Roster!.ShapeOfFolders(), ct));
        }
        catch (Exception e)
        {
            _outcome.SetResult(e);
        }
        foreach (Task<Attempt> attempt in _attempts)
        {
            await attempt;
        }
        content.Release();
    }

    private async Task<Exception?> DecideAsync(ClusterShape shape, CancellationToken ct)
    {
        (List<RosterEntry> nodes, int ready) = Placement.OrderForWriting(copy.Key, book, await MeasureReplicasAsync(shape));
        Attempt[] ended = [];
        int spares = 0;
        while (true)
        {
            int stored = ended.Count(a => a.IsStored);
            if (stored >= shape.CopiesMin)
            {
                return null;
            }
            if (ended.Any(a => a is { IsStored: false, Fault: null }))
            {
                return new ObjectExistsException(copy.Key);
            }

            // A node that seems down or full gets the object only if the others cannot form a majority.
            int failed = ended.Length - stored;
            int wanted = Math.Max(Math.Min(shape.Copies + failed, ready), shape.CopiesMin + failed) + spares;
            while (_attempts.Count < Math.Min(wanted, nodes.Count) && !ct.IsCancellationRequested)
            {
                Task<Attempt> attempt = TryAsync(nodes[_attempts.Count], ct);
                attempt.GetAwaiter().UnsafeOnCompleted(_ended.Set);
                _attempts.Add(attempt);
            }
            if (_attempts.Count - failed < shape.CopiesMin)
            {
                return ct.IsCancellationRequested ? new OperationCanceledException(ct) : Explain(shape, nodes.Count, ended);
            }
            spares += await _ended.WaitAsync(SpareAfter) ? 0 : 1;
            ended = [.. _attempts.Where(a => a.IsCompleted).Select(a => a.Result)];
        }
    }

    /// <summary>Returns the bytes of the object that other nodes have already, if there is a choice of nodes.</summary>
    private async Task<Dictionary<string, long>?> MeasureReplicasAsync(ClusterShape shape)
    {
        if (calls.Tails is not { } tails || book.Roster!.Nodes.Count <= shape.Copies)
        {
            return null;
        }
        string[][] partners = await TaskWaits.AllAsync(content.Replicated.Select(range => tails.ListPartnersAsync(range.Group)));
        return partners.SelectMany((names, i) => names.Select(name => (Name: name, content.Replicated[i].Bytes)))
            .AggregateBy(held => held.Name, 0L, (sum, held) => sum + held.Bytes).ToDictionary();
    }

    private async Task<Attempt> TryAsync(RosterEntry node, CancellationToken ct)
    {
        try
        {
            return new(node, await calls.StoreAsync(node.Id, copy, content, ct), null);
        }
        catch (Exception e)
        {
            return new(node, IsStored: false, e);
        }
    }

    private ObjectStoreException Explain(ClusterShape shape, int members, Attempt[] ended)
    {
        Attempt[] failed = [.. ended.Where(a => a.Fault is not null)];
        string reason = members < shape.CopiesMin
            ? $"it needs {shape.CopiesMin} copies, and the cluster has only {members} {(members == 1 ? "member" : "members")}"
            : "too few nodes have confirmed their copy";
        string message = $"Cannot store '{copy.Key}': {reason}." + string.Concat(failed.Select(a => $" Node '{a.Node.Name}': {a.Fault!.Message}"));
        return failed.Any(a => a.Fault is ObjectStoreFullException)
            ? new ObjectStoreFullException(message)
            : new ObjectStoreException(message) { IsTransient = true };
    }

    /// <summary>A node's answer. Neither stored nor a fault means that another PUT has the key.</summary>
    private sealed record Attempt(RosterEntry Node, bool IsStored, Exception? Fault);
}
