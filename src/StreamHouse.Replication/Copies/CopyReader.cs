using StreamHouse.Broker.Async;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Copies;

/// <summary>Reads an object from the nearest sound copy. Thread-safe.</summary>
internal sealed class CopyReader(CopyCalls calls, ICopyStore rows, RosterBook book, NodeTasks tasks)
{
    private const int CachedKeysMax = 4096;
    private const int DoubtsMax = 256;

    /// <summary>The copies of a key are checked at most once in this time.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, IReadOnlyList<CopyRow>> _cached = [];
    private readonly Dictionary<string, (Task Checked, long At)> _doubts = [];

    /// <summary>See <see cref="IObjectStore.ReadAsync"/>.</summary>
    public async Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        IReadOnlyList<CopyRow>? known;
        Task? check;
        lock (_lock)
        {
            check = _doubts.GetValueOrDefault(key).Checked;
            known = check is null ? _cached.GetValueOrDefault(key) : null;
        }
        if (check is not null)
        {
            await check.EndsAsync(ct);
        }
        else if (known is null && calls.Holder?.HasNewCopy(key) == true)
        {
            known = [new CopyRow(key, book.Id, 0, null, 0)];
        }

        // Copies move. So a failure counts only if the rows were the same before and after it.
        Dictionary<int, IOException> faults = [];
        for (bool isFresh = false; ; isFresh = true)
        {
            CopyRow[] untried = [.. Placement.OrderForReading(known ?? [], book).Where(copy => !faults.ContainsKey(copy.Node))];
            if (isFresh && untried.Length == 0)
            {
                throw Explain(key, known!, faults);
            }
            foreach (CopyRow copy in untried)
            {
                try
                {
                    return await calls.ReadAsync(copy.Node, key, position, destination, ct);
                }
                catch (IOException e)
                {
                    faults[copy.Node] = e;
                    if (isFresh && e is ObjectNotFoundException)
                    {
                        Doubt(key);
                    }
                }
            }
            known = await FindAsync(key, ct);

            // The file may have left this node's folder, and returned since.
            if (!isFresh && faults.GetValueOrDefault(book.Id) is ObjectNotFoundException)
            {
                faults.Remove(book.Id);
            }
        }
    }

    /// <summary>Pins a range of this node's copy, if that is known to be sound.</summary>
    public PinnedRange? TryPin(string key, long position, int length)
    {
        bool? isSound;
        lock (_lock)
        {
            isSound = _doubts.ContainsKey(key) ? false : _cached.GetValueOrDefault(key)?.Any(copy => copy.Node == book.Id && copy.State == CopyState.Sound);
        }
        return calls.Holder is { } holder && (isSound ?? holder.HasNewCopy(key)) ? holder.Files.TryPin(key, position, length) : null;
    }

    /// <summary>Makes all nodes check their copies of a key. Reads of it wait for that, and then follow the rows.</summary>
    public void Doubt(string key)
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (_doubts.TryGetValue(key, out (Task Checked, long At) last) && !IsOver(last))
            {
                return;
            }
            if (_doubts.Count >= DoubtsMax && !(_doubts.FirstOrDefault(d => IsOver(d.Value)).Key is { } oldest && _doubts.Remove(oldest)))
            {
                return;
            }
            _doubts[key] = (done.Task, tasks.Clock.GetTimestamp());
        }
        tasks.Run("check of copies", async ct =>
        {
            try
            {
                await TaskWaits.AllAsync((await rows.FindCopiesAsync(key, ct)).Select(copy => calls.CheckAsync(copy, ct)));
            }
            finally
            {
                done.SetResult();
            }
        });
    }

    public void Forget(string key)
    {
        lock (_lock)
        {
            _cached.Remove(key);
        }
    }

    // A stopped node must not look like damage, because that would close partitions to their writers.
    private static ObjectStoreException Explain(string key, IReadOnlyList<CopyRow> copies, Dictionary<int, IOException> faults) =>
        copies.Where(c => c.State != CopyState.Marked).Select(c => faults[c.Node]).FirstOrDefault(e => e is not ObjectNotFoundException) is { } fault
            ? new ObjectStoreException($"No node with a copy of '{key}' can be read now: {fault.Message}", fault) { IsTransient = true }
            : new ObjectNotFoundException(key);

    private bool IsOver((Task Checked, long At) doubt) => doubt.Checked.IsCompleted && tasks.Clock.GetElapsedTime(doubt.At) > CheckInterval;

    private async Task<IReadOnlyList<CopyRow>> FindAsync(string key, CancellationToken ct)
    {
        IReadOnlyList<CopyRow> copies = await rows.FindCopiesAsync(key, ct);
        if (copies.Count == 0)
        {
            await SearchAsync(key, ct);
            copies = await rows.FindCopiesAsync(key, ct);
        }
        lock (_lock)
        {
            if (_cached.Count >= CachedKeysMax)
            {
                _cached.Clear();
            }
            _cached[key] = copies;
        }
        return copies;
    }

    // A node that has come with files may not have registered this one yet.
    private Task<bool[]> SearchAsync(string key, CancellationToken ct) => TaskWaits.AllAsync(
        book.News.Nodes.Where(n => n.IsLive || n.Id == book.Id).Select(async node =>
        {
            try
            {
                return await calls.CheckAsync(new CopyRow(key, node.Id, 0, null, 0), ct);
            }
            catch (IOException)
            {
                return false;
            }
        }));
}
