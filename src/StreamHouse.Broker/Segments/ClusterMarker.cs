using System.Buffers;
using System.Globalization;
using System.Text.Json;
using StreamHouse.Contracts;

namespace StreamHouse.Broker.Segments;

/// <summary>
/// The object <c>{clusterId}/cluster.json</c>, which says which cluster owns a prefix of an object store. It reveals a wrong bucket, a second
/// server or a lost metadata file at the start. Otherwise each of them would look like a store full of orphans.
/// </summary>
public static class ClusterMarker
{
    private const int FormatVersion = 1;
    private const int MarkerBytesMax = 64 * 1024;
    private const int PrefixesMax = 1000;

    /// <summary>Checks that the store belongs to the cluster. Writes the marker if both are new.</summary>
    /// <param name="store">The object store.</param>
    /// <param name="clusterId">The cluster id in the metadata.</param>
    /// <param name="manifestHasObjects">Whether the metadata refers to objects. If so, the marker must exist.</param>
    /// <param name="allowOtherClusters">Whether a new cluster may share the store with others, each with its own prefix.</param>
    /// <param name="now">The creation time to write to the marker.</param>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.DataDamaged"/>: store and metadata do not belong together. The message says what to check.
    /// </exception>
    /// <exception cref="ObjectStoreException">The store does not respond.</exception>
    public static async Task VerifyOrCreateAsync(
        IObjectStore store, Guid clusterId, bool manifestHasObjects, bool allowOtherClusters, DateTimeOffset now, CancellationToken ct)
    {
        if (!await VerifyAsync(store, clusterId, manifestHasObjects, allowOtherClusters, ct))
        {
            await CreateAsync(store, SegmentKeys.Marker(clusterId), clusterId, now, ct);
        }
    }

    /// <summary>
    /// Makes the checks of <see cref="VerifyOrCreateAsync"/>, and writes nothing. Returns false if the marker has yet to be written.
    /// </summary>
    public static async Task<bool> VerifyAsync(
        IObjectStore store, Guid clusterId, bool manifestHasObjects, bool allowOtherClusters, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(store);
        string key = SegmentKeys.Marker(clusterId);
        if (await ReadAsync(store, key, ct) is { } found)
        {
            if (found != clusterId)
            {
                throw Refuse($"'{key}' in {store.Location} names cluster {found:D}, not {clusterId:D}. It was changed; restore it.");
            }
            return true;
        }
        if (manifestHasObjects)
        {
            throw Refuse(
                $"The metadata of cluster {clusterId:D} refers to objects, but {store.Location} has no '{key}'. "
                + "It is the wrong bucket or folder, or its objects were deleted. Correct the address, or restore the objects.");
        }
        if (await store.ListAsync($"{clusterId:D}/", null, 1, ct) is [StoredObject unexpected, ..])
        {
            if (await ReadAsync(store, key, ct) == clusterId)
            {
                // Another process of this cluster, which is starting too, has just written the marker.
                return true;
            }
            throw Refuse(
                $"{store.Location} has '{unexpected.Key}' but no '{key}'. The marker was deleted. Restore it, then start the cluster.");
        }
        if (!allowOtherClusters && await FindOtherAsync(store, clusterId, ct) is { } other)
        {
            throw Refuse(
                $"The metadata is new (cluster {clusterId:D}), but {store.Location} holds cluster {other:D}. "
                + "If its metadata was lost, restore the database or its file, or run 'streamctl cluster rebuild'. "
                + "If 'streamctl cluster restore' was interrupted, run it again. Otherwise use another bucket or folder. "
                + "Broker:AllowOtherClusters lets several clusters share this one.");
        }
        return false;
    }

    private static async Task CreateAsync(IObjectStore store, string key, Guid clusterId, DateTimeOffset now, CancellationToken ct)
    {
        var output = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(output))
        {
            json.WriteStartObject();
            json.WriteNumber("version", FormatVersion);
            json.WriteString("clusterId", clusterId.ToString("D"));
            json.WriteString("createdAt", now.UtcDateTime.ToString("O", CultureInfo.InvariantCulture));
            json.WriteEndObject();
        }
        try
        {
            await store.PutAsync(key, [output.WrittenMemory], ct);
        }
        catch (ObjectExistsException)
        {
            // Another process may have written the marker first.
            if (await ReadAsync(store, key, ct) != clusterId)
            {
                throw Refuse($"'{key}' in {store.Location} was just written by another cluster.");
            }
        }
    }

    /// <summary>Finds another cluster in the store. Lists one object per top-level prefix instead of all objects.</summary>
    public static async Task<Guid?> FindOtherAsync(IObjectStore store, Guid clusterId, CancellationToken ct)
    {
        string? after = null;
        for (int i = 0; i < PrefixesMax; i++)
        {
            if (await store.ListAsync("", after, 1, ct) is not [StoredObject first, ..])
            {
                return null;
            }
            string prefix = first.Key.Split('/', 2)[0];
            if (Guid.TryParseExact(prefix, "D", out Guid id) && id != clusterId && await HoldsClusterAsync(store, id, ct))
            {
                return id;
            }

            // '0' follows '/', so this key sorts after all keys with this prefix and a slash.
            after = prefix.Length == first.Key.Length ? first.Key : prefix + "0";
        }
        return null;
    }

    private static async Task<bool> HoldsClusterAsync(IObjectStore store, Guid id, CancellationToken ct) =>
        await store.ListAsync(SegmentKeys.Marker(id), null, 1, ct) is [_, ..]
        || await store.ListAsync(SegmentKeys.DataPrefix(id), null, 1, ct) is [_, ..];

    private static async Task<Guid?> ReadAsync(IObjectStore store, string key, CancellationToken ct)
    {
        byte[] bytes = new byte[MarkerBytesMax];
        int length;
        try
        {
            length = await store.ReadAsync(key, 0, bytes, ct);
        }
        catch (ObjectNotFoundException)
        {
            return null;
        }
        try
        {
            using JsonDocument json = JsonDocument.Parse(bytes.AsMemory(0, length));
            int version = json.RootElement.GetProperty("version").GetInt32();
            return version == FormatVersion
                ? json.RootElement.GetProperty("clusterId").GetGuid()
                : throw Refuse(
                    $"'{key}' in {store.Location} is a cluster marker of version {version}; this software reads version {FormatVersion}. "
                    + "Use newer software.");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw new BrokerException(BrokerErrorCode.DataDamaged, $"'{key}' in {store.Location} is not a cluster marker. Restore it.", e);
        }
    }

    private static BrokerException Refuse(string message) => new(BrokerErrorCode.DataDamaged, message);
}
