using StreamHouse.Broker.Segments;

namespace StreamHouse.Replication.Copies;

/// <summary>
/// The metadata of the objects in the nodes' folders. Only a node itself registers and forgets its copies. Its writes keep their order, so no
/// row outlives its file.
/// </summary>
internal interface ICopyStore
{
    /// <summary>Records a file that the node has synced.</summary>
    /// <returns>False if the file must not count. The node then deletes it.</returns>
    Task<bool> RegisterCopyAsync(CopyRow copy, CopyOrigin origin, CancellationToken ct);

    /// <summary>Removes the row of a file that is gone.</summary>
    Task<bool> ForgetCopyAsync(string key, int node, CancellationToken ct);

    /// <summary>All rows of a key, including marked ones.</summary>
    Task<IReadOnlyList<CopyRow>> FindCopiesAsync(string key, CancellationToken ct);

    /// <summary>A page of one node's rows, by key.</summary>
    Task<IReadOnlyList<CopyRow>> ListCopiesAsync(int node, string after, int limit, CancellationToken ct);

    /// <summary>Some keys whose files a node must delete.</summary>
    Task<IReadOnlyList<string>> ListMarkedAsync(int node, int limit, CancellationToken ct);

    /// <summary>See <see cref="IObjectStore.ListAsync"/>.</summary>
    Task<IReadOnlyList<StoredObject>> ListObjectsAsync(string prefix, string? after, int limit, CancellationToken ct);

    /// <summary>Marks all copies of an object for deletion, or deletes a control object.</summary>
    Task<bool> DeleteObjectAsync(string key, CancellationToken ct);

    /// <summary>Stores a control object in the metadata itself. Returns false if it exists.</summary>
    Task<bool> TryStoreControlAsync(string key, byte[] content, CancellationToken ct);

    Task<byte[]?> ReadControlAsync(string key, CancellationToken ct);
}

/// <summary>One row of <c>object_copies</c>.</summary>
/// <param name="Key">The object.</param>
/// <param name="Node">The node with the file.</param>
/// <param name="Put">The random id of the PUT, which tells two writers of a key apart. 0 for a file that a node has found.</param>
/// <param name="Checksum">The CRC-32C of the object. Null for an object of a grown server, until a node has read it.</param>
/// <param name="Bytes">The size of the object.</param>
internal sealed record CopyRow(string Key, int Node, long Put, uint? Checksum, long Bytes)
{
    public CopyState State { get; init; }

    /// <summary>When the object was stored, in milliseconds since 1970. 0 in a registration stands for now.</summary>
    public long StoredAt { get; init; }

    /// <summary>Whether a file can be a sound copy of this row's object.</summary>
    public bool Matches(CopyRow file) => Bytes == file.Bytes && (Checksum ?? file.Checksum) == file.Checksum;
}

/// <summary>The numbers are stored.</summary>
internal enum CopyState
{
    Sound = 0,

    /// <summary>The file has a wrong checksum. It does not count, but stays until a sound one replaces it.</summary>
    Damaged = 1,

    /// <summary>The node must delete the file, and then the row.</summary>
    Marked = 2,
}

/// <summary>How a node has got a file.</summary>
internal enum CopyOrigin
{
    /// <summary>From the writer. The first registered PUT of a key wins.</summary>
    Put = 0,

    /// <summary>From another node. The object must still exist.</summary>
    Repair = 1,

    /// <summary>It was in the folder. It always gets a row, because the metadata may have lost the object.</summary>
    Found = 2,
}

/// <summary>The marker and the milestones. Processes race to write them, and every start reads them. So the metadata holds them itself.</summary>
internal static class ControlObjects
{
    public static bool Contains(Guid cluster, string key) =>
        key == SegmentKeys.Marker(cluster) || key.StartsWith(SegmentKeys.MilestonePrefix(cluster), StringComparison.Ordinal);
}
