using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Segments;
using StreamHouse.Records;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Copies;

/// <summary>Keeps this node's files and their rows in agreement. It handles one change of a key at a time. Thread-safe.</summary>
internal sealed class CopyHolder(INodeFolder folder, ICopyStore rows, RosterBook book, ILogger logger)
{
    private const int ReadBytes = 1 << 20;
    private const int NewKeysMax = 4096;

    private readonly KeyedGates _gates = new();
    private readonly Lock _lock = new();
    private readonly HashSet<string> _newKeys = [];
    private long _refusedBytes;

    public IObjectStore Files => folder.Objects;

    /// <summary>Whether the disk has less than an object's room above the reserve. After a refusal, that object's size counts until it fits.</summary>
    public bool IsFull
    {
        get
        {
            long refused = Interlocked.Read(ref _refusedBytes);
            bool isFull = !HasRoomFor(Math.Max(ReadBytes, refused));
            Interlocked.CompareExchange(ref _refusedBytes, isFull ? refused : 0, refused);
            return isFull;
        }
    }

    /// <summary>Whether this process has lately registered the file of a key. Any other file may be that of a PUT that has lost the key.</summary>
    public bool HasNewCopy(string key)
    {
        lock (_lock)
        {
            return _newKeys.Contains(key);
        }
    }

    /// <summary>Syncs and registers a copy of a new object. The content has the row's checksum.</summary>
    /// <returns>False if another PUT has the key.</returns>
    public Task<bool> StoreAsync(CopyRow copy, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct) =>
        _gates.RunAsync(copy.Key, () => StoreHeldAsync(copy, content, isOwn: false, ct));

    /// <summary>Does the same for a PUT of this node. It leads the object's partitions, so their consumers will read this copy.</summary>
    public Task<bool> StoreOwnAsync(CopyRow copy, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct) =>
        _gates.RunAsync(copy.Key, () => StoreHeldAsync(copy, content, isOwn: true, ct));

    /// <summary>Makes a copy of an existing object, or replaces a damaged one.</summary>
    /// <param name="key">The object.</param>
    /// <param name="fetch">Returns the verified content from another node. Null if the object is gone.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<bool> RepairAsync(string key, Func<Task<RentedBytes?>> fetch, CancellationToken ct)
    {
        // The fetch runs outside the gate, because it may make other nodes check their copies of the key.
        using RentedBytes? content = await fetch();
        return content is not null && await _gates.RunAsync(key, async () =>
        {
            if (!await TryPutAsync(key, [content.Memory], isOwn: false, ct))
            {
                if (await ReconcileHeldAsync(key, ct) is { State: CopyState.Sound })
                {
                    return true;
                }
                await Files.DeleteAsync(key, ct);
                await Files.PutAsync(key, [content.Memory], ct);
            }
            return await RegisterOrDeleteAsync(new(key, book.Id, 0, Crc32C.Compute(content.Memory.Span), content.Length), CopyOrigin.Repair, ct);
        });
    }

    /// <summary>Reads the file, and corrects its row. Deletes a marked file.</summary>
    /// <returns>The row, or null if the node has no file.</returns>
    public Task<CopyRow?> ReconcileAsync(string key, CancellationToken ct) => _gates.RunAsync(key, () => ReconcileHeldAsync(key, ct));

    private async Task<bool> StoreHeldAsync(CopyRow copy, IReadOnlyList<ReadOnlyMemory<byte>> content, bool isOwn, CancellationToken ct)
    {
        copy = copy with { Node = book.Id };
        NoteNew(copy.Key, false);
        if (!await TryPutAsync(copy.Key, content, isOwn, ct))
        {
            if (await ReconcileHeldAsync(copy.Key, ct) is { } held)
            {
                bool ownsKey = held.Matches(copy) && (held.Put == copy.Put || held.Put == 0);
                if (!ownsKey || held.State != CopyState.Damaged)
                {
                    return ownsKey && held.State == CopyState.Sound;
                }

                // A PUT that has lost the key was cancelled before it could delete its file.
                await Files.DeleteAsync(copy.Key, ct);
            }
            await Files.PutAsync(copy.Key, content, ct);
        }
        bool isStored = await RegisterOrDeleteAsync(copy, CopyOrigin.Put, ct);
        NoteNew(copy.Key, isStored);
        return isStored;
    }

    private void NoteNew(string key, bool isNew)
    {
        lock (_lock)
        {
            if (isNew && _newKeys.Count >= NewKeysMax)
            {
                _newKeys.Clear();
            }
            _ = isNew ? _newKeys.Add(key) : _newKeys.Remove(key);
        }
    }

    private bool HasRoomFor(long bytes) => folder.FreeBytes - bytes >= book.Options.ReservedBytes;

    // Equal disks fill together. Without the reserve, all logs would fail at once, and no topic could be deleted.
    private async Task<bool> TryPutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, bool isOwn, CancellationToken ct)
    {
        long bytes = Math.Max(ReadBytes, content.Sum(static piece => (long)piece.Length));
        if (!HasRoomFor(SegmentKeys.IsMoved(key) ? bytes - (book.Options.ReservedBytes / 2) : bytes))
        {
            Interlocked.Exchange(ref _refusedBytes, bytes);
            throw new ObjectStoreFullException(
                $"The disk of node '{book.Options.Name}' has only the {book.Options.ReservedBytes >> 20} MiB left that its log needs "
                + "(Cluster:ReservedBytes). Delete topics, shorten their retention, or add space.");
        }
        try
        {
            await (isOwn ? Files.PutAsync(key, content, ct) : Files.PutColdAsync(key, content, progress: null, ct));
            return true;
        }
        catch (ObjectExistsException)
        {
            return false;
        }
    }

    // After an unknown outcome the file stays. The next scan registers it.
    private async Task<bool> RegisterOrDeleteAsync(CopyRow copy, CopyOrigin origin, CancellationToken ct)
    {
        if (await rows.RegisterCopyAsync(copy, origin, ct))
        {
            return true;
        }
        await Files.DeleteAsync(copy.Key, ct);
        return false;
    }

    private async Task<CopyRow?> ReconcileHeldAsync(string key, CancellationToken ct)
    {
        NoteNew(key, false);
        CopyRow? row = await FindOwnAsync(key, ct);
        if (row is { State: CopyState.Marked })
        {
            await Files.DeleteAsync(key, ct);
            await rows.ForgetCopyAsync(key, book.Id, ct);
            return null;
        }
        if (await MeasureAsync(key, ct) is not { } file)
        {
            if (row is not null)
            {
                logger.CopyMissing(key);
                await rows.ForgetCopyAsync(key, book.Id, ct);
            }
            return null;
        }
        if (row is { Checksum: not null } && row.Matches(file) == (row.State == CopyState.Sound))
        {
            return row;
        }

        // The file may be the only trace of records that a recovery has lost. So it gets a row, and the collector judges it.
        if (!await RegisterOrDeleteAsync(file, CopyOrigin.Found, ct))
        {
            return null;
        }
        row = await FindOwnAsync(key, ct);
        if (row is { State: CopyState.Damaged })
        {
            logger.CopyDamaged(key);
        }
        return row;
    }

    private async Task<CopyRow?> FindOwnAsync(string key, CancellationToken ct) =>
        (await rows.FindCopiesAsync(key, ct)).FirstOrDefault(row => row.Node == book.Id);

    private async Task<CopyRow?> MeasureAsync(string key, CancellationToken ct)
    {
        using RentedBytes buffer = new(ReadBytes);
        (uint checksum, long bytes) = (0, 0);
        try
        {
            int read;
            do
            {
                read = await Files.ReadAsync(key, bytes, buffer.Memory, ct);
                (checksum, bytes) = (Crc32C.Append(checksum, buffer.Memory.Span[..read]), bytes + read);
            }
            while (read == ReadBytes);
            return new(key, book.Id, 0, checksum, bytes);
        }
        catch (ObjectNotFoundException)
        {
            return null;
        }
    }
}
