using StreamHouse.IntegrationTests.Deploying;
using StreamHouse.IntegrationTests.Recovery;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.IntegrationTests.Monitoring;

[Long("It waits for Prometheus's real intervals.")]
public sealed class RecoveryAlertTests
{
    [Fact]
    public async Task Full_target_keeps_the_earlier_backup_and_faults_of_checkpoints_fire()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await using PrometheusServer prometheus = new([new Uri(rig.Servers["a"].Endpoints.Http)]);
        string disk = Directory.CreateDirectory(rig.Vault).FullName;
        await DeployFiles.RunAsync("mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", disk);
        try
        {
            string first = await rig.TimeOfAsync($"backup create --to {disk}");
            await rig.RunAsync("bench produce orders --count 2000 --size 1000 --compression none");
            await rig.RunAsync($"backup create --to {disk} --keep 1", 1, "run the command again");
            await rig.RunAsync($"backup verify --from {disk} --deep", 0, first);
        }
        finally
        {
            await Tool.RunAsync("umount", ["--lazy", disk], "");
        }
        await prometheus.UntilAsync("streamhouse_backup_age_seconds < 600 and streamhouse_checkpoint_age_seconds < 600");

        // A file in the place of the folder fails every export. The database then says that this has lasted for long.
        string folder = Path.GetDirectoryName(rig.ListCheckpointFiles()[0])!;
        Directory.Move(folder, rig.PathOf("away"));
        await File.WriteAllTextAsync(folder, "");
        Change(rig, "backup_at = 1");
        await rig.RunAsync("checkpoint create", 1, "The checkpoint has failed");
        await prometheus.UntilFiresAsync("BackupOld");
        await prometheus.UntilFiresAsync("CheckpointOverdue");
        Change(rig, "due_since = 1, attempts = 10");
        await prometheus.UntilFiresAsync("CheckpointsDropped");

        File.Delete(folder);
        await rig.RunAsync($"backup create --to {disk}");
        await prometheus.UntilAsync("absent(ALERTS{alertname=~'.*(Checkpoint|Backup).*'})");
    }

    private static void Change(RecoveryRig rig, string assignments)
    {
        using SqlSession file = SqliteConnections.OpenWriter(new() { Path = rig.PathOf("a", "metadata.db") }, TimeProvider.System);
        file.Execute($"UPDATE recovery SET {assignments}");
    }
}
