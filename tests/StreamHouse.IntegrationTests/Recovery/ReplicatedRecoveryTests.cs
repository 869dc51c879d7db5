using StreamHouse.Client;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Recovery;

public sealed class ReplicatedRecoveryTests(Azurite azurite)
{
    [Fact]
    public async Task Cluster_undeletes_a_quorum_topic_and_is_restored_as_one_server_that_grows()
    {
        await using RecoveryRig rig = new(voters: 3), next = new();
        await rig.Servers.FoundAsync(RecordDurability.Quorum);
        foreach (string node in rig.Servers.Site.Seeds)
        {
            rig.Variables["STREAMHOUSE_ADDR"] = rig.Servers[node].Endpoints.Grpc;
            await rig.RunAsync($"backup create --to {rig.Vault} -o json", 0, "\"incompletePartitions\": 0");
        }
        await rig.RunAsync("topic delete orders");
        await rig.RunAsync("topic undelete orders");
        await rig.Servers.ShouldServeAsync("c");
        await rig.RunAsync($"backup create --to {rig.Vault}");
        await rig.Servers.StopAllAsync();

        await rig.RunAsync($"cluster restore --from {rig.Vault} --data-dir {rig.PathOf("a")}", 1, "node of a Raft cluster");
        await rig.RunAsync($"cluster restore --from {rig.Vault} --data-dir {next.PathOf("a")}");

        next.Servers.Written = rig.Servers.Written;
        await next.StartServerAsync("a");
        await next.Servers.ShouldServeAsync("a");
        await next.RunAsync("topic describe orders", 0, "quorum");
        await next.RunAsync("topic branch orders trial", 0, "9 records");
    }

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task Fleet_keeps_its_replicas_in_a_rebuild_and_founds_new_ones_after_a_restore_from_azure()
    {
        using S3Mock bucket = new(), empty = new();
        await using RecoveryRig rig = new(voters: 3);
        AzureStoreOptions container = await azurite.CreateContainerAsync();
        Azurite.VariablesOf(container).ToList().ForEach(variable => rig.Variables[$"BACKUP_{variable.Key}"] = variable.Value);
        await UseStoresAsync(rig, bucket);
        await rig.Servers.FoundAsync(RecordDurability.Quorum);
        await rig.StartServerAsync("api", "Role=Api", "Cluster:HoldsReplicas=false");
        await rig.CommitAsync(2);
        await rig.RunAsync("topic branch orders trial --groups", 0, "3 records");
        await rig.RunAsync($"backup create --to azure://{container.Container}/prod/");
        await rig.Servers.WriteAsync("a");
        await UseStoresAsync(rig, bucket);
        await rig.RunAsync("cluster rebuild", 1, "Stop them first");
        await rig.Servers.StopAllAsync();

        int calls = bucket.Calls.Count;
        await rig.RunAsync("cluster drill");
        bucket.Calls.Skip(calls).ShouldAllBe(call => call.Method == "GET");
        await rig.RunAsync("cluster rebuild");
        await rig.Servers.StartAllAsync("a", "b", "c");
        await rig.Servers.ShouldServeAsync("b");
        await rig.Servers.StopAllAsync();

        await UseStoresAsync(rig, empty);
        await rig.RunAsync($"cluster restore --from azure://{container.Container}/prod");
        rig.Servers.Written = 3;
        await rig.Servers.StartAllAsync("d", "e", "f");
        await rig.Servers.ShouldServeAsync("d");
        (await rig.ReadOffsetAsync("e", "trial")).ShouldBe(2);
    }

    [Fact]
    public async Task Each_restore_of_a_fleet_leaves_out_the_later_records_in_the_folders_of_its_former_replicas()
    {
        using S3Mock bucket = new(), second = new(), third = new();
        await using RecoveryRig rig = new(voters: 3);
        await UseStoresAsync(rig, bucket);
        await rig.Servers.FoundAsync(RecordDurability.Quorum);
        rig.Variables["STREAMHOUSE_ADDR"] = rig.Servers["a"].Endpoints.Grpc;
        await rig.RunAsync($"backup create --to {rig.Vault} -o json", 0, "\"incompletePartitions\": 0");
        await rig.Servers.WriteAsync("a");

        foreach (S3Mock empty in new[] { second, third })
        {
            await rig.Servers.StopAllAsync();
            await UseStoresAsync(rig, empty);
            await rig.RunAsync($"cluster restore --from {rig.Vault}");
            rig.Servers.Written = 3;
            await rig.Servers.StartAllAsync("a", "b", "c");
            await rig.Servers.ShouldServeAsync("b");
        }
    }

    private static async Task UseStoresAsync(RecoveryRig rig, S3Mock bucket)
    {
        (Dictionary<string, string> set, S3StoreOptions s3) = (rig.Variables, bucket.Options);
        (set["DATABASE_URL"], set["STREAMHOUSE_BUCKET"], set["AWS_ENDPOINT_URL"]) = (await PostgresServer.CreateDatabaseAsync(), s3.Bucket, bucket.Endpoint);
        (set["AWS_ACCESS_KEY_ID"], set["AWS_SECRET_ACCESS_KEY"], set["AWS_ALLOW_HTTP"]) = (s3.AccessKeyId!, s3.SecretAccessKey!, "true");
        rig.Servers.Site.Shared.AddRange(
        [
            "Mode=Distributed", "Cluster:Seeds", "Cluster:Voters", "Peers:SecretPath", "Cluster:HoldsReplicas=true", $"Postgres:Url={set["DATABASE_URL"]}",
            "Lifecycle:MilestoneInterval=2s", .. ClusterSite.SettingsOf(bucket),
        ]);
    }
}
