using System.Text.Json.Nodes;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Cli.Shell;
using StreamHouse.Storage.Backups;

namespace StreamHouse.Cli.Recovery;

/// <summary>The results of <c>streamctl backup</c>.</summary>
internal sealed class BackupOutput(Terminal terminal, bool isJson)
{
    public static int CountIncomplete(CheckpointIndex index) => index.Incomplete.Values.Sum(partitions => partitions.Length);

    /// <summary>Says what a backup lacks of the cluster at its time.</summary>
    public static List<string> ListGaps(CheckpointIndex index)
    {
        List<string> gaps = [];
        if (index.Contents.LosesUsers(hasKey: true))
        {
            gaps.Add("The backup has no users, because servers of release 0.6.0 or older leave them out without a Recovery:KeyFile.");
        }
        if (index.Incomplete.Count > 0)
        {
            string partitions = Plural.Of(CountIncomplete(index), "partition");
            gaps.Add($"The backup may lack the newest records of {partitions}, whose leaders did not upload in time.");
        }
        return gaps;
    }

    public void Write(Vault vault, BackupReport report, PruningReport? pruned, bool isDryRun)
    {
        if (isJson)
        {
            JsonObject json = JsonOf(report.Name, report.Index);
            (json["executed"], json["objects"], json["bytes"]) = (!isDryRun, report.Objects.Objects, report.Objects.Bytes);
            (json["copiedObjects"], json["copiedBytes"]) = (report.Copied.Objects, report.Copied.Bytes);
            (json["deletedBackups"], json["deletedBytes"]) = (pruned?.Backups.Count ?? 0, pruned?.Objects.Bytes ?? 0);
            Output.Json(terminal, json);
        }
        else
        {
            Output.Line(
                terminal,
                $"{(isDryRun ? "Can back" : "Backed")} up {Plural.Of(report.Index.Contents.Topics, "topic")} as of {TimeText.Format(report.Name.TakenAt)} "
                + $"to {vault.Store.Location}.");
            Output.Line(
                terminal, $"{(isDryRun ? "To copy" : "Copied")}: {ObjectProgress.Describe(report.Copied)} of {ObjectProgress.Describe(report.Objects)}.");
        }
        WriteDeleted(pruned, isDryRun);
        ListGaps(report.Index).ForEach(terminal.Error.WriteLine);
    }

    public void Write(PruningReport pruned, bool isDryRun)
    {
        WriteDeleted(pruned, isDryRun);
        if (isJson)
        {
            Output.Json(
                terminal, new JsonObject { ["executed"] = !isDryRun, ["deletedBackups"] = pruned.Backups.Count, ["deletedBytes"] = pruned.Objects.Bytes });
            return;
        }
        Output.Line(terminal, isDryRun ? "Nothing was changed." : $"Freed: {ObjectProgress.Describe(pruned.Objects)}.");
    }

    public void WriteList(List<(CheckpointName Name, CheckpointIndex Index)> backups)
    {
        if (isJson)
        {
            Output.Json(terminal, new JsonArray([.. backups.Select(backup => JsonOf(backup.Name, backup.Index))]));
            return;
        }
        Output.Table(terminal, ["TIME", ">TOPICS", ">SIZE", "USERS", ">INCOMPLETE PARTITIONS"], backups.Select(backup => new[]
        {
            TimeText.WithAge(backup.Name.TakenAt, terminal.Clock), $"{backup.Index.Contents.Topics}", ByteText.Format(backup.Index.Contents.ObjectBytes),
            DescribeUsers(backup.Index.Contents), $"{CountIncomplete(backup.Index)}",
        }));
    }

    public void WriteVerified(CheckpointName name, ObjectCount objects, bool isDeep)
    {
        if (isJson)
        {
            Output.Json(terminal, new JsonObject
            {
                ["name"] = $"{name}", ["takenAt"] = TimeText.Format(name.TakenAt), ["objects"] = objects.Objects, ["bytes"] = objects.Bytes, ["deep"] = isDeep,
            });
            return;
        }
        Output.Line(
            terminal,
            $"The backup of {TimeText.WithAge(name.TakenAt, terminal.Clock)} is complete. "
            + $"Checked the {(isDeep ? "checksums" : "sizes")} of {ObjectProgress.Describe(objects)}.");
    }

    private static string DescribeUsers(CheckpointContents contents) => contents switch
    {
        { KeyId: not null } => "encrypted",
        { HasPlainUsers: true } => "included",
        _ => "none",
    };

    private static JsonObject JsonOf(CheckpointName name, CheckpointIndex index) => new()
    {
        ["name"] = index.Name, ["takenAt"] = TimeText.Format(name.TakenAt), ["clusterId"] = $"{index.ClusterId}", ["topics"] = index.Contents.Topics,
        ["bytes"] = index.Contents.ObjectBytes, ["hasUsers"] = index.Contents.HasUsers, ["incompletePartitions"] = CountIncomplete(index),
    };

    private void Warn(bool applies, string warning)
    {
        if (applies)
        {
            terminal.Error.WriteLine(warning);
        }
    }

    private void WriteDeleted(PruningReport? pruned, bool isDryRun)
    {
        foreach (CheckpointName old in isJson || pruned is null ? [] : pruned.Backups)
        {
            Output.Line(terminal, $"{(isDryRun ? "To delete" : "Deleted")}: the backup of {TimeText.Format(old.TakenAt)}.");
        }
        Warn(
            pruned is { Spared: > 0 },
            $"Kept {Plural.Of(pruned?.Spared ?? 0, "backup")} of another history, whose cluster may still run. --all-histories deletes those too.");
        Warn(pruned is { IsPostponed: true }, "Another run is copying, or was killed within ten minutes. A later run frees the space of old backups.");
    }
}
