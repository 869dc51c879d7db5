using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Copies;

/// <summary>The objects of a cluster without a bucket: files in the folders of several nodes, and their rows in the metadata.</summary>
internal sealed class ReplicatedObjectStore(CopyWriter writer, CopyReader reader, CopyHolder? holder, ICopyStore rows, RosterBook book) : IObjectStore
{
    /// <summary>The marker never changes. Health checks read it, and must not report the metadata's faults as this store's.</summary>
    private volatile byte[]? _marker;

    public string Location => "the nodes' folders";

    /// <summary>No other database can reach these objects, so no start has to wait for the silence of one.</summary>
    public bool IsLocal => true;

    /// <summary>Whether so many members are full that a write would fail even if all others were live.</summary>
    public bool IsFull => book.Roster is { } roster && book.News.Nodes.Count(n => n is { IsFull: true, IsLive: true }) is > 0 and var full
        && roster.Nodes.Count(n => n.State == NodeState.Member) - full < roster.Shape.CopiesMin;

    /// <summary>The room of the fullest node that a write needs, as of a few seconds ago.</summary>
    public StoreRoom? Room
    {
        get
        {
            long[] free = [.. book.News.Nodes.Where(n => n.IsLive).Select(n => n.FreeBytes).OfType<long>().OrderDescending()];
            return book.Roster?.Shape.CopiesMin is { } copies && copies <= free.Length
                ? new StoreRoom(free[copies - 1] - book.Options.ReservedBytes, free.Length)
                : null;
        }
    }

    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct)
    {
        ObjectKey.ThrowIfInvalid(key);
        return ct.IsCancellationRequested ? Task.FromCanceled(ct) : IsControl(key) ? PutControlAsync(key, content, ct) : writer.PutAsync(key, content, ct);
    }

    public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        ObjectKey.ThrowIfInvalid(key);
        ArgumentOutOfRangeException.ThrowIfNegative(position);
        return TranslateAsync(IsControl(key) ? ReadControlAsync(key, position, destination, ct) : reader.ReadAsync(key, position, destination, ct));
    }

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, 1000);
        return TranslateAsync(rows.ListObjectsAsync(prefix, after, limit, ct));
    }

    /// <summary>Marks the rows. This node deletes its file at once, and the others within seconds.</summary>
    public async Task DeleteAsync(string key, CancellationToken ct)
    {
        ObjectKey.ThrowIfInvalid(key);
        await writer.SettleAsync(key, ct);
        bool existed = await TranslateAsync(rows.DeleteObjectAsync(key, ct));
        reader.Forget(key);
        if (existed && holder is not null && !IsControl(key))
        {
            await TranslateAsync(holder.ReconcileAsync(key, ct));
        }
    }

    public PinnedRange? TryPin(string key, long position, int length) => reader.TryPin(key, position, length);

    public void ReportDamage(string key) => reader.Doubt(key);

    /// <summary>Checks that the leader knows enough live nodes with room. It costs no I/O.</summary>
    public Task CheckAsync(CancellationToken ct)
    {
        (int ready, int needed) = (Placement.OrderForWriting("", book).Ready, book.Roster!.Shape.CopiesMin);
        string problem = $"Too few nodes are live and have room: a write needs {needed}, and finds {ready}. "
            + "See 'streamctl node list'.";
        return ready >= needed ? Task.CompletedTask : Task.FromException(book.News.Nodes.Any(n => n.IsFull)
            ? new ObjectStoreFullException(problem)
            : new ObjectStoreException(problem) { IsTransient = true });
    }

    private static async Task<T> TranslateAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (MetadataUnavailableException e)
        {
            throw new ObjectStoreException(e.Message, e) { IsTransient = true };
        }
    }

    private bool IsControl(string key) => ControlObjects.Contains(book.Cluster.Id, key);

    private async Task PutControlAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct)
    {
        using var joined = RentedBytes.Join(content);
        if (!await TranslateAsync(rows.TryStoreControlAsync(key, joined.Memory.ToArray(), ct)))
        {
            throw new ObjectExistsException(key);
        }
    }

    private async Task<int> ReadControlAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        byte[] content = (key == SegmentKeys.Marker(book.Cluster.Id) ? _marker ??= await rows.ReadControlAsync(key, ct) : await rows.ReadControlAsync(key, ct))
            ?? throw new ObjectNotFoundException(key);
        ReadOnlyMemory<byte> rest = content.AsMemory((int)Math.Min(position, content.Length));
        int length = Math.Min(rest.Length, destination.Length);
        rest[..length].CopyTo(destination);
        return length;
    }
}
