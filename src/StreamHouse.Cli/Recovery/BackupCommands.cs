using System.CommandLine;
using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Broker.Segments;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Storage.Backups;

namespace StreamHouse.Cli.Recovery;

/// <summary><c>streamctl backup</c>. This program writes the backups, so the servers never have their keys.</summary>
internal static class BackupCommands
{
    public static Command Build(GlobalOptions globals, Terminal terminal) =>
        new HelpfulCommand("backup", "Creates, lists and verifies backups of the whole cluster")
        {
            Create(globals, terminal), List(terminal), Verify(terminal), Prune(terminal),
        };

    private static HelpfulCommand Create(GlobalOptions globals, Terminal terminal)
    {
        SharedOptions options = new(terminal);
        Option<string?> to = SharedOptions.Place("--to", "Where the backups are");
        Option<int?> keep = new("--keep")
        {
            Description = "Then delete all but this many backups. Default: keep all", HelpName = "N", CustomParser = NumberText.ParseOptional<int>,
        };
        HelpfulCommand command = new(
            "create", "Copies a checkpoint, and the objects that earlier backups lack, while the cluster runs. Needs a super user",
            "streamctl backup create --to /mnt/backups/streamhouse", "streamctl backup create --to s3://vault --keep 14")
        {
            to, keep, options.AllHistories, options.At, options.AcceptLoss, options.DryRun, options.Format,
        };
        command.Check(parse => parse.GetValue(keep) < 1, "--keep must be 1 or more.");
        command.SetAction((parse, ct) => Places.RunAsync(terminal, async places =>
        {
            RecoveryContext context = options.ContextOf(parse);
            string location = places.Open(parse.GetValue(to)!, mayWrite: false).Location;
            await using StreamHouseClient client = await Session.OpenPatientlyAsync(parse, globals, ct);
            BackupSource source = await BackupSource.BeginAsync(client, context.At, location, terminal.Error, ct);
            (Vault vault, BackupReport report) = await CopyAsync(source, places, parse.GetValue(to)!, context, ct);
            PruningReport? pruned = null;
            try
            {
                if (BackupOutput.ListGaps(report.Index).Count > 0 && !context.AcceptsLoss)
                {
                    throw new CommandException(
                        ExitCode.Damaged, "The backup is stored, but it is not whole. Older ones all stay.",
                        "Run it again when the cause is gone, or accept the gap with --accept-loss.");
                }
                pruned = parse.GetValue(keep) is { } kept ? await AuditedPruning.RunAsync(vault, context, kept, report.Name, ct) : null;
                return ExitCode.Success;
            }
            finally
            {
                // The backup is stored, also if the old ones cannot be deleted.
                new BackupOutput(terminal, options.IsJson(parse)).Write(vault, report, pruned, context.IsDryRun);
            }
        }));
        return command;
    }

    private static async Task<(Vault, BackupReport)> CopyAsync(BackupSource source, Places places, string to, RecoveryContext context, CancellationToken ct)
    {
        BackupReport? report = null;
        try
        {
            await (places.OpenBucket() is { } bucket ? source.TryBucketAsync(bucket, ct) : Task.CompletedTask);
            Vault vault = new(places.Open(to, mayWrite: !context.IsDryRun), source.ClusterId);
            return (vault, report = await new BackupRun(source, vault, source.RenewAsync, context).RunAsync(source.Checkpoint, ct));
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.DataDamaged)
        {
            throw new CommandException(
                ExitCode.Damaged, e.Message, "If the cluster has lost records, put their object back, or remove them with 'streamctl topic trim'.");
        }
        finally
        {
            await source.EndAsync(isComplete: report is not null && !context.IsDryRun);
        }
    }

    private static HelpfulCommand List(Terminal terminal)
    {
        SharedOptions options = new(terminal);
        Option<string?> from = SharedOptions.Place("--from", "Where the backups are");
        HelpfulCommand command = new("list", "Lists the complete backups. Needs no server", "streamctl backup list --from s3://vault") { from, options.Format };
        command.SetAction((parse, ct) => Places.RunAsync(terminal, async places =>
        {
            Vault vault = await Vault.OpenAsync(places.Open(parse.GetValue(from)!, mayWrite: false), ct);
            List<(CheckpointName Name, CheckpointIndex Index)> backups = [];
            int exitCode = ExitCode.Success;
            foreach (CheckpointName name in await vault.ListAsync(ct))
            {
                try
                {
                    backups.Add((name, await vault.Files.ReadIndexAsync(name, ct)));
                }
                catch (BrokerException e)
                {
                    terminal.Error.WriteLine($"streamctl: {e.Message}");
                    exitCode = e.Code == BrokerErrorCode.DataDamaged ? ExitCode.Damaged : ExitCode.Failure;
                }
            }
            new BackupOutput(terminal, options.IsJson(parse)).WriteList(backups);
            return exitCode;
        }));
        return command;
    }

    private static HelpfulCommand Verify(Terminal terminal)
    {
        SharedOptions options = new(terminal);
        Option<string?> from = SharedOptions.Place("--from", "Where the backups are");
        Option<bool> deep = new("--deep") { Description = "Also read every object, and check its checksums" };
        HelpfulCommand command = new(
            "verify", "Checks that the newest backup, or that of a time, has no gaps and all its objects. Needs no server",
            "streamctl backup verify --from s3://vault --deep")
        {
            from, deep, options.At, options.KeyFile, options.Format,
        };
        command.SetAction((parse, ct) => Places.RunAsync(terminal, async places =>
        {
            IObjectStore store = places.Open(parse.GetValue(from)!, mayWrite: false);
            (CheckpointName name, ObjectCount objects) =
                await (await Vault.OpenAsync(store, ct)).VerifyAsync(parse.GetValue(deep), options.ContextOf(parse), ct);
            new BackupOutput(terminal, options.IsJson(parse)).WriteVerified(name, objects, parse.GetValue(deep));
            return ExitCode.Success;
        }));
        return command;
    }

    private static HelpfulCommand Prune(Terminal terminal)
    {
        SharedOptions options = new(terminal);
        Option<string?> from = SharedOptions.Place("--from", "Where the backups are");
        Option<int?> keep = new("--keep")
        {
            Description = "How many backups stay", HelpName = "N", Required = true, CustomParser = NumberText.ParseOptional<int>,
        };
        HelpfulCommand command = new(
            "prune", "Deletes old backups, and all objects that the others do not need. Needs no server", "streamctl backup prune --from s3://vault --keep 7")
        {
            from, keep, options.AllHistories, options.DryRun, options.Format,
        };
        command.SetAction((parse, ct) => Places.RunAsync(terminal, async places =>
        {
            RecoveryContext context = options.ContextOf(parse);
            int kept = parse.GetValue(keep) is > 0 and int number ? number : throw new CommandException(ExitCode.Usage, "--keep must be 1 or more.");
            Vault found = await Vault.OpenAsync(places.Open(parse.GetValue(from)!, mayWrite: false), ct);
            await found.RequireOwnAsync(ct);
            Vault vault = new(places.Open(parse.GetValue(from)!, mayWrite: !context.IsDryRun), found.ClusterId);
            PruningReport pruned = await AuditedPruning.RunAsync(vault, context, kept, (await vault.ListAsync(ct))[^1], ct);
            new BackupOutput(terminal, options.IsJson(parse)).Write(pruned, context.IsDryRun);
            return ExitCode.Success;
        }));
        return command;
    }
}
