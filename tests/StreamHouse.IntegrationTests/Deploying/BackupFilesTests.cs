using k8s;
using k8s.Models;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Recovery;

namespace StreamHouse.IntegrationTests.Deploying;

public sealed class BackupFilesTests
{
    [Fact]
    public async Task Commands_of_the_timer_and_of_the_cron_job_make_a_backup_and_prune_only_after_its_drill()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        const string Program = "/usr/local/bin/streamctl", Start = $"ExecStart={Program} ";
        string unit = DeployFiles.Read("backup/streamhouse-backup.service"), timer = rig.PathOf("streamhouse-backup.timer");
        await File.WriteAllTextAsync(Path.ChangeExtension(timer, "service"), unit.Replace(Program, Path.GetFullPath(CliRun.Executable)));
        File.Copy(DeployFiles.PathOf("backup/streamhouse-backup.timer"), timer);
        (await DeployFiles.RunAsync("systemd-analyze", "verify", timer)).Error.ShouldNotContain("streamhouse-backup");

        string[] lines = [.. unit.Split('\n').Where(line => line.StartsWith(Start, StringComparison.Ordinal)).Select(line => line[Start.Length..])];
        V1PodSpec pod = KubernetesYaml.LoadAllFromString(DeployFiles.Read("backup/cronjob.yaml"), strict: true).OfType<V1CronJob>().Single()
            .Spec.JobTemplate.Spec.Template.Spec;
        pod.InitContainers.Concat(pod.Containers).Select(c => string.Join(' ', c.Command.Skip(1)).Replace('(', '{').Replace(')', '}')).ShouldBe(lines);
        string keep = DeployFiles.Assignments(DeployFiles.Read("backup/backup.env").Split('\n'))["BACKUP_KEEP"];
        lines.Select(line => line.Contains("--keep", StringComparison.Ordinal)).ShouldBe([false, false, true]);
        foreach ((string line, string phrase) in lines.Zip(["Backed up 1 topic", "can be restored", "Freed"]))
        {
            await rig.RunAsync(line.Replace("${BACKUP_TO}", rig.Vault).Replace("${BACKUP_KEEP}", keep), 0, phrase);
        }
    }
}
