using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Stores;
using StreamHouse.Services.Settings;
using StreamHouse.Storage.Caching;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Hosting.Settings;

/// <summary>Checks the settings of a server that shares its metadata store with others.</summary>
internal static class FleetSettings
{
    /// <summary>Returns all problems, each with the key of its setting.</summary>
    public static IEnumerable<string> FindProblems(ServerSettings settings)
    {
        ClusterMembership membership = settings.Get<ClusterMembership>();
        if (membership.RenewInterval > membership.SessionTimeToLive / 3)
        {
            yield return "Cluster:RenewInterval: must be at most a third of Cluster:SessionTimeToLive, so that one lost renewal does not end the session.";
        }
        if (settings.Get<S3StoreOptions>().Bucket.Length > 0 && settings.Get<AzureStoreOptions>().Container.Length > 0)
        {
            yield return "S3:Bucket, Azure:Container: a server has one object store. Set only STREAMHOUSE_BUCKET or STREAMHOUSE_CONTAINER.";
        }
        if (settings.Get<ClusterOptions>().HoldsReplicas && settings.Get<ServerOptions>() is { IsDistributed: false } or { IsApiServer: true })
        {
            yield return "Cluster:HoldsReplicas: only the agents of a fleet and the nodes of a cluster hold replicas. Remove it from this server.";
        }
        bool hasCache = settings.Get<DiskCacheOptions>().Folder.Length > 0;
        if (settings.Get<ServerOptions>().Role == ServerRole.Cold && !hasCache)
        {
            yield return "Cache:Folder: a cold server needs a folder for its disk cache, such as /var/cache/streamhouse.";
        }
        if (hasCache && !settings.Get<ServerOptions>().IsDistributed && Buckets.Of(settings) is null)
        {
            yield return "Cache:Folder: the objects of this server are on its own disk already. Remove the setting, or use a bucket.";
        }
        if (!settings.Get<ServerOptions>().IsDistributed)
        {
            if (settings.Get<TopicOptions>().DurabilityDefault == Durability.Quorum)
            {
                yield return "Topics:DurabilityDefault: a single server has no replicas. Choose Local or Object, or run a cluster (Mode=Cluster).";
            }
            yield break;
        }
        if (settings.Get<ServerOptions>().Drain)
        {
            yield return "Drain: only a unified server has a node log. To move the partitions of a distributed one, use 'streamctl agent drain'.";
        }
        if (string.IsNullOrWhiteSpace(membership.AgentId))
        {
            yield return "Cluster:AgentId: a distributed server needs a permanent name of its own, such as agent-1 (AGENT_ID).";
        }
        if (settings.Get<ServerOptions>().IsCluster)
        {
            yield break;
        }
        if (settings.Get<ClusterOptions>().HoldsReplicas && ClusterSettings.FindPortClash(settings) is { } clash)
        {
            yield return clash;
        }
        if (settings.Get<PostgresOptions>().Url.Length == 0)
        {
            yield return "Postgres:Url: a distributed server needs a PostgreSQL database that all servers of its cluster share (DATABASE_URL).";
        }
        if (Buckets.Of(settings) is null)
        {
            yield return "S3:Bucket: a distributed server needs a bucket that all servers of its cluster share (STREAMHOUSE_BUCKET). "
                + "For Azure, set Azure:Container (STREAMHOUSE_CONTAINER).";
        }
    }
}
