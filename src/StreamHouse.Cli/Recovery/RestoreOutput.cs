using System.Text.Json.Nodes;
using StreamHouse.Cli.Shell;
using StreamHouse.Storage.Restoring;

namespace StreamHouse.Cli.Recovery;

/// <summary>The results of a restore, a rebuild and a drill. Their duration counts from the creation of this object.</summary>
internal sealed class RestoreOutput(Terminal terminal, bool isJson, bool hasKey)
{
    private readonly long _began = terminal.Clock.GetTimestamp();

    public void WriteRestore(RestoreReport report, string location)
    {
        string what = report.Losses.Count > 0 ? "a part of the backup" : "the backup";
        Write(report, $"{(report.IsInstalled ? "Restored" : "Can restore")} {what}, with its objects in {location}.", isBackup: true);
        if (report.Losses.Count > 0)
        {
            terminal.Error.WriteLine(
                "Reads stop at lost records until: streamctl topic trim TOPIC --partition N --before-offset N. "
                + "That also deletes all earlier records, so export them first.");
        }
        if (!report.IsInstalled)
        {
            terminal.Error.WriteLine("A dry run does not read the objects' checksums. 'streamctl cluster drill' does.");
        }
        terminal.Error.WriteLine("Topics, users and rights that were removed after the checkpoint come back with it. Remove them again.");
        WriteNextStep(report);
    }

    public void WriteRebuild(RestoreReport report, string location)
    {
        string verb = report.IsInstalled ? "Rebuilt" : report.Losses.Count == 0 ? "Can rebuild" : "Can only partly rebuild";
        Write(report, $"{verb} the database from {location}.", isBackup: false);
        terminal.Error.WriteLine("The rebuilt cluster cannot undelete or go back to earlier times. Only --at of this command can.");
        if (!report.IsInstalled && report.Losses.Count == 0)
        {
            terminal.Error.WriteLine("A dry run does not check that all servers have stopped.");
        }
        WriteNextStep(report);
    }

    public void WriteDrill(RestoreReport report, bool isBackup, string location) => Write(
        report,
        $"{(isBackup ? "The backup in" : "The cluster in")} {location} can be {(isBackup ? "restored" : "rebuilt")}"
        + $"{(report.Losses.Count > 0 ? " only in part" : "")}. Read and appended to {Plural.Of(report.PartitionsTried, "partition")} of a temporary copy.",
        isBackup);

    private bool LosesUsers(RestoreReport report) => report.Users == 0 && report.Index.Contents.LosesUsers(hasKey);

    private IEnumerable<string> ListLosses(RestoreReport report, bool isBackup)
    {
        yield return isBackup ? "everything after the checkpoint" : "changes of group offsets, topics, settings and rights after the checkpoint";
        if (report.TopicsWithoutTails > 0)
        {
            yield return $"the records of {Plural.Of(report.TopicsWithoutTails, "local or quorum topic")} that are not in objects yet";
        }
        if (isBackup && BackupOutput.CountIncomplete(report.Index) is > 0 and int incomplete)
        {
            yield return $"perhaps the last records before it, in {Plural.Of(incomplete, "partition")}";
        }
        if (LosesUsers(report))
        {
            yield return report.Index.Contents.KeyId is null ? "all users, which older servers left out" : "all users, without --key-file";
        }
    }

    private void Write(RestoreReport report, string headline, bool isBackup)
    {
        TimeSpan duration = terminal.Clock.GetElapsedTime(_began);
        string[] lost = [.. ListLosses(report, isBackup), .. report.Losses.Select(loss => $"{loss}")];
        if (isJson)
        {
            Output.Json(terminal, new JsonObject
            {
                ["executed"] = report.IsInstalled, ["source"] = isBackup ? "backup" : "bucket", ["clusterId"] = $"{report.Index.ClusterId}",
                ["takenAt"] = TimeText.Format(report.Checkpoint.TakenAt),
                ["ageMs"] = (long)(terminal.Clock.GetUtcNow() - report.Checkpoint.TakenAt).TotalMilliseconds, ["durationMs"] = (long)duration.TotalMilliseconds,
                ["topics"] = report.Topics, ["records"] = report.Records, ["replayedRecords"] = report.Replayed, ["groups"] = report.Groups,
                ["users"] = report.Users, ["objects"] = report.Objects.Objects, ["bytes"] = report.Objects.Bytes, ["partitionsTried"] = report.PartitionsTried,
                ["recoveredTopics"] = new JsonArray([.. report.Recovered.Select(t => new JsonObject { ["name"] = t.Name, ["formerName"] = t.FormerName })]),
                ["gaps"] = report.Losses.Count, ["lost"] = new JsonArray([.. lost.Select(loss => (JsonNode)loss)]),
            });
            return;
        }
        Output.Line(terminal, headline);
        Fields fields = new Fields().Add("Cluster", $"{report.Index.ClusterId}").Add("Checkpoint", TimeText.WithAge(report.Checkpoint.TakenAt, terminal.Clock))
            .Add("Contents", $"{Plural.Of(report.Topics, "topic")}, {Plural.Of(report.Groups, "group")}, {Plural.Of(report.Users, "user")}")
            .Add(
                "Records",
                $"{report.Records:N0} in {ObjectProgress.Describe(report.Objects)}{(isBackup ? "" : $", {report.Replayed:N0} after the checkpoint")}");
        report.Recovered.ToList().ForEach(topic => fields.Add("Recovered", $"{topic.FormerName} as {topic.Name}"));
        Array.ForEach(lost, loss => fields.Add(report.IsInstalled ? "Lost" : "Would lose", loss));
        fields.Add("Took", $"{duration.TotalSeconds:0.0} s").Write(terminal);
    }

    private void WriteNextStep(RestoreReport report)
    {
        terminal.Error.WriteLine("Retention and compaction are paused until: streamctl topic resume --all");
        if (report.IsInstalled)
        {
            string admin = report is { Users: 0, Index.Contents.HasLogins: true } ? " with --create-admin" : "";
            terminal.Error.WriteLine($"Start the servers{admin}. Then restart consumers and transactional producers.");
        }
        if (LosesUsers(report))
        {
            string cure = report.Index.Contents.KeyId is null
                ? "Add each again with 'streamctl user add'."
                : "To keep them, pass the servers' Recovery:KeyFile with --key-file.";
            terminal.Error.WriteLine($"WARNING: ALL USERS {(report.IsInstalled ? "ARE" : "WOULD BE")} LOST, so their clients cannot log in. {cure}");
        }
    }
}
