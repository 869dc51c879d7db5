using Npgsql;
using StreamHouse.Client;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Quorums;

/// <summary>Fleets whose agents hold replicas, and upload nothing unless a setting says so.</summary>
internal static class QuorumFleets
{
    public static TestCluster Create(string database, S3Mock bucket, params string[] settings)
    {
        TestCluster fleet = TestSite.WithoutUploads.CreateCluster(voters: 3);
        fleet.Site.Shared.AddRange(
        [
            "Mode=Distributed", "Cluster:Seeds", "Cluster:Voters", "Peers:SecretPath", "Cluster:HoldsReplicas=true", $"Postgres:Url={database}",
            "ShutdownTimeout=20s", "Cluster:ReplicaTick=25ms", .. ClusterSite.SettingsOf(bucket), .. settings,
        ]);
        return fleet;
    }

    /// <summary>Copies the database of a stopped fleet, and returns the settings that restore the copy.</summary>
    public static async Task<string[]> BackUpAsync(string database)
    {
        NpgsqlConnectionStringBuilder copy = new(database);
        await PostgresServer.QueryAsync(database, $"CREATE DATABASE {copy.Database}_copy TEMPLATE {copy.Database}");
        copy.Database += "_copy";
        return [$"Postgres:Url={copy}", "Broker:AcceptOldMetadata=true"];
    }

    /// <summary>Stops the followers first. The leader then loses its majority, and cannot upload its tail when it stops.</summary>
    public static async Task StopWithoutUploadAsync(this TestCluster fleet)
    {
        ReplicatedPartition partition = await fleet.AwaitPartitionAsync("a", p => p.Leader is not null);
        await Task.WhenAll(partition.Replicas.Where(r => r.Agent != partition.Leader).Select(r => fleet.StopAsync(r.Agent)));
        await fleet.AwaitPartitionAsync(partition.Leader!, p => p.State == ReplicationState.Offline);
        await fleet.StopAllAsync();
    }
}
