using StreamHouse.Broker.Segments;
using StreamHouse.Hosting.Stores;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Starting;

namespace StreamHouse.Hosting.Clusters;

/// <summary>Decides whether a node takes over the data of a single server. It changes nothing.</summary>
internal static class GrowthCheck
{
    /// <summary>Whether a folder has the data of a single server, which a new cluster can take over.</summary>
    /// <exception cref="StartupException">The cluster would lose some of that data.</exception>
    public static bool Grows(DataFolder folder, ServerSettings settings)
    {
        if (NodeFolder.IsOfNode(folder))
        {
            return false;
        }
        if (!File.Exists(folder.PathOf(NodeFolder.MetadataName)))
        {
            // The node would delete the log as soon as its cluster serves.
            return List(folder.PathOf("wal")).Length == 0 ? false : throw new StartupException(
                ExitCode.DataRefused,
                $"The data folder '{folder.Path}' has the node log of a single server, but no metadata.db. "
                + "Restore that file, or choose an empty folder. "
                + "A server with its metadata in PostgreSQL cannot grow into a Raft cluster. Nothing was changed.");
        }
        string objects = folder.PathOf("objects");
        return Buckets.Of(settings) is null || !List(objects).Any(IsPrefixOfCluster) ? true : throw new StartupException(
            ExitCode.InvalidConfiguration,
            $"The single server has its objects in '{objects}', but this node names a bucket. Remove S3:Bucket and Azure:Container. "
            + "If the single server already runs with this bucket, move that folder away instead. Nothing was changed.");

        bool IsPrefixOfCluster(string path) =>
            Guid.TryParseExact(Path.GetFileName(path), "D", out Guid cluster) && File.Exists(Path.Combine(objects, SegmentKeys.Marker(cluster)));
    }

    private static string[] List(string path) => Directory.Exists(path) ? Directory.GetFileSystemEntries(path) : [];
}
