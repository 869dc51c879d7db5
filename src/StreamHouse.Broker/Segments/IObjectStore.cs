using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Broker.Segments;

/// <summary>A store of immutable objects: a local folder or a bucket. All methods are thread-safe.</summary>
public interface IObjectStore
{
    /// <summary>Address of the store, for logs and status.</summary>
    string Location { get; }

    /// <summary>
    /// Whether the objects are on this machine. Reading ahead then starts after a response is sent, because it would compete for the processor.
    /// </summary>
    bool IsLocal => false;

    /// <summary>Whether the store knows that it has no room, also without a failed write of this process. It costs no I/O.</summary>
    bool IsFull => false;

    /// <summary>What the store can still take. Null if it does not know, like a bucket. It sends no request.</summary>
    StoreRoom? Room => null;

    /// <summary>How many requests the store needs to write an object of a size.</summary>
    int RequestsToPut(long bytes) => 1;

    /// <summary>Stores a new object durably. It never overwrites an object, and retries transient faults until the token is cancelled.</summary>
    /// <param name="key">The key, with slashes between its parts.</param>
    /// <param name="content">The bytes, in pieces that must not change until the task completes.</param>
    /// <exception cref="ObjectExistsException">An object with this key exists.</exception>
    /// <exception cref="ObjectStoreException">The store refused, or the outcome is unknown.</exception>
    Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct);

    /// <summary>Does the same and reports progress, so that the caller can tell a slow store from one that is stuck.</summary>
    /// <param name="key">The key, with slashes between its parts.</param>
    /// <param name="content">The bytes, in pieces that must not change until the task completes.</param>
    /// <param name="progress">
    /// Gets the number of bytes that the store has taken since the last report, on any thread. A store that cannot tell never reports.
    /// Gets 0 before the first bytes of a request that the store repeats.
    /// </param>
    Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, IProgress<long>? progress, CancellationToken ct) =>
        PutAsync(key, content, ct);

    /// <summary>Does the same for an object that will stay long and be read rarely. A store may keep it in a cheaper class.</summary>
    Task PutColdAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, IProgress<long>? progress, CancellationToken ct) =>
        PutAsync(key, content, progress, ct);

    /// <summary>
    /// The time for which the store charges an object of <see cref="PutColdAsync"/>, even if it is deleted sooner. Zero without such a class.
    /// </summary>
    TimeSpan ColdChargeMin => TimeSpan.Zero;

    /// <summary>Whether a read of this range will probably cost no request.</summary>
    bool IsCached(string key, long position, int length) => false;

    /// <summary>Pins a range of an object if this machine's page cache has all of it. Otherwise returns null. It never waits for a disk.</summary>
    PinnedRange? TryPin(string key, long position, int length) => null;

    /// <summary>Fills <paramref name="destination"/> from <paramref name="position"/> on. Returns fewer bytes only at the object's end.</summary>
    /// <exception cref="ObjectNotFoundException">The object does not exist.</exception>
    /// <exception cref="ObjectStoreException">The store failed.</exception>
    Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct);

    /// <summary>
    /// Lists one page of the objects whose keys begin with a prefix, in key order. The page has fewer than <paramref name="limit"/> objects only if
    /// no more exist. More may follow a full page.
    /// </summary>
    /// <param name="prefix">The prefix.</param>
    /// <param name="after">The last key of the previous page; null for the first page.</param>
    /// <param name="limit">Most objects to return, 1 to 1,000.</param>
    Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct);

    /// <summary>Deletes an object. Does nothing if it does not exist.</summary>
    Task DeleteAsync(string key, CancellationToken ct);

    /// <summary>Reports that an object's bytes were wrong. A store with several copies checks them before its next read. It never blocks.</summary>
    void ReportDamage(string key)
    {
    }

    /// <summary>Checks that the store responds and accepts our credentials.</summary>
    /// <exception cref="ObjectStoreException">It does not. The message says what to check.</exception>
    Task CheckAsync(CancellationToken ct);
}

/// <summary>An entry of an object list.</summary>
/// <param name="Key">The object's key.</param>
/// <param name="Bytes">The object's size.</param>
/// <param name="LastModified">Time of the last change, by the store's clock.</param>
public readonly record struct StoredObject(string Key, long Bytes, DateTimeOffset LastModified);

/// <summary>An object store refused a request or failed.</summary>
public class ObjectStoreException(string message, Exception? inner = null) : IOException(message, inner)
{
    /// <summary>Whether the same request may succeed later, without a change by the operator.</summary>
    public bool IsTransient { get; init; }

    /// <summary>What prevents every request, if that is known.</summary>
    public ObjectStoreObstacle Obstacle { get; init; }

    /// <summary>What the operator should do. The message ends with it. Empty if the message has no separate advice.</summary>
    public string Advice { get; init; } = "";
}

/// <summary>The free space of a store.</summary>
/// <param name="Bytes">The bytes that it can still take.</param>
/// <param name="Disks">The disks that take objects now. With another number, the bytes may be those of another disk.</param>
public readonly record struct StoreRoom(long Bytes, int Disks = 1);

/// <summary>A cause that prevents every request to an object store.</summary>
public enum ObjectStoreObstacle
{
    /// <summary>The cause is unknown, or concerns only some requests.</summary>
    None,

    /// <summary>The store cannot be reached, or is out of service.</summary>
    Unreachable,

    /// <summary>No credentials could be obtained, so the store was not asked.</summary>
    NoCredentials,

    /// <summary>The store does not accept the credentials.</summary>
    WrongCredentials,

    /// <summary>The bucket does not exist at this address.</summary>
    NoBucket,
}

/// <summary>The object does not exist.</summary>
public sealed class ObjectNotFoundException(string key, Exception? inner = null) : ObjectStoreException($"Object '{key}' does not exist.", inner)
{
    /// <summary>The missing key.</summary>
    public string Key { get; } = key;
}

/// <summary>An object with this key exists already. It was not changed.</summary>
public sealed class ObjectExistsException(string key, Exception? inner = null) : ObjectStoreException($"Object '{key}' exists already.", inner);

/// <summary>The store has no space left. Retry once there is some.</summary>
public sealed class ObjectStoreFullException : ObjectStoreException
{
    /// <param name="message">Which store is full.</param>
    /// <param name="inner">The exception that caused this one, if any.</param>
    public ObjectStoreFullException(string message, Exception? inner = null) : base(message, inner) => IsTransient = true;
}
