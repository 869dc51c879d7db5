using System.Globalization;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Segments;

/// <summary>Names of objects. Readers take only the object id from a key; everything else comes from the manifest row.</summary>
public static class SegmentKeys
{
    private const string Extension = ".seg";
    private const string MilestoneExtension = ".json";
    private const string SharedFolder = "/data/shared/";
    private const string ParkedFolder = "/data/parked/";
    private const string MovedFolder = "/data/merged/moved/";
    private const int IdChars = 36;
    private const int NumberDigits = 20;

    /// <summary>The prefix of all data objects of a cluster.</summary>
    public static string DataPrefix(Guid clusterId) => $"{clusterId:D}/data/";

    /// <summary>The key of the object that names the owner of the cluster's prefix.</summary>
    public static string Marker(Guid clusterId) => $"{clusterId:D}/cluster.json";

    /// <summary>The prefix of a cluster's checkpoints.</summary>
    public static string CheckpointPrefix(Guid clusterId) => $"{clusterId:D}/checkpoints/";

    /// <summary>The prefix of a cluster's milestones. Their keys sort by number.</summary>
    public static string MilestonePrefix(Guid clusterId) => $"{clusterId:D}/history/";

    /// <summary>Key of a milestone.</summary>
    public static string Milestone(Guid clusterId, long number) =>
        string.Create(CultureInfo.InvariantCulture, $"{MilestonePrefix(clusterId)}{number:D20}{MilestoneExtension}");

    /// <summary>Parses the number at the end of a milestone's key.</summary>
    /// <returns>False if the key is not a milestone's.</returns>
    public static bool TryParseMilestone(string key, out long number)
    {
        ArgumentNullException.ThrowIfNull(key);
        number = 0;
        return key.Length > NumberDigits + MilestoneExtension.Length
            && key.EndsWith(MilestoneExtension, StringComparison.Ordinal)
            && long.TryParse(
                key.AsSpan(key.Length - MilestoneExtension.Length - NumberDigits, NumberDigits),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out number);
    }

    /// <summary>Key of an object with one slice.</summary>
    public static string Single(Guid clusterId, TopicPartition partition, long baseOffset, Guid objectId) => string.Create(
        CultureInfo.InvariantCulture,
        $"{clusterId:D}/data/{partition.Topic.Value:N}/{partition.Partition}/{baseOffset:D20}-{objectId:D}{Extension}");

    /// <summary>Whether a key is one of <see cref="Single"/>.</summary>
    internal static bool IsSingle(string key) => TryParseObjectId(key, out _) && key[^(IdChars + Extension.Length + 1)] == '-';

    /// <summary>Key of an object with slices of several partitions.</summary>
    public static string Mixed(Guid clusterId, DateTimeOffset created, Guid objectId) => string.Create(
        CultureInfo.InvariantCulture,
        $"{clusterId:D}/data/mixed/{created.UtcDateTime:yyyy'/'MM'/'dd}/{objectId:D}{Extension}");

    /// <summary>The prefix of the objects that merging has made.</summary>
    public static string MergedPrefix(Guid clusterId) => $"{DataPrefix(clusterId)}merged/";

    /// <summary>Whether a key is one of <see cref="Merged"/>.</summary>
    public static bool IsMerged(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return key.Contains("/data/merged/", StringComparison.Ordinal);
    }

    /// <summary>Key of an object that replaces slices of other objects.</summary>
    public static string Merged(Guid clusterId, DateTimeOffset created, Guid objectId) => string.Create(
        CultureInfo.InvariantCulture, $"{MergedPrefix(clusterId)}{created.UtcDateTime:yyyy'/'MM'/'dd}/{objectId:D}{Extension}");

    /// <summary>Key of an object with the live slices of objects that have dead bytes. It counts as merged.</summary>
    internal static string Moved(Guid clusterId, DateTimeOffset created, Guid objectId) => string.Create(
        CultureInfo.InvariantCulture, $"{clusterId:D}{MovedFolder}{created.UtcDateTime:yyyy'/'MM'/'dd}/{objectId:D}{Extension}");

    /// <summary>Whether a key is one of <see cref="Moved"/>. Such an object may use a reserve, because it lets larger ones be deleted.</summary>
    public static bool IsMoved(string key) => key.Contains(MovedFolder, StringComparison.Ordinal);

    /// <summary>Key of an object that an API server stores for appends by reference. A leader derives it from the id.</summary>
    public static string Shared(Guid clusterId, Guid objectId) => $"{clusterId:D}{SharedFolder}{objectId:D}{Extension}";

    /// <summary>Whether a key is one of <see cref="Shared"/>. The offsets in such an object count from 0.</summary>
    public static bool IsShared(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return key.Contains(SharedFolder, StringComparison.Ordinal);
    }

    /// <summary>The prefix of the objects that were made during an outage of the bucket. They lie on the servers' disks until it is back.</summary>
    internal static string ParkedPrefix(Guid clusterId) => $"{clusterId:D}{ParkedFolder}";

    /// <summary>Key of an object under <see cref="ParkedPrefix"/>.</summary>
    internal static string Parked(Guid clusterId, Guid objectId) => $"{ParkedPrefix(clusterId)}{objectId:D}{Extension}";

    /// <summary>Whether a key is one of <see cref="Parked"/>.</summary>
    public static bool IsParked(string key) => key.Contains(ParkedFolder, StringComparison.Ordinal);

    /// <summary>Key of the object that a process stores and deletes to see whether it can write.</summary>
    public static string Probe(Guid clusterId, Guid incarnation) => $"{ProbePrefix(clusterId)}{incarnation:D}.json";

    /// <summary>The prefix of each <see cref="Probe"/>.</summary>
    internal static string ProbePrefix(Guid clusterId) => $"{clusterId:D}/probes/";

    /// <summary>Key of the object that pauses garbage collection. It lies among the data objects, so the search for orphans sees it.</summary>
    public static string CollectionPaused(Guid clusterId) => $"{DataPrefix(clusterId)}collection-paused.json";

    /// <summary>Returns true if a key can be that of a segment of the cluster.</summary>
    public static bool IsSegment(Guid clusterId, string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return ObjectKey.IsValid(key) && key.StartsWith(DataPrefix(clusterId), StringComparison.Ordinal) && TryParseObjectId(key, out _);
    }

    /// <summary>Parses the object id at the end of a segment's key.</summary>
    /// <returns>False if the key is not a segment's.</returns>
    public static bool TryParseObjectId(string key, out Guid objectId)
    {
        ArgumentNullException.ThrowIfNull(key);
        objectId = default;
        return key.Length > IdChars + Extension.Length
            && key.EndsWith(Extension, StringComparison.Ordinal)
            && key[^(IdChars + Extension.Length + 1)] is '-' or '/'
            && Guid.TryParseExact(key.AsSpan(key.Length - IdChars - Extension.Length, IdChars), "D", out objectId);
    }
}
