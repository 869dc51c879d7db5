using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Testing.Resources;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Objects;

/// <summary>The store in memory, with hooks for delays, failures and wrong data. It passes for a bucket, and its clock stands at 1970.</summary>
internal sealed class HookedObjectStore : MemoryObjectStore, IObjectStore
{
    private int _reads;

    public HookedObjectStore()
        : base(new ManualTimeProvider(DateTimeOffset.UnixEpoch)) => IsLocal = false;

    /// <summary>The store refuses objects beyond this size of all together.</summary>
    public long? BytesMax { get; set; }

    /// <summary>Whether it knows its room, like a folder.</summary>
    public bool KnowsRoom { get; set; }

    public StoreRoom? Room => KnowsRoom && FreeBytes is { } free ? new(free) : null;

    /// <summary>Number of reads.</summary>
    public int Reads => Volatile.Read(ref _reads);

    /// <summary>Runs before each read. It may wait or throw.</summary>
    public Func<string, long, Task>? BeforeRead { get; set; }

    /// <summary>Runs before each deletion. It may wait or throw.</summary>
    public Func<Task>? BeforeDelete { get; set; }

    /// <summary>Returns true for objects whose deletion must fail.</summary>
    public Func<string, bool>? FailDelete { get; set; }

    /// <summary>Null if no object can be pinned.</summary>
    public PinnedObjects? Pinned { get; set; }

    public IEnumerable<string> Keys => Objects.Keys;

    private long? FreeBytes => BytesMax is { } limit ? limit - Objects.Values.Sum(stored => (long)stored.Bytes.Length) : null;

    public byte[] this[string key]
    {
        get => Objects[key].Bytes;
        set => Objects.AddOrUpdate(key, (value, DateTimeOffset.UnixEpoch), (_, stored) => (value, stored.Created));
    }

    /// <summary>Sets the modification time that listings return.</summary>
    public void SetLastModified(string key, DateTimeOffset time) => Objects[key] = (this[key], time);

    public PinnedRange? TryPin(string key, long position, int length) => Pinned?.TryPin(key, this[key], position, length);

    public override Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct) =>
        content.Sum(piece => piece.Length) > FreeBytes
            ? Task.FromException(new ObjectStoreFullException("The store in memory is full."))
            : base.PutAsync(key, content, ct);

    public override async Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        Interlocked.Increment(ref _reads);
        await (BeforeRead?.Invoke(key, position) ?? Task.CompletedTask);
        return await base.ReadAsync(key, position, destination, ct);
    }

    public override async Task DeleteAsync(string key, CancellationToken ct)
    {
        await (BeforeDelete?.Invoke() ?? Task.CompletedTask);
        if (FailDelete?.Invoke(key) == true)
        {
            throw new ObjectStoreException($"{key} cannot be deleted, says the test");
        }
        await base.DeleteAsync(key, ct);
    }
}
